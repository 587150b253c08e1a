package fsck

import (
	"context"
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/iolock"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// ChunkSet has some chunks of a bucket. Merges and delete requests move lines to chunks with other keys, so two sets
// are compared by their lines where their keys differ.
type ChunkSet struct {
	Bucket *Bucket
	// Chunks are in the order of CompareRefs.
	Chunks []schema.ChunkName
	// Deletions match the lines that do not count as a part of the set.
	Deletions Deletions
	// Cutoff, if set, returns the time in milliseconds before which the lines of a chunk do not count either.
	Cutoff func(schema.ChunkName, labels.Labels) int64
	// Days, if set, are the only days whose lines count.
	Days *Days
}

// NewChunkSet returns a set of chunks in any order. It takes ownership of the slice.
func NewChunkSet(b *Bucket, chunks []schema.ChunkName) ChunkSet {
	return ChunkSet{Bucket: b, Chunks: sortChunks(chunks)}
}

// Find returns the position of a chunk in the set.
func (s ChunkSet) Find(ref model.ChunkRef) (position int, found bool) {
	return slices.BinarySearchFunc(s.Chunks, ref, func(c schema.ChunkName, ref model.ChunkRef) int {
		return CompareRefs(c.ChunkRef, ref)
	})
}

// Where returns the chunks of the set that pass a test.
func (s ChunkSet) Where(passes func(schema.ChunkName) bool) ChunkSet {
	all := s.Chunks
	s.Chunks = nil
	for _, name := range all {
		if passes(name) {
			s.Chunks = append(s.Chunks, name)
		}
	}
	return s
}

// Without returns the chunks of the set that the other set does not name.
func (s ChunkSet) Without(other ChunkSet) ChunkSet {
	return s.Where(func(name schema.ChunkName) bool {
		_, found := other.Find(name.ChunkRef)
		return !found
	})
}

// StreamID identifies a stream.
type StreamID struct {
	Tenant      string
	Fingerprint uint64
}

// StreamOf returns the stream of a chunk.
func StreamOf(ref model.ChunkRef) StreamID { return StreamID{ref.Tenant, ref.Fingerprint} }

// ByStream groups the chunks by their streams. Each group is sorted by time.
func (s ChunkSet) ByStream() map[StreamID][]schema.ChunkName {
	streams := map[StreamID][]schema.ChunkName{}
	for _, name := range s.Chunks {
		stream := StreamOf(name.ChunkRef)
		streams[stream] = append(streams[stream], name)
	}
	return streams
}

// Lines are the lines that could be read of a chunk.
type Lines struct {
	Fetched
	// Hashes has a key for each line. Its value is the first filter that matches the line, or nil.
	Hashes map[uint64]*deletes.Filter
	// Counts has the number of lines that each filter matches in the chunk, even if an earlier filter matches them.
	Counts []int
}

// Matching returns the number of lines that a filter matches.
func (l Lines) Matching() (n int) {
	for _, f := range l.Hashes {
		if f != nil {
			n++
		}
	}
	return n
}

// Read reads the lines of a chunk, and tests them against filters.
func (s ChunkSet) Read(ctx context.Context, name schema.ChunkName, filters []*deletes.Filter) (Lines, error) {
	fetched, err := s.Bucket.Fetch(ctx, name)
	c, lines := fetched.Chunk, Lines{Fetched: fetched, Hashes: map[uint64]*deletes.Filter{}}
	if c == nil {
		return lines, err
	}
	cutoff := int64(math.MinInt64)
	if s.Cutoff != nil {
		cutoff = s.Cutoff(name, c.Labels)
	}
	ignored := matcherOf(s.Deletions[name.Key()], c)
	lines.Counts = make([]int, len(filters))
	matchers := make([]*deletes.Matcher, len(filters))
	for i := range filters {
		matchers[i] = matcherOf(filters[i:i+1], c)
	}

	stream := binary.LittleEndian.AppendUint64(nil, xxhash.Sum64String(c.Labels.String()))
	var identity []byte
	it := chunk.Iterate(c)
	defer it.Close()
	matches := func(m *deletes.Matcher) bool { return m != nil && m.Match(it.Timestamp(), it.Line(), it.Metadata()) }
	for it.Next() {
		at := millis(it.Timestamp())
		isOfOtherDay := s.Days != nil && !s.Days.Contains(schema.Day(at))
		if at < cutoff || isOfOtherDay || matches(ignored) {
			continue
		}
		var filter *deletes.Filter
		for i, m := range slices.Backward(matchers) {
			if matches(m) {
				filter = filters[i]
				lines.Counts[i]++
			}
		}
		identity = binary.AppendVarint(append(identity[:0], stream...), it.Timestamp())
		identity = chunk.AppendIdentity(identity, it.Line(), it.Metadata())
		lines.Hashes[xxhash.Sum64(identity)] = filter
	}
	if it.Err() != nil {
		lines.Fault, lines.Err = Corrupt, it.Err()
	}
	return lines, nil
}

// Subtract calls fn with each chunk of the set, and with those of its lines that no intact chunk of the other set has.
// These lines are tested against the chunk's filters. The calls do not overlap. Only the chunks that overlap one chunk
// of each stream are in memory.
func (s ChunkSet) Subtract(
	ctx context.Context, other ChunkSet, filters Deletions, parallel int, fn func(schema.ChunkName, Lines) error,
) error {
	streams := s.ByStream()
	isOfStreams := func(name schema.ChunkName) bool { return streams[StreamOf(name.ChunkRef)] != nil }
	others := other.Where(isOfStreams).ByStream()
	var mu iolock.Mutex // fn may send requests.
	return InParallel(ctx, parallel, slices.Collect(maps.Keys(streams)), func(ctx context.Context, id StreamID) error {
		unread, loaded := others[id], map[schema.ChunkName]Lines{}
		for _, name := range streams[id] {
			lines, err := s.Read(ctx, name, filters[name.Key()])
			if err != nil {
				return err
			}
			maps.DeleteFunc(loaded, func(c schema.ChunkName, _ Lines) bool { return c.Through < name.From })
			for ; len(unread) > 0 && unread[0].From <= name.Through; unread = unread[1:] {
				if unread[0].Through < name.From {
					continue
				}
				if loaded[unread[0]], err = other.Read(ctx, unread[0], nil); err != nil {
					return err
				}
			}
			for _, there := range loaded {
				maps.DeleteFunc(lines.Hashes, func(hash uint64, _ *deletes.Filter) bool {
					_, found := there.Hashes[hash]
					return found && there.Fault == NoFault
				})
			}
			mu.Lock()
			err = fn(name, lines)
			mu.Unlock()
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// Overlapping returns the filters that overlap each chunk of the set in time.
func (s ChunkSet) Overlapping(filtersOf func(tenant string) []*deletes.Filter) Deletions {
	out, byTenant := Deletions{}, map[string][]*deletes.Filter{}
	for _, name := range s.Chunks {
		if _, ok := byTenant[name.Tenant]; !ok {
			byTenant[name.Tenant] = filtersOf(name.Tenant)
		}
		for _, f := range byTenant[name.Tenant] {
			if f.Overlaps(name.Bounds()) {
				out[name.Key()] = append(out[name.Key()], f)
			}
		}
	}
	return out
}
