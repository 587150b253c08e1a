package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// A nested aggregation (nested.go) parses all fields of each line, only to find out which lines belong to one series.
// But many logs have a label that is unique to each line, such as a request ID or a precise timestamp. Lines that
// differ in one label are in different series, whatever their other labels are. Each series then has one sample, and
// the average of their averages is the average of the samples. That needs few labels, so columns can answer it.
//
// The scan guesses such a label from a few lines, and checks the guess on every sample: it keeps a hash of that label,
// and of the labels of the group and of the stream. At the first repeated hash it discards its work, and runs the
// nested aggregation. So a wrong guess, and even a collision of hashes, costs time but changes no result.

const (
	// maxGuessBlocks bounds the blocks from which the label is guessed. They are at most one in guessShare of the
	// scan's blocks, so a small scan makes no guess.
	maxGuessBlocks = 4
	guessShare     = 8
	// minGuessSamples and maxGuessSamples bound the samples from which the label is guessed.
	minGuessSamples = 16
	maxGuessSamples = 128
	// enoughVariedBytes is the number of bytes in which successive IDs differ. Values that differ in more bytes are no
	// better: they are mostly messages, which recur.
	enoughVariedBytes = 16
	// hashBytes is about the memory of an element of a hashSet.
	hashBytes = 24
)

// errNotUnique ends a scan in which two samples may belong to one series.
var errNotUnique = errors.New("cannot use the fast path for this query: the label is not unique to each line")

// mayUseUniqueLabel reports whether a plan is a nested aggregation in which a series of one sample has the value of
// that sample, but for the division of a rate.
func (p *rangePlan) mayUseUniqueLabel() bool {
	// A range aggregation that groups by errors would handle them.
	if p.placement != nestedInScan || slices.ContainsFunc(p.group.Labels, pipeline.IsErrorLabel) {
		return false
	}
	return p.agg.Properties().OneSample == syntax.YieldsSample
}

// readByUniqueLabel is read for a plan that mayUseUniqueLabel. If the scan has no such label, it returns nil and the
// query holds no more memory than before. Otherwise s has become the scan that has read the result.
func (s *scan) readByUniqueLabel(ctx context.Context, streams []*stream) (*seriesSet, error) {
	names, err := s.guessUniqueLabels(ctx, streams)
	if err != nil || names == nil {
		return nil, err
	}
	plan, err := s.plan.withUniqueLabels(names, s.q.common.Levels)
	if err != nil {
		return nil, err
	}

	attempt := s.q.newScan(ctx, plan, s.buckets)
	attempt.early, attempt.hashes = s.early, &hashSet{seen: map[uint64]struct{}{}}
	attempt.maxSeries = s.maxSeries
	acct := &s.q.acct
	held, read := acct.memory.Load(), acct.bytes.Load()
	set, err := attempt.read(ctx, cloneStreams(streams))
	switch {
	case errors.Is(err, errNotUnique):
		s.early.reset()
		acct.lim.Budget.bytes.Add(read - acct.bytes.Load()) // A wrong guess must not make a query exceed its limit.
		return nil, acct.hold(held - acct.memory.Load())
	case err != nil:
		return nil, err
	}
	byUniqueLabel.Taken(1)
	*s = *attempt
	return set, nil
}

// cloneStreams copies streams and their lists of chunks, which a feed changes.
func cloneStreams(streams []*stream) []*stream {
	out := make([]*stream, len(streams))
	for i, st := range streams {
		out[i] = &stream{labels: st.labels, chunks: slices.Clone(st.chunks)}
	}
	return out
}

// withUniqueLabels returns the plan for samples of which no two have the same values of some labels. The first of these
// labels is the one with the most values.
func (p *rangePlan) withUniqueLabels(names []string, levels pipeline.Levels) (*rangePlan, error) {
	pipe, err := pipeline.BuildIdentifiedBy(p.agg, p.group.Labels, names[1:], names[0])
	if err != nil {
		return nil, buildError(err)
	}
	n := p.nesting
	return &rangePlan{
		agg:            p.agg,
		pipe:           pipe.WithLevels(levels),
		pushdown:       p.pushdown,
		newAccumulator: func(b *buckets) accumulator { return &dividingAccumulator{n.outer(b), n.per} },
		readsLevel:     p.readsLevel,
		per:            1,
	}, nil
}

// dividingAccumulator divides each sample before it adds it.
type dividingAccumulator struct {
	accumulator
	per float64
}

func (a *dividingAccumulator) add(j int, at samplePosition, v float64) int64 {
	return a.accumulator.add(j, at, v/a.per)
}

func (a *dividingAccumulator) merge(cpu *cpupool.Slot, other accumulator) int64 {
	return a.accumulator.merge(cpu, other.(*dividingAccumulator).accumulator)
}

// hashSet has the hashes of the samples of all workers.
type hashSet struct {
	mu   sync.Mutex
	seen map[uint64]struct{}
}

// addNew adds hashes, and reports whether all of them were new.
func (h *hashSet) addNew(hashes []uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	want := len(h.seen) + len(hashes)
	for _, hash := range hashes {
		h.seen[hash] = struct{}{}
	}
	return len(h.seen) == want
}

func hashOfID(id pipeline.SeriesID) uint64 { return id[0] + id[1] }

// hashOf returns the hash of entry i of a block. id belongs to an entry with the same outcome.
func (r *columnReader) hashOf(i int, id pipeline.SeriesID) uint64 {
	if c := r.unique; c != nil && c.Index[i] > 0 {
		id[1] = pipeline.HashOfValue(c.Values[c.Index[i]-1])
	}
	return hashOfID(id)
}

// checkUnique returns errNotUnique if one of the samples since the last call has the hash of another sample.
func (w *worker) checkUnique() error {
	if len(w.unchecked) == 0 {
		return nil
	}
	if !w.hashes.addNew(w.unchecked) {
		return errNotUnique
	}
	w.grown += hashBytes * int64(len(w.unchecked))
	w.unchecked = w.unchecked[:0]
	return nil
}

// guessUniqueLabels returns labels whose values probably tell all samples apart, or nil: first the unique label, and
// then the labels of a stream. It reads a few blocks of the stream with the most chunks.
func (s *scan) guessUniqueLabels(ctx context.Context, streams []*stream) ([]string, error) {
	chunks := 0
	for _, st := range streams {
		chunks += len(st.chunks)
	}
	st := slices.MaxFunc(streams, func(a, b *stream) int { return cmp.Compare(len(a.chunks), len(b.chunks)) })
	plan, err := s.planner.PlanBlocks(ctx, st.labels, &st.chunks[len(st.chunks)/2])
	if err != nil {
		return nil, err
	}
	steps := plan.Steps[:min(len(plan.Steps), maxGuessBlocks, len(plan.Steps)*chunks/guessShare)]
	for i := range steps {
		steps[i].FallBack(blockplan.Shape)
	}
	if steps, err = s.planner.Read(ctx, st.labels, steps); err != nil {
		return nil, err
	}

	w := newWorker(ctx, s)
	defer w.slot.Release()
	batch := chunk.GetBatch()
	defer chunk.PutBatch(batch)
	pipe := s.plan.pipe.ForStream(st.labels).WithSlot(w.slot)
	var samples []labels.Labels
	for i := 0; i < len(steps) && len(samples) < maxGuessSamples; i++ {
		if err := cmp.Or(w.slot.Acquire(), batch.DecompressForScan(steps[i].Block)); err != nil {
			return nil, err
		}
		if err := batch.Decode(); err != nil {
			return nil, err
		}
		samples = w.appendSampleLabels(samples, pipe, batch)
	}

	name := mostVariedLabel(samples)
	if name == "" {
		return nil, w.slot.Err()
	}
	// One request may leave its ID in several streams. The samples lack the labels of the stream that stages remove.
	names := []string{name}
	st.labels.Range(func(l labels.Label) {
		if samples[0].Has(l.Name) && !pipeline.IsErrorLabel(l.Name) {
			names = append(names, l.Name)
		}
	})
	return names, w.slot.Err()
}

// appendSampleLabels appends the labels of the samples of a batch, up to maxGuessSamples in all.
func (w *worker) appendSampleLabels(dst []labels.Labels, pipe *pipeline.Stream, b *chunk.Batch) []labels.Labels {
	w.dupes.Reset()
	for i := 0; i < b.Len() && len(dst) < maxGuessSamples; i++ {
		w.meta = w.meta[:0]
		if b.Meta != nil {
			w.meta = w.pairReader.Read(b, i, w.meta)
		}
		// The scan reports errors, and only those within its time range.
		_, res, ok, err := pipe.Sample(b.Ts[i], b.Line(i), w.meta)
		if ok && err == nil && !w.dupes.Repeated(b, i) {
			dst = append(dst, res.Labels)
		}
	}
	return dst
}

// mostVariedLabel returns the label whose values are most like IDs, among those with another value in each sample. It
// returns "" if there is none.
func mostVariedLabel(samples []labels.Labels) (best string) {
	if len(samples) < minGuessSamples {
		return ""
	}
	mostVaried, shortest := 0, 0
	seen := map[string]bool{}
	samples[0].Range(func(l labels.Label) {
		clear(seen)
		varied, length, previous := 0, 0, ""
		for _, sample := range samples {
			value := sample.Get(l.Name)
			if value == "" || seen[value] || pipeline.IsErrorLabel(l.Name) {
				return
			}
			seen[value] = true
			varied += min(differingBytes(previous, value), enoughVariedBytes)
			length, previous = length+len(value), value
		}
		if varied > mostVaried || (varied == mostVaried && length < shortest) {
			best, mostVaried, shortest = l.Name, varied, length
		}
	})
	return best
}

// differingBytes counts the positions at which two texts have different bytes.
func differingBytes(a, b string) (n int) {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			n++
		}
	}
	return n
}
