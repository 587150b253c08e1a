package shipper

import (
	"fmt"
	"slices"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
)

// ReviseAdopted removes chunks from the index files that earlier runs have not uploaded. It calls replace with each of
// their chunks, and removes the rows of those for which it returns true. replace may call Put. ReviseAdopted must be
// called before Run, and may be repeated after an error or a crash.
func (s *Shipper) ReviseAdopted(replace func(schema.ChunkName) (bool, error)) error {
	for _, f := range s.local.filter(func(f *localFile) bool { return f.justAdopted }) {
		if err := f.revise(replace); err != nil {
			return fmt.Errorf("cannot revise index file %s of table %s: %w", f.name, f.table, err)
		}
	}
	return nil
}

// revise rewrites the only segment of an adopted file.
func (f *localFile) revise(replace func(schema.ChunkName) (bool, error)) error {
	old := (*f.segments.Load())[0]
	file, release, err := old.open(f.dirs.pool)
	if err != nil {
		return err
	}
	kept, changed := map[string][]schema.Row{}, false
	err = file.ViewBuckets(func(bucket string, c *boltindex.Cursor) error {
		return c.Scan(nil, func(key, value []byte) error {
			row := schema.Row{Key: slices.Clone(key), Value: slices.Clone(value)}
			if name, ok := f.chunkOf(row); ok {
				if replaced, err := replace(name); replaced || err != nil {
					changed = true
					return err
				}
			}
			kept[bucket] = append(kept[bucket], row)
			return nil
		})
	})
	release()
	if err != nil || !changed {
		return err
	}

	f.writing.Lock()
	defer f.writing.Unlock()
	if err := f.putRows(kept); err != nil {
		return err
	}
	f.setSegments((*f.segments.Load())[1:])
	f.dirs.unmarkPending(f.table, old.path)
	f.dirs.forget(old.path)
	return nil
}
