package engine

import (
	"github.com/cespare/xxhash/v2"

	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/syntax"
)

// PartStats counts how a part of a query was answered: a selector with the stages behind it.
type PartStats struct {
	// Part is PartOf of it.
	Part uint64
	// Streams and Chunks were selected. The other numbers but Bytes and Lines are of blocks: those that were counted by the
	// statistics of their chunk, ruled out by the skip index, answered by it, answered by columns, and decompressed.
	Streams, Chunks, Counted, Skipped, Described, Columnar, Read int64
	// ByVocabulary counts those of Columnar whose line filters or searched words were answered by a vocabulary.
	ByVocabulary int64
	// Estimated counts the scans in which some values come from sketches.
	Estimated int64
	// Bytes and Lines are what was decompressed and walked.
	Bytes, Lines int64
	// Reasons counts the decompressed blocks by why their lines were needed.
	Reasons [blockplan.Reasons]int64
}

// PartOf names a part of a query in its statistics.
func PartOf(q *syntax.LogQuery) uint64 { return xxhash.Sum64String(q.String()) }

// Fields returns all numbers, in a stable order. Members of earlier releases know only the first ones, so each number
// keeps its place: ByVocabulary and Estimated follow the reasons that were there before them.
func (p *PartStats) Fields() []*int64 {
	fields := append(make([]*int64, 0, 11+len(p.Reasons)),
		&p.Streams, &p.Chunks, &p.Counted, &p.Skipped, &p.Described, &p.Columnar, &p.Read, &p.Bytes, &p.Lines)
	for i := range p.Reasons {
		fields = append(fields, &p.Reasons[i])
		if blockplan.Reason(i) == blockplan.NoCatalogue {
			fields = append(fields, &p.ByVocabulary, &p.Estimated)
		}
	}
	return fields
}

// add adds the numbers of another run, times sign.
func (p *PartStats) add(o *PartStats, sign int64) {
	to := p.Fields()
	for i, n := range o.Fields() {
		*to[i] += sign * *n
	}
}

// AddPart adds what another run counted for a part.
func (s *Stats) AddPart(o *PartStats) {
	for i := range s.Parts {
		if s.Parts[i].Part == o.Part {
			s.Parts[i].add(o, 1)
			return
		}
	}
	s.Parts = append(s.Parts, *o)
}

// total returns what was counted so far.
func (a *memTracker) total() PartStats {
	p := PartStats{
		Streams: a.streams.Load(), Chunks: a.chunks.Load(), Counted: a.counted.Load(), Skipped: a.skipped.Load(), Described: a.described.Load(),
		Columnar: a.columnar.Load(), Read: a.blocks.Load(), Bytes: a.bytes.Load(), Lines: a.lines.Load(),
	}
	p.ByVocabulary = a.byVocabulary.Load()
	for i := range p.Reasons {
		p.Reasons[i] = a.reasons[i].Load()
	}
	return p
}

// countPart counts what happens until the returned function is called for a part, and then releases the memory of
// its plans. Parts are run one after the other.
func (a *memTracker) countPart(part *syntax.LogQuery) (end func()) {
	before := a.total()
	return func() {
		_ = a.hold(-a.plans.Swap(0)) // Releasing never fails.
		now := a.total()
		now.add(&before, -1)
		now.Part = PartOf(part)
		a.parts.AddPart(&now)
	}
}
