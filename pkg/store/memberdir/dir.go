package memberdir

import (
	"os"
	"path/filepath"

	"logstore/pkg/store/fsck"
)

// The names below common.path_prefix.
const (
	// DefaultWAL and DefaultChunks are the directories of the write-ahead log and of a filesystem store.
	DefaultWAL    = "wal"
	DefaultChunks = "chunks"
	// SchemaFile has the schema of the stored days.
	SchemaFile = "schema.json"
	// PendingIndex has a marker for each index file that is not uploaded.
	PendingIndex = "pending-index"
)

// The names in the directory of the write-ahead log.
const (
	// Hints has the pushes that a replica has missed.
	Hints       = "owed"
	lockFile    = "lock"
	deletesNote = "deletes-applied"
	// lokiNote lists the files of a log of Loki that was found flushed, or was replayed. Without the note, each start
	// would read the log again, and would miss its lines once they have expired.
	lokiNote = "loki-wal-flushed"
)

// Dir is the local directory of a member.
type Dir struct {
	// Prefix is common.path_prefix, and WAL is ingester.wal.dir.
	Prefix, WAL string
}

// HasSchema reports whether a store has recorded its schema.
func (d Dir) HasSchema() bool {
	_, err := os.Lstat(filepath.Join(d.Prefix, SchemaFile))
	return err == nil
}

// HasDefaultChunks reports whether a store has flushed chunks here with the default storage, schema and tenant.
func (d Dir) HasDefaultChunks() bool {
	found, _ := filepath.Glob(filepath.Join(d.Prefix, DefaultChunks, "fake/*/*")) // Only a bad pattern is an error.
	return len(found) > 0
}

// HasPendingIndex reports whether an index file waits for its upload.
func (d Dir) HasPendingIndex() bool {
	markers, _ := os.ReadDir(filepath.Join(d.Prefix, PendingIndex)) // There may be no directory.
	return len(markers) > 0
}

// FindLokiWALs returns the logs of Loki in the directory of our own log and in another one, and its files in the
// active directory of tsdb. The last two may be empty. It leaves out a log that is noted as read without damage.
func FindLokiWALs(own, other, tsdbActive string) (found []*fsck.LokiWAL) {
	add := func(w *fsck.LokiWAL, suffix string) {
		if w.Load(filepath.Join(own, lokiNote+suffix)) {
			found = append(found, w)
		}
	}
	add(&fsck.LokiWAL{Dir: own}, "")
	if other != "" && other != own {
		add(&fsck.LokiWAL{Dir: other}, "-default")
	}
	if tsdbActive != "" {
		add(&fsck.LokiWAL{Dir: filepath.Join(tsdbActive, "multitenant"), IsIndex: true}, "-tsdb")
	}
	return found
}
