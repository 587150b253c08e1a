package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
)

// The keys of a backup.
const (
	ownerKey        = "logstore-backup.json"
	chunksPrefix    = "chunks/"
	snapshotsPrefix = "snapshots/"
	runsPrefix      = "runs/"
	damagedPrefix   = "damaged/"
)

// Set is a directory or bucket with the snapshots of one store, and the chunks that these share.
type Set struct {
	bucket objstore.Bucket
	// chunks reads the chunks in the layout schema.Nested. It has no index.
	chunks *fsck.Bucket
	// directory is the path of the backup, unless it is in a cloud. scratch is a directory for temporary files.
	directory, scratch string
}

// NewSet returns the backup in a bucket. directory is the bucket's path, or empty for a cloud. scratch is a directory
// for the temporary files of this process.
func NewSet(b objstore.Bucket, directory, scratch string) *Set {
	// Some file systems allow no colon in a name, and the base64 of Loki's directories needs case-sensitive names.
	objects := store.ObjectStore{Bucket: objstore.Prefixed(b, chunksPrefix), ChunkDelimiter: "_"}
	chunks := &fsck.Bucket{
		Periods: schema.Periods{schema.DefaultPeriod},
		Chunks:  map[string]store.ObjectStore{schema.DefaultPeriod.ObjectStore: objects},
	}
	return &Set{bucket: b, chunks: chunks, directory: directory, scratch: scratch}
}

// Name describes the bucket.
func (s *Set) Name() string { return s.bucket.Name() }

// Close closes the bucket's connections.
func (s *Set) Close() { _ = objstore.Close(s.bucket) }

func (s *Set) objects() store.ObjectStore { return s.chunks.StoreOf(schema.ChunkName{}) }

// keyOf returns the key of a chunk's object in the bucket.
func (s *Set) keyOf(c snapshot.Chunk) string { return chunksPrefix + s.objects().ChunkKey(c.Name()) }

// names returns the names of the snapshots, oldest first.
func (s *Set) names(ctx context.Context) (names []string, err error) {
	err = s.bucket.List(ctx, snapshotsPrefix, func(info objstore.ObjectInfo) error {
		name, ok := strings.CutSuffix(strings.TrimPrefix(info.Key, snapshotsPrefix), ".gz")
		if _, err := time.Parse(snapshot.NameLayout, name); ok && err == nil {
			names = append(names, name)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot list the snapshots in %s: %w", s.Name(), err)
	}
	slices.Sort(names)
	return names, nil
}

// Choose returns the name of a snapshot, and those of the later ones. An empty name chooses the newest snapshot.
func (s *Set) Choose(ctx context.Context, name string) (chosen string, later []string, err error) {
	names, err := s.requireSnapshots(ctx)
	if err != nil {
		return "", nil, err
	}
	at := len(names) - 1
	if name != "" {
		if at = slices.Index(names, name); at < 0 {
			return "", nil, refusef("%s has no snapshot %s; available snapshots: %s",
				s.Name(), name, strings.Join(names, ", "))
		}
	}
	return names[at], names[at+1:], nil
}

// requireSnapshots is names for the jobs that need at least one snapshot.
func (s *Set) requireSnapshots(ctx context.Context) ([]string, error) {
	names, err := s.names(ctx)
	if err == nil && len(names) == 0 {
		err = refusef("%s has no complete snapshot: specify a destination written by logstore backup", s.Name())
	}
	return names, err
}

func snapshotKey(name string) string { return snapshotsPrefix + name + ".gz" }

// read reads a snapshot, and calls each with its chunks. After an error the caller must discard these chunks.
func (s *Set) read(ctx context.Context, name string, each func(snapshot.Chunk)) (*snapshot.Snapshot, error) {
	object, err := s.bucket.Get(ctx, snapshotKey(name))
	if fault := fsck.FaultOf(err); fault == fsck.Corrupt {
		err = fmt.Errorf("%w: %w", snapshot.ErrDamaged, err)
	}
	var snap *snapshot.Snapshot
	if err == nil {
		snap, err = snapshot.Unmarshal(object, each)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read snapshot %s in %s: %w", name, s.Name(), err)
	}
	return snap, nil
}

// nextName returns the name of a new snapshot. It sorts last even if the clock was set back, so that the new snapshot
// is neither pruned first nor passed over by a restore.
func nextName(names []string, now time.Time) string {
	if len(names) > 0 {
		newest, _ := time.Parse(snapshot.NameLayout, names[len(names)-1]) // names has parsed it.
		if earliest := newest.Add(time.Second); now.Before(earliest) {
			now = earliest
		}
	}
	return now.UTC().Format(snapshot.NameLayout)
}
