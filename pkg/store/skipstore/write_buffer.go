package skipstore

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// writeBuffer has the skip indexes that this process has built and not uploaded yet. They are uploaded in bundles,
// together with the index files of their chunks: one object for each tenant and day instead of one for each chunk.
type writeBuffer struct {
	// turn is a semaphore for uploads. So at most two full buffers are in memory, and no upload is running after
	// FlushBuffer.
	turn chan struct{}

	mu     sync.Mutex
	groups map[bundleGroup]map[model.ChunkRef][]byte
	bytes  int
	// tiny has the objects of the groups' tiny chunks, and tinyBytes is their size.
	tiny      map[bundleGroup]map[model.ChunkRef][]byte
	tinyBytes int
}

// bundleGroup identifies the skip indexes that share a bundle.
type bundleGroup struct {
	bundleOwner
	table string
}

const (
	// maxBuffered is the size of skip indexes, or of tiny chunks, above which the buffer is uploaded before the next
	// index file.
	maxBuffered = 8 << 20
	// maxNewBundle bounds a bundle. A full buffer is a little larger than maxBuffered, and should not make two.
	maxNewBundle = maxBuffered * 3 / 2
	// maxRetained bounds the bytes that are kept for a retry after a failed upload. The compactor builds the others
	// again.
	maxRetained = maxBuffered / 2
	// bufferWriters bounds the concurrent uploads of bundles.
	bufferWriters = 8
)

func newWriteBuffer() *writeBuffer { return &writeBuffer{turn: make(chan struct{}, 1)} }

// add adds a skip index, and reports false if the buffer would then exceed limit bytes.
func (f *writeBuffer) add(g bundleGroup, ref model.ChunkRef, data []byte, limit int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.addLocked(g, ref, data, limit)
}

// addTiny adds the skip index and the object of a new tiny chunk.
func (f *writeBuffer) addTiny(g bundleGroup, ref model.ChunkRef, data, object []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.addLocked(g, ref, data, math.MaxInt)
	if f.tiny == nil {
		f.tiny = map[bundleGroup]map[model.ChunkRef][]byte{}
	}
	if f.tiny[g] == nil {
		f.tiny[g] = map[model.ChunkRef][]byte{}
	}
	f.tiny[g][ref] = slices.Clone(object)
	f.tinyBytes += len(object)
}

func (f *writeBuffer) addLocked(g bundleGroup, ref model.ChunkRef, data []byte, limit int) bool {
	more := len(data) - len(f.groups[g][ref])
	if f.bytes+more > limit {
		return false
	}
	if f.groups == nil {
		f.groups = map[bundleGroup]map[model.ChunkRef][]byte{}
	}
	if f.groups[g] == nil {
		f.groups[g] = map[model.ChunkRef][]byte{}
	}
	f.bytes += more
	f.groups[g][ref] = data
	return true
}

// retain adds the skip indexes of some groups again after a failed upload, and returns how many did not fit.
func (f *writeBuffer) retain(failed []bundleGroup, groups map[bundleGroup]map[model.ChunkRef][]byte) (dropped int) {
	for _, g := range failed {
		for ref, data := range groups[g] {
			if !f.add(g, ref, data, maxRetained) {
				dropped++
			}
		}
	}
	return dropped
}

// full reports whether the buffer must be uploaded.
func (f *writeBuffer) full() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return max(f.bytes, f.tinyBytes) > maxBuffered
}

// take returns the contents of the buffer and empties it.
func (f *writeBuffer) take() (groups, tiny map[bundleGroup]map[model.ChunkRef][]byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	groups, tiny = f.groups, f.tiny
	f.groups, f.bytes, f.tiny, f.tinyBytes = nil, 0, nil, 0
	return groups, tiny
}

// groupOf returns the group of a chunk's skip index.
func (s *Store) groupOf(ref model.ChunkRef) bundleGroup {
	return bundleGroup{s.ownerOf(ref), s.table(ref)}
}

// addToBuffer adds the skip index of a chunk to the buffer. If the buffer is full, it uploads it, or waits for a running
// upload (backpressure).
func (s *Store) addToBuffer(ctx context.Context, ref model.ChunkRef, data []byte) error {
	s.buffer.add(s.groupOf(ref), ref, data, math.MaxInt)
	return s.uploadIfFull(ctx)
}

func (s *Store) uploadIfFull(ctx context.Context) error {
	if !s.buffer.full() {
		return nil
	}
	return s.uploadBuffer(ctx, s.buffer.full)
}

// FlushBuffer uploads the buffered skip indexes in bundles. It must be called before index files are uploaded, so that
// every reader that finds a chunk also finds its skip index. After an error, up to a few MB are kept for the next call.
func (s *Store) FlushBuffer(ctx context.Context) error {
	return s.uploadBuffer(ctx, func() bool { return true })
}

// uploadBuffer uploads the buffer if due still returns true after a running upload has ended.
func (s *Store) uploadBuffer(ctx context.Context, due func() bool) error {
	select {
	case s.buffer.turn <- struct{}{}:
		defer func() { <-s.buffer.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if !due() {
		return nil
	}
	var writers errgroup.Group // without a context: if one fails, the others are still tried
	writers.SetLimit(bufferWriters)
	groups, tiny := s.buffer.take()
	write := func(of []bundleGroup, put func() error) {
		writers.Go(func() error {
			err := put()
			if err != nil {
				s.metrics.dropped.Add(float64(s.buffer.retain(of, groups)))
			}
			return err
		})
	}
	alone, together := splitGroups(groups)
	for _, g := range alone {
		write([]bundleGroup{g}, func() error {
			err := s.writeGroup(ctx, g, groups[g])
			if err == nil && len(tiny[g]) >= minCopiedAtFlush {
				_ = s.writeCopies(ctx, tiny[g], 0) // After a failure, the bundler copies the chunks.
			}
			return err
		})
	}
	for _, small := range together {
		write(small, func() error { return s.writeShared(ctx, small, groups) })
	}
	return writers.Wait()
}

// writeGroup uploads the skip indexes of a group, in one or more bundles.
func (s *Store) writeGroup(ctx context.Context, g bundleGroup, objects map[model.ChunkRef][]byte) error {
	return s.writeGroupBy(ctx, g, objects, s.upload)
}

// writeGroupBy is writeGroup with the function that stores a bundle.
func (s *Store) writeGroupBy(
	ctx context.Context, g bundleGroup, objects map[model.ChunkRef][]byte,
	upload func(ctx context.Context, to objstore.Bucket, key string, data []byte) error,
) error {
	refs := slices.SortedFunc(maps.Keys(objects), skipindex.CompareBundled)
	state := newState(BundleVersions, 0)
	w, part := skipindex.BundleWriter{Tenant: g.tenant}, 0
	write := func() error {
		data, layout := w.Bytes()
		name := BundleName{Tenant: g.tenant, Table: g.table, State: state, Part: part, First: w.First(), Last: w.Last(), BundleLayout: layout}
		if err := upload(ctx, g.bucket, name.Key(), data); err != nil {
			return fmt.Errorf("cannot write a skip index bundle of table %s: %w", g.table, err)
		}
		s.metrics.stored.Add(float64(w.Len()))
		s.metrics.storedBytes.Add(float64(len(data)))
		s.bundles.add(g.bucket, &ListedBundle{BundleName: name, Size: int64(len(data))})
		w, part = skipindex.BundleWriter{Tenant: g.tenant}, part+1
		return nil
	}
	for _, ref := range refs {
		if w.Len() > 0 && w.Size()+len(objects[ref]) > maxNewBundle {
			if err := write(); err != nil {
				return err
			}
		}
		w.Add(ref, objects[ref])
	}
	return write()
}

// newState returns a state that makes the key of a bundle unique.
func newState(versions string, generation int) string {
	if generation > 0 {
		versions += fmt.Sprintf("g%xh", generation)
	}
	var own [16]byte
	_, _ = rand.Read(own[:])
	return versions + hex.EncodeToString(own[:])
}
