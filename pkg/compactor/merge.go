package compactor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// MergeTask names streams of a table whose small chunks are to be merged, and whose other chunks are to be compressed
// again. A task only writes new chunks and their marks, so any member may run it, also twice or late.
type MergeTask struct {
	Table string `json:"table"`
	// Streams has the keys of the chunks of each stream.
	Streams [][]string `json:"streams"`
	// Series has the ID of each stream, as index rows have it.
	Series []string `json:"series"`
	// Budget is the part of Config.RecompressBytes that a helper may spend.
	Budget int64 `json:"budget"`
}

// MergeResult is what a MergeTask has done.
type MergeResult struct {
	Chunks []MergedChunk `json:"chunks"`
	// Spent is the size of the chunks that were compressed again. Young is set if some were too young for that, and
	// Postponed if the budget did not suffice.
	Spent     int64 `json:"spent"`
	Young     bool  `json:"young"`
	Postponed bool  `json:"postponed"`
	// Marks are the keys of the deletion marks that a helper has written before the chunks.
	Marks []string `json:"marks,omitempty"`
	// Failure is the error of a helper. The chunks may then exist or not.
	Failure string `json:"failure,omitempty"`
}

// MergedChunk is a new chunk, with its size as in the index.
type MergedChunk struct {
	// Stream is an index into MergeTask.Streams. Sources are the keys of the chunks that the new one replaces.
	Stream  int      `json:"stream"`
	Sources []string `json:"sources"`
	Key     string   `json:"key"`
	KB      uint32   `json:"kb"`
	Entries uint32   `json:"entries"`
}

// merger runs one MergeTask.
type merger struct {
	*chunkWriter
	// spent counts against budget. The tasks of the leader share it.
	spent  *atomic.Int64
	budget int64
	// series has the ID of each stream of the task.
	series []schema.SeriesID

	mu     sync.Mutex
	result MergeResult
}

// run runs the task. The chunks of the result are in the bucket after the next flush of the chunkWriter.
func (m *merger) run(ctx context.Context, task *MergeTask) (MergeResult, error) {
	for _, text := range task.Series {
		if id, ok := schema.ParseSeriesID([]byte(text)); ok {
			m.series = append(m.series, id)
		}
	}
	if len(m.series) != len(task.Streams) || len(m.series) != len(task.Series) {
		return m.result, errors.New("the chunk merge task does not have a valid ID for each of its streams")
	}
	err := m.each(ctx, len(task.Streams), func(ctx context.Context, i int) error {
		return m.unread.postpone(m.mergeStream(ctx, i, task.Streams[i]))
	})
	return m.result, err
}

func (m *merger) note(change func(r *MergeResult)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.result)
}

// leavesOut reports whether an error keeps a chunk out of merges for good. A retry in each pass would cost a request
// for each archived chunk, and would gain little.
func (m *merger) leavesOut(err error) bool {
	if !objstore.IsUnreadable(err) {
		return false
	}
	m.warnOnce.Do(func() { m.deps.logger.Warn("chunks unreadable, not merging them", "table", m.table, "err", err) })
	return true
}

// open returns nil without an error for a chunk that cannot be merged.
func (m *merger) open(ctx context.Context, name schema.ChunkName) (*chunk.Chunk, error) {
	c, err := m.chunkWriter.open(ctx, name)
	if m.leavesOut(err) {
		return nil, nil
	}
	return c, err
}

// mergeStream merges the small chunks of a stream, those of one fingerprint with each other. It compresses the
// others again.
func (m *merger) mergeStream(ctx context.Context, stream int, keys []string) error {
	byFingerprint := map[uint64][]sizedChunk{}
	for _, key := range keys {
		name, err := schema.ParseChunkKey(key)
		if err != nil {
			return err
		}
		object, err := m.deps.chunks.StatChunk(ctx, name)
		if errors.Is(err, objstore.ErrNotFound) {
			m.deps.metrics.badChunks.Inc()
			m.deps.logger.Error("indexed chunk missing in the bucket, so it is not merged; run logstore check",
				"table", m.table, "chunk", key)
			continue
		}
		if m.leavesOut(err) {
			continue
		}
		if err != nil {
			return m.unread.tolerate(ctx, err)
		}
		sized := sizedChunk{name: name, size: object.Size, written: object.ModTime}
		byFingerprint[name.Fingerprint] = append(byFingerprint[name.Fingerprint], sized)
	}
	for _, all := range byFingerprint {
		if err := m.readSequences(ctx, all); err != nil {
			return err
		}
		merged := map[schema.ChunkName]bool{}
		for _, group := range groupSmall(all, int64(m.deps.cfg.ChunkTarget)) {
			for _, c := range group {
				merged[c.name] = true
			}
			if err := m.mergeGroup(ctx, stream, group); err != nil {
				return err
			}
		}
		all = slices.DeleteFunc(all, func(c sizedChunk) bool { return merged[c.name] })
		if err := m.recompressAll(ctx, stream, all); err != nil {
			return err
		}
	}
	return nil
}

type sizedChunk struct {
	name    schema.ChunkName
	size    int64
	written time.Time
	// sequence is set by readSequences.
	sequence uint64
}

func (c *sizedChunk) position() chunk.Position {
	return chunk.Position{From: c.name.From, Through: c.name.Through, Sequence: c.sequence}
}

// readSequences reads the sequence numbers of the chunks whose bounds do not tell their order.
func (m *merger) readSequences(ctx context.Context, all []sizedChunk) error {
	withBounds := map[chunk.Position]int{}
	for i := range all {
		if at := all[i].position(); at.StoresSequence() {
			withBounds[at]++
		}
	}
	for i := range all {
		if withBounds[all[i].position()] < 2 {
			continue
		}
		c, err := m.open(ctx, all[i].name)
		if err != nil {
			return err
		}
		if c != nil {
			all[i].sequence = c.Sequence
		}
	}
	return nil
}

// groupSmall returns the small ones of some chunks, by time, in groups of at least two that are about full together. No
// other chunk begins between those of a group: the new one would overlap it, and then counts must read the lines of
// both.
func groupSmall(all []sizedChunk, target int64) [][]sizedChunk {
	slices.SortStableFunc(all, func(a, b sizedChunk) int { return a.position().Compare(b.position()) })
	var out [][]sizedChunk
	var group []sizedChunk
	size := int64(0)
	flush := func() {
		if len(group) > 1 {
			out = append(out, group)
		}
		group, size = nil, 0
	}
	for _, s := range all {
		small := s.size < target/2
		if !small || size+s.size > target {
			flush()
		}
		if !small {
			continue
		}
		group = append(group, s)
		size += s.size
	}
	flush()
	return out
}

// mergeGroup merges several chunks into one. Chunks before version 4 are merged only with each other: the Loki of a
// period before v13 may read no later version.
func (m *merger) mergeGroup(ctx context.Context, stream int, group []sizedChunk) error {
	var chunks []*chunk.Chunk
	var keys []string
	first := 0
	for i, small := range group {
		c, err := m.open(ctx, small.name)
		if err != nil {
			return err
		}
		// A chunk without blocks has lost its lines. Its row and object are useless, but harmless.
		if c == nil || len(c.Blocks) == 0 || len(chunks) > 0 && !labels.Equal(c.Labels, chunks[0].Labels) {
			continue
		}
		if len(chunks) > 0 && (c.Version < chunk.Version4) != (chunks[0].Version < chunk.Version4) {
			if err := m.mergeOpened(ctx, stream, group[first:i], keys, chunks); err != nil {
				return err
			}
			chunks, keys, first = nil, nil, i
		}
		chunks, keys = append(chunks, c), append(keys, small.name.Key())
	}
	return m.mergeOpened(ctx, stream, group[first:], keys, chunks)
}

// mergeOpened merges the usable chunks of a group, which have these keys.
func (m *merger) mergeOpened(
	ctx context.Context, stream int, group []sizedChunk, keys []string, chunks []*chunk.Chunk,
) error {
	if len(chunks) < 2 {
		return nil
	}
	dense := worthDense(chunks...) && m.due(group...) && m.spend(group...)
	if err := m.replace(ctx, stream, keys, chunks, dense); err != nil {
		return err
	}
	m.deps.metrics.chunksMerged.Add(float64(len(keys)))
	return nil
}

// replace writes one chunk with the entries of the chunks that have these keys.
func (m *merger) replace(ctx context.Context, stream int, keys []string, chunks []*chunk.Chunk, dense bool) error {
	release, err := m.encoder(ctx, dense)
	if err != nil {
		return err
	}
	defer release()
	b, err := chunk.Merge(chunk.MergeOptions{BlockSize: m.deps.cfg.BlockSize}, chunks...)
	if err != nil {
		return fmt.Errorf("cannot merge chunks of %s: %w", keys[0], err)
	}
	object, name, err := m.encode(chunks[0], b, chunk.Options{
		Encoding: m.deps.cfg.ChunkEncoding,
		Dense:    dense,
		Version4: slices.ContainsFunc(chunks, func(c *chunk.Chunk) bool { return c.Version >= chunk.Version4 }),
	})
	if release(); err != nil {
		return err
	}
	merged := MergedChunk{Stream: stream, Sources: keys, Key: name.Key(), KB: name.KB, Entries: name.Entries}
	m.note(func(r *MergeResult) { r.Chunks = append(r.Chunks, merged) })
	return m.put(ctx, marks.Mark{Series: m.series[stream], Name: name}, object)
}
