package compactor

import "context"

// unpublished are the new chunks of a job or a helper that has failed. No index file may ever reference them, so delete
// requests and retention would not find their lines.
type unpublished struct {
	table  *table
	chunks []mark
}

// noteWritten records new chunks of the table before their upload.
func (o *openTable) noteWritten(chunks ...mark) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.written = append(o.written, chunks...)
}

// noteAbandoned records new chunks of the table that this job does not publish.
func (o *openTable) noteAbandoned(chunks ...mark) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.abandoned = append(o.abandoned, chunks...)
}

// markUnpublished writes deletion marks for the chunks that earlier passes of this process did not publish. A chunk
// that is referenced after all is kept, like every marked chunk.
func (c *Compactor) markUnpublished(ctx context.Context) error {
	for len(c.unpublished) > 0 {
		marks := c.newMarks(&openTable{table: c.unpublished[0].table})
		for _, m := range c.unpublished[0].chunks {
			if err := marks.add(m.series, []byte(m.name.Key())); err != nil {
				return err
			}
		}
		marks.table += "-unpublished" // The marks of the table's next job get another key.
		if err := marks.finish(ctx); err != nil {
			return err
		}
		c.unpublished = c.unpublished[1:]
	}
	return nil
}
