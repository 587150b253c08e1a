package pipeline

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// This file decides what a query of a table does with a block that lacks some columns.
//
//   - If the columns suffice for its search, and that selects few entries, each missing column has the value unread.
//     The pipeline over columns then drops the other entries, and leaves the selected ones to their lines.
//   - If it would parse most lines anyway, it builds the columns, which the table's next queries find in the cache.
//   - Otherwise it reads the lines.
//
// All three give the same result, so a sample of the entries may decide.

var (
	selectFirstSwitch  = shortcut.NewSwitch("select-first")
	parserBuildsSwitch = shortcut.NewSwitch("parser-builds")
)

// DecodedBlock is a block with its lines, its skip index, and the columns that were found for it.
type DecodedBlock struct {
	Stream    labels.Labels
	Batch     *chunk.Batch
	Described *skipindex.Block
	Columns   []columns.Encoded
}

// Supply fills in the missing columns of a block. It reports false if the lines are to be read instead. keep encodes
// each column that is built, and must not keep the builder.
func (c *Columnar) Supply(
	cpu *cpupool.Slot, b *DecodedBlock, missing []int, keep func(columns.ID, *columns.Builder) columns.Encoded,
) bool {
	unfiltered := c.parsesAllItSelects()
	builds := unfiltered && c.parsesEachLine(b.Stream, b.Described)
	if c.selectsWithout(b, missing) && !selectFirstSwitch.Off() {
		// Each query of the table parses the selected lines again, so a build that costs nothing extra pays sooner.
		share := c.selectedShare(cpu, b)
		if share <= 1.0/8 || (share <= 1.0/2 && !builds) {
			for _, i := range missing {
				b.Columns[i].Data = column.AppendConstant(nil, unread, b.Described.Entries)
			}
			return true
		}
		builds = unfiltered
	}
	if !builds {
		return false
	}

	put := func(id columns.ID, values *columns.Builder) {
		encoded := keep(id, values)
		for _, i := range missing {
			if c.Columns[i].ID == id {
				b.Columns[i] = encoded
			}
		}
	}
	// The columns of a parser may make those of later parsers needless, and the answers, whose source is -1.
	for source := range c.sources {
		c.Extract(cpu, b.Batch, c.stillWanted(b, missing, source), put)
	}
	c.Extract(cpu, b.Batch, c.parseAnswers(cpu, b, c.stillWanted(b, missing, -1), put), put)
	return true
}

// stillWanted returns the missing columns of a source that those found so far leave necessary.
func (c *Columnar) stillWanted(b *DecodedBlock, missing []int, source int) (wanted []columns.ID) {
	for _, i := range missing {
		spec := &c.Columns[i]
		if spec.source == source && !c.BehindLabel(i, b.Columns, b.Described) && !c.Unused(i, b.Columns, b.Described) {
			wanted = append(wanted, spec.ID)
		}
	}
	return wanted
}

// parseAnswers builds the wanted answers for which the skip index shows that json or logfmt finds what a search finds
// (search_stored.go). These parsers need one pass for all fields, and stop at the last one. It returns the other
// answers.
func (c *Columnar) parseAnswers(
	cpu *cpupool.Slot, b *DecodedBlock, wanted []columns.ID, put func(columns.ID, *columns.Builder),
) []columns.ID {
	parser, exempt, ok := mainParser(b.Described)
	if !ok || exempt != nil || parserBuildsSwitch.Off() {
		return wanted
	}
	var specs []*ColumnSpec
	for i := range c.Columns {
		a, at := c.Columns[i].answer, slices.Index(wanted, c.Columns[i].ID)
		if at < 0 || a.kind != valueOfKey {
			continue
		}
		if f, same := parsedField(b.Described, parser, a.question); same && f.Values > 0 {
			specs = append(specs, &ColumnSpec{ID: wanted[at], field: Sanitize(a.name, true), answer: a})
			wanted = slices.Delete(wanted, at, at+1)
		}
	}
	if specs != nil && parser == skipindex.JSON {
		c.extractFields(cpu, b.Batch, &syntax.JSONParser{}, specs, put)
	} else if specs != nil {
		c.extractFields(cpu, b.Batch, &syntax.LogfmtParser{}, specs, put)
	}
	return wanted
}

// parsesAllItSelects reports whether nothing but line filters and searches spares a line the parsers and extractions.
func (c *Columnar) parsesAllItSelects() bool {
	isExtract := func(st syntax.Stage) bool {
		_, ok := st.(*syntax.Extract)
		return ok
	}
	behind := skipStages(skipStages(c.hints.stages, syntax.IsLineFilter), func(st syntax.Stage) bool {
		_, drops := st.(*syntax.Drop)
		return drops || syntax.Parses(st) || isExtract(st)
	})
	return len(c.from.guards) == 0 && !slices.ContainsFunc(behind, isExtract)
}

// parsesEachLine reports whether the pipeline would parse all lines of a block, because it selects them all or else for
// the status that a search for errors needs. Building the columns then costs about as much as running the pipeline.
func (c *Columnar) parsesEachLine(stream labels.Labels, b *skipindex.Block) bool {
	p := c.from
	if p.Within(stream).FiltersLines() {
		return false
	}
	if p.searches == nil || p.narrow(stream).verdict == yes {
		return true
	}
	open, o := p.narrow(stream).rest.leaves(nil), outlineOf(b)
	requestsAreFields := o.requests && !o.others && !o.text
	return requestsAreFields && len(open) == 1 && open[0].term != nil && open[0].term.readsStatus()
}

// selectsWithout reports whether a search selects among the entries of a block, and needs none of the missing columns.
// These must also have a meaning for the value unread.
func (c *Columnar) selectsWithout(b *DecodedBlock, missing []int) bool {
	if c.from.searches == nil || c.from.narrow(b.Stream).verdict == yes {
		return false
	}
	return !slices.ContainsFunc(missing, func(i int) bool {
		a := c.Columns[i].answer
		if a == nil {
			return c.Columns[i].kind == filterColumn
		}
		return a.terms != nil || (a.kind != valueOfKey && a.kind != partOfRequest && a.kind != latencyOfLine)
	})
}

// selectedShare estimates the share of a block's entries that the line filters and the searches select.
func (c *Columnar) selectedShare(cpu *cpupool.Slot, b *DecodedBlock) float64 {
	const sampleSize = 16
	sample := make([]int32, min(sampleSize, b.Batch.Len()))
	for k := range sample {
		sample[k] = int32(k * b.Batch.Len() / len(sample))
	}
	s := newStream(&Pipeline{sample: true}, b.Stream).WithSlot(cpu)
	search := searchStage(&c.from.searches.clause, nil)(s)
	var meta []model.Pair
	selected := 0
	for _, e := range c.from.Within(b.Stream).SelectAmong(cpu, b.Batch, sample, nil) {
		meta = b.Batch.Metadata(int(e), meta[:0])
		s.begin(0, meta)
		if _, ok := search(b.Batch.Line(int(e))); ok {
			selected++
		}
	}
	return float64(selected) / float64(len(sample))
}
