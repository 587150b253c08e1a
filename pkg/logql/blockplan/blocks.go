package blockplan

import (
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// chunkFacts is what the decisions about all blocks of a chunk have in common.
type chunkFacts struct {
	chunk      *Chunk
	stream     labels.Labels
	predicates []skipindex.Predicate
	// mask is nil if nothing is hidden.
	mask   logql.Mask
	shared Shared
}

// maskParts returns the parts of the skip index that show which blocks the mask misses.
func (in *chunkFacts) maskParts() skipindex.Parts {
	if in.mask == nil {
		return 0
	}
	return in.mask.Parts()
}

// planBlocks decides about each block by the parts that the block index has.
func (p *Planner) planBlocks(in *chunkFacts, index logql.BlockIndex) Plan {
	plan := Plan{Index: index}
	blocks := index.Blocks()
	// A catalogue counts the values of a field over the whole chunk, so one hidden line shows in that of every block.
	allMasked := p.needs.Detail == Fields && touchesAny(in.mask, blocks)
	var words wordReaders
	var skipped [skipReasons]int

	for i := range blocks {
		b := &blocks[i]
		why := p.whySkipped(in, i, b)
		skipped[why]++
		switch why {
		case skippedUnwanted:
			continue
		case skippedHidden:
			plan.Hidden++
			continue
		case skippedByFilters, skippedByBounds:
			plan.RuledOut++
			continue
		}

		s := Step{First: b.MinTime, Last: b.MaxTime, Number: i, Index: index, Described: b}
		if !p.askVocabulary(&words, &s) {
			skipped[skippedByVocabulary]++
			plan.RuledOut++
			continue
		}
		switch {
		case allMasked || (in.mask != nil && in.mask.Touches(b)):
			s.FallBack(Masked)
		case p.alwaysLines != NoReason:
			s.FallBack(p.alwaysLines)
		case p.needs.Extreme && p.summarize(in.stream, &s):
			s.Access = Bounds // Duplicates do not matter.
		case in.shared.touches(b.MinTime, b.MaxTime):
			// Untangle would find the overlap, too. But it takes fewer requests to read the blocks with their chunk.
			s.FallBack(Overlap)
		case p.needs.Pipeline.LevelsNeedLines(in.stream, b):
			s.FallBack(MetadataWithoutColumn)
		default:
			s.Access, s.Reason = p.decide(in.stream, &s)
		}

		mayHaveGrown := p.needs.Detail == Samples && !isSealed(index, i)
		if mayHaveGrown && !s.narrow(in.chunk) {
			continue
		}
		if s.Narrowed && s.Access != Lines {
			s.FallBack(Undescribed)
		}

		// Columns that do not answer a search may still rule it out. Like Bloom filters they do so under a mask.
		needsLines := s.Access == Lines || s.Reason == Undecided
		if needsLines && p.fields != 0 && p.needs.Columns.Refutes(nil, in.stream, b) {
			skipped[skippedByColumns]++
			plan.RuledOut++
			continue
		}

		if plan.Steps == nil && plan.RuledOut == 0 { // Where filters rule out blocks, they mostly leave very few.
			plan.Steps = make([]Step, 0, len(blocks)-i)
		}
		plan.Steps = append(plan.Steps, s)
	}
	if p.needs.Detail == Sizes {
		plan.shareTexts()
	}
	countPlan(plan.Steps, &skipped)
	return plan
}

// isSealed reports whether a block is compressed, and so cannot have grown.
func isSealed(index logql.BlockIndex, block int) bool {
	_, _, compressed := index.Sum(block)
	return compressed
}

// skipReason says why a block gets no step.
type skipReason uint8

const (
	notSkipped skipReason = iota
	skippedUnwanted
	skippedHidden
	skippedByFilters
	skippedByBounds
	skippedByVocabulary
	skippedByColumns
	// skipReasons is the number of reasons.
	skipReasons
)

func (r skipReason) String() string {
	return [skipReasons]string{"", "time", "its mask", "filters", "bounds", "the vocabulary", "columns"}[r]
}

// whySkipped tests a block against the time range, the mask, the Bloom filters and the bounds of its fields.
func (p *Planner) whySkipped(in *chunkFacts, number int, b *skipindex.Block) skipReason {
	switch {
	case !p.wants(in.stream, number, b.MinTime, b.MaxTime) || !b.Touches(p.needs.First, p.needs.Last):
		return skippedUnwanted
	case in.mask != nil && in.mask.Covers(b.MinTime, b.MaxTime):
		return skippedHidden
	case !b.MayContain(in.predicates):
		return skippedByFilters
	case p.compares && p.needs.Pipeline.OutOfBounds(in.stream, b):
		return skippedByBounds
	}
	return notSkipped
}

func touchesAny(mask logql.Mask, blocks []skipindex.Block) bool {
	for i := 0; mask != nil && i < len(blocks); i++ {
		if mask.Touches(&blocks[i]) {
			return true
		}
	}
	return false
}

// wants reports whether the query wants a block, by its number and its bounds.
func (p *Planner) wants(stream labels.Labels, number int, first, last int64) bool {
	inRange := first <= p.needs.Last && last >= p.needs.First
	return inRange && (p.needs.Wants == nil || p.needs.Wants(stream, number, first, last))
}

// decide returns the cheapest access to a block none of whose entries is hidden. It may set the columns of the step.
func (p *Planner) decide(stream labels.Labels, s *Step) (Access, Reason) {
	switch p.needs.Detail {
	case Entries:
		return p.decideEntries(stream, s)
	case Samples:
		return p.decideSamples(stream, s)
	case Sizes:
		return p.decideSizes(s)
	}
	if s.First < p.needs.First || s.Last > p.needs.Last {
		return Lines, PartlyInRange
	}
	return Columns, NoReason
}

// decideEntries lets columns select the entries that may pass. The block is read if there is such an entry.
func (p *Planner) decideEntries(stream labels.Labels, s *Step) (Access, Reason) {
	if why := p.findColumns(stream, s); why != NoReason {
		return Lines, why
	}
	return Columns, Returned
}

func (p *Planner) decideSamples(stream labels.Labels, s *Step) (Access, Reason) {
	b := s.Described
	if !b.Unique {
		return Lines, Undescribed
	}
	if p.needs.TimeBound != nil {
		return Lines, p.whyNoTimeBound(b)
	}
	if !p.metadataOnly && !p.usesColumns(s) {
		return Lines, p.needs.Columns.whyMissing()
	}

	oneSeries := p.metadataOnly && p.needs.OneSeries(stream, b.MetaBytes > 0)
	oneBucket := p.inOneBucket(s.First, s.Last)
	switch {
	case oneSeries && oneBucket:
		return Stats, NoReason
	case p.needs.Additive && p.summarize(stream, s):
		return Bounds, NoReason
	case p.needs.ExactTimes && !b.Exact(), !oneBucket && !p.knowsBuckets(b):
		return Lines, RoundedTimes
	case p.lengths && !b.HasLengths():
		return Lines, NoLengths
	case p.metadataOnly && (oneSeries || b.MetaBytes == 0 || b.HasColumns(p.needs.Pipeline.WantsMetadata)):
		return Columns, NoReason
	case p.metadataOnly:
		return Lines, MetadataWithoutColumn
	}

	if why := p.findColumns(stream, s); why != NoReason {
		return Lines, why
	}
	if p.needs.Columns.readsLines(s) {
		return Columns, Undecided
	}
	return Columns, NoReason
}

// findColumns gives a step the columns of the pipeline, or says why it cannot.
func (p *Planner) findColumns(stream labels.Labels, s *Step) Reason {
	if !p.usesColumns(s) {
		return p.needs.Columns.whyMissing()
	}
	wanted := func(name string) bool { return p.needs.Columns.wantsMetadata(s.Described, name) }
	if b := s.Described; b.MetaBytes > 0 && !b.HasColumns(wanted) {
		return MetadataWithoutColumn
	}
	var why Reason
	s.Columns, why = p.needs.Columns.find(stream, s, nil)
	s.lacksOnlyColumns = why == ColumnMissing
	return why
}

func (p *Planner) decideSizes(s *Step) (Access, Reason) {
	b := s.Described
	oneBucket := p.inOneBucket(s.First, s.Last)
	switch {
	case !b.Unique:
		return Lines, Undescribed
	case oneBucket && (b.MetaBytes == 0 || s.Index.Size(s.Number) > 0):
		return Stats, NoReason
	case oneBucket || !b.HasLengths():
		return Lines, NoLengths
	case !b.HasTimes():
		return Lines, RoundedTimes
	}
	return Columns, NoReason
}

// useHeader answers a block that was read by the numbers in its header, if these suffice. That spares decompressing it.
func (p *Planner) useHeader(stream labels.Labels, s *Step) {
	b := s.Block
	if s.Access != Lines || s.Narrowed || p.needs.Bucket == nil || !p.inOneBucket(s.First, s.Last) {
		return
	}
	if s.First < p.needs.First || s.Last > p.needs.Last {
		return // Only hidden entries of the block were in the time range.
	}

	if d := s.Described; d != nil && d.MetaBytes > 0 && !d.Unique {
		return // Earlier releases have sealed blocks with two copies of an entry, if their levels differed.
	}

	suffices := b.Size > 0
	if p.needs.Detail == Samples {
		// A block that is not sealed may have duplicates. The size in a header includes the metadata.
		countable := b.Compressed() && !p.needs.Pipeline.FiltersLines() && p.needs.OneSeries(stream, b.Symbols != nil)
		suffices = countable && (!p.lengths || (b.Size > 0 && b.Symbols == nil))
	}
	if suffices {
		s.Access, s.Reason = Stats, NoReason
		blocksByHeader.Taken(1)
	}
}

// Totals returns the number of entries of a step with the access Stats, and their bytes as the query counts them.
func (p *Planner) Totals(s *Step) (entries int, bytes int64) {
	switch {
	case s.Block != nil:
		return s.Block.Entries, int64(s.Block.Size)
	case p.needs.Detail == Sizes && s.Described.MetaBytes > 0:
		return s.Described.Entries, int64(s.Index.Size(s.Number))
	}
	return s.Described.Entries, s.Described.LineBytes
}
