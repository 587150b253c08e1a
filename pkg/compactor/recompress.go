package compactor

import (
	"context"
	"slices"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
)

// When the small chunks of a day are merged, its chunks are also compressed at zstd's best level: they become dense. A
// chunk is replaced in the same way as a group of small ones, so the same fencing applies, and chunks that a delete
// request concerns are left to that request.
//
// The work of a pass is bounded by Config.RecompressBytes. A table that has work left is not marked as merged, so the
// next pass goes on with it. That pass finds what is left from the chunks themselves. Helpers report what they have
// spent when their tasks end, so a pass may exceed its budget by one task for each helper.
const (
	// minRecompressed is the size below which the saved bytes are not worth the requests.
	minRecompressed = 64 << 10
	// maxRecompressed bounds the uncompressed size of a chunk, all of which is in memory while it is compressed.
	maxRecompressed = 256 << 20
	// minRecompressedRatio is the least ratio of compression at which the best level pays. Below it, lines consist
	// largely of random IDs: the best level takes longest there, and saves least.
	minRecompressedRatio = 4.5
)

// recompresses reports whether chunks are made dense. They are not if the store has a bound on its size: a replaced
// chunk counts until it is removed, so retention would remove days that fit.
func (c *Config) recompresses() bool {
	return c.RecompressBytes > 0 && c.ChunkEncoding == compress.Zstd && !c.bounds().IsSet()
}

// due reports whether chunks may be replaced by a dense one in this pass, as far as their sizes and times tell.
func (m *merger) due(chunks ...sizedChunk) bool {
	if !m.deps.cfg.recompresses() || sizeOf(chunks) < minRecompressed {
		return false
	}
	// Chunks of an old day are young during a backfill, whose pushes need the CPU more.
	young := func(c sizedChunk) bool { return m.deps.now().Sub(c.written).Abs() < m.deps.cfg.Interval }
	if slices.ContainsFunc(chunks, young) {
		m.note(func(r *MergeResult) { r.Young = true })
		return false
	}
	return m.hasBudget(m.spent.Load())
}

// spend takes the size of chunks from the budget of the pass, and reports whether there was any left. Nothing is ever
// given back, so a worker that finds the budget spent knows that others have made progress.
func (m *merger) spend(chunks ...sizedChunk) bool {
	size := sizeOf(chunks)
	if !m.hasBudget(m.spent.Add(size) - size) {
		return false
	}
	m.note(func(r *MergeResult) { r.Spent += size })
	return true
}

// hasBudget reports whether a pass that has spent so many bytes may go on, and notes it if not.
func (m *merger) hasBudget(spent int64) bool {
	if spent >= m.budget {
		m.note(func(r *MergeResult) { r.Postponed = true })
	}
	return spent < m.budget
}

func sizeOf(chunks []sizedChunk) (size int64) {
	for _, c := range chunks {
		size += c.size
	}
	return size
}

// recompression is what the tasks of a table have found: chunks that are too young, chunks for which the budget was
// spent, and chunks that they have made dense.
type recompression struct {
	young, postponed, progress bool
}

func (r *recompression) add(result *MergeResult) {
	r.young, r.postponed = r.young || result.Young, r.postponed || result.Postponed
	r.progress = r.progress || result.Spent > 0
}

// unfinished reports whether the next pass must go on with the table. It is valid when the workers have ended. Without
// budget, only a table that makes progress waits. Otherwise each pass would rewrite the index files of all old tables
// of a bucket.
func (r *recompression) unfinished() bool {
	return r.young || r.postponed && r.progress
}

// recompressAll makes chunks of a stream dense. Those that are dense already were written after the chunks that an
// earlier pass has left, and before those that arrived late. So it works from both ends until it meets one.
func (m *merger) recompressAll(ctx context.Context, stream int, chunks []sizedChunk) error {
	chunks = slices.DeleteFunc(chunks, func(c sizedChunk) bool { return c.size < minRecompressed })
	slices.SortStableFunc(chunks, func(a, b sizedChunk) int { return a.written.Compare(b.written) })
	for range 2 {
		for done := false; !done && len(chunks) > 0; chunks = chunks[1:] {
			if !m.due(chunks[0]) {
				continue
			}
			var err error
			if done, err = m.recompress(ctx, stream, chunks[0]); err != nil {
				return err
			}
		}
		slices.Reverse(chunks)
	}
	return nil
}

// recompress replaces a due chunk by a dense one. done is set if it is dense already, has another encoding, or
// is not worth it: then the same is likely of its neighbours.
func (m *merger) recompress(ctx context.Context, stream int, old sizedChunk) (done bool, err error) {
	c, err := m.open(ctx, old.name)
	if c == nil || !c.CanBeDenser() || !worthDense(c) {
		return c != nil, err
	}
	if !m.spend(old) {
		return false, nil
	}
	return false, m.replace(ctx, stream, []string{old.name.Key()}, []*chunk.Chunk{c}, true)
}

// worthDense reports whether the best level pays for chunks.
func worthDense(chunks ...*chunk.Chunk) bool {
	plain, stored := 0, 0
	for _, c := range chunks {
		for i := range c.Blocks {
			plain, stored = plain+c.Blocks[i].Size, stored+c.Blocks[i].Bytes()
		}
	}
	return plain <= maxRecompressed && float64(plain) >= minRecompressedRatio*float64(stored)
}
