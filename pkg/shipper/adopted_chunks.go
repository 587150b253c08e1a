package shipper

import (
	"context"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
)

// announceAdopted calls Deps.Adopting with the chunks of those files that an earlier run has left. Each file counts
// once, however often its upload fails. The caller holds uploadTurn.
func (u *uploader) announceAdopted(ctx context.Context, files []*localFile) {
	if u.adopting == nil {
		return
	}
	var chunks []schema.ChunkName
	for _, f := range files {
		if !f.justAdopted {
			continue
		}
		f.justAdopted = false
		// The upload reads the same rows, and reports the error.
		_ = f.eachChunk(func(name schema.ChunkName) { chunks = append(chunks, name) })
	}
	if len(chunks) > 0 {
		u.adopting(ctx, chunks)
	}
}

// eachChunk calls fn with the chunks that the rows of a file name.
func (f *localFile) eachChunk(fn func(schema.ChunkName)) error {
	return f.eachRow(func(row schema.Row) error {
		if name, ok := f.chunkOf(row); ok {
			fn(name)
		}
		return nil
	})
}

// chunkOf returns the chunk that a row of the file names, if any. Lookups ignore invalid rows, too.
func (f *localFile) chunkOf(row schema.Row) (name schema.ChunkName, ok bool) {
	parsed, err := f.dirs.periods[f.period].ParseRow(row.Key, row.Value)
	if err != nil || parsed.Kind != schema.KindChunk {
		return name, false
	}
	name, err = schema.ParseChunkKeyOf(string(parsed.Tenant), parsed.Chunk)
	return name, err == nil
}

// eachRow calls fn with the rows of all segments of a file. A row is valid during the call.
func (f *localFile) eachRow(fn func(schema.Row) error) error {
	for _, p := range *f.segments.Load() {
		file, release, err := p.open(f.dirs.pool)
		if err != nil {
			return err
		}
		err = file.ViewBuckets(func(_ string, c *boltindex.Cursor) error {
			return c.Scan(nil, func(key, value []byte) error { return fn(schema.Row{Key: key, Value: value}) })
		})
		release()
		if err != nil {
			return err
		}
	}
	return nil
}
