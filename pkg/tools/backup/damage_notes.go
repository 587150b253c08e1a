package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore"
	"logstore/pkg/store/fsck"
)

// A backup does not read the objects that it has copied before. So a verification or a restore leaves a note of the
// objects that it could not read, and the next backup reads these, and copies them again.

// damageNote is the object of a note.
type damageNote struct {
	Version int `json:"version"`
	// Chunks are keys as in a snapshot.
	Chunks []string `json:"chunks"`
}

// noteDamage writes a note. Equal notes have one key.
func (s *Set) noteDamage(ctx context.Context, chunks []string) error {
	if len(chunks) == 0 {
		return nil
	}
	slices.Sort(chunks)
	key := fmt.Sprintf("%s%016x.json", damagedPrefix, xxhash.Sum64String(strings.Join(chunks, " ")))
	return fsck.WriteRecord(ctx, s.bucket, key, damageNote{Version: snapshot.Version, Chunks: chunks})
}

// readDamageNotes marks the noted chunks as suspect, and returns the keys of the notes.
func (s *Set) readDamageNotes(ctx context.Context, chunks *inventory) (keys []string, err error) {
	markSuspect := chunks.marker(suspect)
	err = s.bucket.List(ctx, damagedPrefix, func(info objstore.ObjectInfo) error {
		// A note that cannot be read must not stop the backups. The next verification writes it again.
		if note, _ := fsck.ReadRecord[damageNote](ctx, s.bucket, info.Key); note != nil {
			keys = append(keys, info.Key)
			for _, key := range note.Chunks {
				if name, err := schema.ParseChunkKey(key); err == nil {
					markSuspect(snapshot.Chunk{ChunkRef: name.ChunkRef})
				}
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot list the records of damaged chunks in %s: %w", s.Name(), err)
	}
	return keys, nil
}
