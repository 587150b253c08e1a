package compactor

import (
	"context"
	"errors"
	"slices"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/objstore"
)

// staleRows are the chunks that readers may still find in the superseded files of a table, although the current files
// lack them. A sweep waits only for these chunks, because a table that gets new files all day always has a manifest.
//
// A row leaves a table only with a deletion mark, and the manifest of that change names the marks. The manifest
// outlasts all earlier ones of its table (supersededFiles), whose superseded files may have the row, too.
type staleRows struct {
	// unknown is set if any chunk may have such a row.
	unknown bool
	chunks  chunkSet
}

func (s *staleRows) mayHave(m marks.Mark) bool { return s.unknown || s.chunks.has(m.Name.ChunkRef) }

// readStaleRows reads the marks that the manifests of a table name.
func readStaleRows(ctx context.Context, t *table, ms manifests) (staleRows, error) {
	var stale staleRows
	for _, m := range ms {
		if !m.concerns(t.p, t.name) {
			continue
		}
		if m.Marks == nil {
			return staleRows{unknown: true}, nil
		}

		for _, key := range m.Marks {
			chunks, err := marks.Object{Bucket: t.bucket, Key: key}.Read(ctx)
			if isDamaged(err) || errors.Is(err, objstore.ErrNotFound) {
				return staleRows{unknown: true}, nil
			}
			if err != nil {
				return staleRows{}, err
			}
			for i := range chunks {
				stale.chunks.add(chunks[i].Name)
			}
		}
	}
	slices.Sort(stale.chunks)
	return stale, nil
}
