package remotequery

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Filter pushdown: a member applies the filters of a query to its memory, and sends the matches in place of its
// chunks. Matches are entries as they are stored, and the caller runs the whole query over them. So duplicates among
// replicas, delete requests and the lookback are handled as for any other chunk.

var (
	filtersPushedDown    = shortcut.New("members: filter pushed down")
	filterPushdownSwitch = shortcut.NewSwitch("filter-pushdown")
)

// filterQuery returns a query with the leading stages of a selection that a member can apply, or "" if they filter
// nothing. Its selector has no meaning.
func filterQuery(sel logql.Selection) string {
	if sel.WholeBlocks || filterPushdownSwitch.Off() {
		return ""
	}
	filters := 0
	for i, stage := range sel.Stages {
		if strings.Contains(stage.String(), model.TenantLabel) {
			break // Only the caller's streams have this label.
		}
		if _, extracts := stage.(*syntax.Extract); syntax.IsLineOrLabelFilter(stage) {
			filters = i + 1
		} else if !extracts && !syntax.OnlyParses(stage) {
			break // A template may depend on the clock.
		}
	}
	if filters == 0 {
		return ""
	}
	query := syntax.LogQuery{
		Matchers: []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, "any", "stream")},
		Stages:   sel.Stages[:filters],
	}
	return filterPrefix + query.String()
}

// filterPrefix makes a query unreadable to the releases that might drop other lines by it. They send whole chunks then.
const filterPrefix = "meaning " + logql.Meaning + " "

// filterStages is the inverse of filterQuery. It returns no stages for a query that has another meaning, or that it
// cannot read. The caller is of another release then, and filters the chunks itself.
func filterStages(text string) []syntax.Stage {
	text, sameMeaning := strings.CutPrefix(text, filterPrefix)
	if !sameMeaning {
		return nil
	}
	expr, err := syntax.Parse(text)
	if query, ok := expr.(*syntax.LogQuery); ok && err == nil {
		return query.Stages
	}
	return nil
}

// fewMatches weighs matches against fetching compressed blocks. A chunk has too many if they exceed both inlineBytes
// and one part in so many of the bytes that were searched.
const fewMatches = 4

// matchFinder finds the matches of one selection.
type matchFinder struct {
	pipe     *pipeline.Pipeline
	planner  *blockplan.Planner
	interval model.Interval
}

// newMatchFinder returns nil if there are no valid stages.
func newMatchFinder(stages []syntax.Stage, interval model.Interval) *matchFinder {
	if len(stages) == 0 {
		return nil
	}
	pipe, err := pipeline.Build(stages)
	if err != nil {
		return nil
	}
	return &matchFinder{
		pipe:     pipe,
		planner:  blockplan.New(blockplan.Needs{First: interval.Start, Last: interval.End - 1, Pipeline: pipe}),
		interval: interval,
	}
}

// find returns the matches of a chunk. It returns nil if they are too many, or if the chunk cannot be read: the caller
// then gets the error if it needs the chunk.
func (f *matchFinder) find(ctx context.Context, stream labels.Labels, lazy logql.LazyChunk) *chunk.Chunk {
	chunks, _ := f.planner.Excludes(stream, []blockplan.Chunk{blockplan.NewChunk(lazy)})
	if len(chunks) == 0 || f.pipe.Refuses(stream) {
		return &chunk.Chunk{}
	}
	plan, err := f.planner.Plan(ctx, stream, &chunks[0], nil)
	if err == nil && plan.Index == nil {
		err = f.planner.Fetch(ctx, stream, &chunks[0], &plan)
	}
	if err != nil {
		return nil
	}

	slot, batch := cpupool.NewSlot(ctx), chunk.GetBatch()
	defer slot.Release()
	defer chunk.PutBatch(batch)
	matches, searched, sequence := chunk.NewBuilder(chunk.Version4), 0, uint64(0)
	for i := range plan.Steps {
		// Blocks are read one by one, so that a filter which keeps most lines is given up early.
		steps, err := f.planner.ReadWithSequence(ctx, stream, plan.Steps[i:i+1])
		if err != nil {
			return nil
		}
		if len(steps) == 0 {
			continue
		}
		if batch.DecompressForScan(steps[0].Block) != nil || f.search(slot, stream, batch, matches) != nil {
			return nil
		}
		searched, sequence = searched+len(batch.Buf), steps[0].Sequence
		if matches.Size() > max(inlineBytes, searched/fewMatches) {
			return nil
		}
	}
	found := matches.Chunk()
	found.Sequence = sequence
	return found
}

// search appends the matches of a decompressed block to a builder.
func (f *matchFinder) search(slot *cpupool.Slot, stream labels.Labels, b *chunk.Batch, dst *chunk.Builder) error {
	pipe := f.pipe.Within(stream)
	if !pipe.MayMatch(slot, b) {
		return slot.Err()
	}
	if err := b.Decode(); err != nil {
		return err
	}
	from, _ := slices.BinarySearch(b.Ts, f.interval.Start)
	to, _ := slices.BinarySearch(b.Ts, f.interval.End)
	stages := f.pipe.ForStream(stream).WithSlot(slot)
	var metadata []model.Pair
	for _, index := range pipe.Select(slot, b, from, max(from, to), nil) {
		i := int(index)
		metadata = b.Metadata(i, metadata[:0])
		if !stages.After(index).Keeps(b.Ts[i], b.Line(i), metadata) {
			continue
		}
		if err := dst.Append(b.Ts[i], b.Line(i), metadata); err != nil {
			return err
		}
	}
	return slot.Err()
}

// matchedChunk has the matches of a chunk in the memory of a member, and the key and the bounds of the whole chunk. It
// is no logql.ReplicaChunk, since its blocks are not those of any replica.
type matchedChunk struct {
	logql.Unindexed
	member  string
	key     string
	first   int64
	last    int64
	content []byte
}

// Key implements logql.LazyChunk.
func (c *matchedChunk) Key() string { return c.key }

// Bounds implements logql.LazyChunk.
func (c *matchedChunk) Bounds() (first, last int64) { return c.first, c.last }

// Open implements logql.LazyChunk.
func (c *matchedChunk) Open(context.Context) (*chunk.Chunk, error) {
	filtersPushedDown.Taken(1)
	matches, err := chunk.OpenTransfer(c.content)
	if err != nil {
		return nil, fmt.Errorf("cannot read recent logs of member %s: %w", c.member, err)
	}
	return matches, nil
}
