package sample

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const (
	// MaxLines is the size of the samples in which patterns are mined.
	MaxLines = 100_000
	// maxBytes limits the text of a sample.
	maxBytes = 256 << 20
	// scanBytesPerLine is about the most that is decompressed for each line of a sample.
	scanBytesPerLine = 10 << 10
	// blockBytes is the usual size of a block.
	blockBytes = 256 << 10
	// leastDraws is the number of lines, and of blocks, that a group can expect in each part. The chance that it gets
	// none is 6 in a million.
	leastDraws = 12
	// maxLevels is the number of levels up to which blocks are left out, which takes a query for each level.
	maxLevels = 16
)

// Request selects the lines of a sample.
type Request struct {
	Query *syntax.LogQuery
	// Then are stages that run on the drawn lines alone, so that their cost does not grow with the time range. If they
	// drop lines, the weights have no meaning.
	Then []syntax.Stage
	// Ranges share the sample, and have the same rates.
	Ranges []model.Interval
	// Size is about the most lines that are read. It is positive.
	Size int64
	// Quick quarters a sample that would have less than a tenth of the lines, and so misses rare lines anyway.
	Quick bool
	// NoGaps makes a limit an error. It is for callers that draw conclusions from absent lines, because a limited
	// sample lacks whole times and services.
	NoGaps bool
	// Direction is the order of a stream's lines within a batch.
	Direction model.Direction
}

// Plan says which share of each group is read.
type Plan struct {
	// Lines is the number of all lines, and Sampled is set if only some of them are read. Read updates both
	// if it meets a limit.
	Lines   int64
	Sampled bool

	source *Source
	req    Request
	// counts has the lines of each range, and lineBytes the mean size of each service's lines.
	counts    []Counts
	lineBytes map[string]int64
	// refusals has for each range the error of a limit that its measuring has exceeded, or nil.
	refusals []error
	// oneIn has the rate of each group, and overall is the rate of all lines together.
	oneIn   Counts
	overall int64
	// oneInBlocks is the rate of blocks that bounds the decompressed bytes.
	oneInBlocks int64
}

// Plan counts the lines of a request, and chooses their rates.
func (s *Source) Plan(ctx context.Context, req Request) (*Plan, error) {
	p := &Plan{source: s, req: req, lineBytes: map[string]int64{}}
	lines, err := p.measure(ctx)
	if err != nil {
		return nil, err
	}

	p.Lines = lines.Total()
	size := req.Size
	if req.Quick && p.Lines > 10*size {
		size = divideUp(size, 4)
	}
	for ; size > 0; size = size * 3 / 4 {
		p.Sampled = p.Lines > size
		p.overall = max(1, divideUp(p.Lines, size))
		if !slices.ContainsFunc(req.Query.Stages, regroups) {
			p.oneIn = rates(lines, size)
		}
		if _, bytes := p.expected(lines); bytes <= maxBytes {
			break
		}
	}
	return p, nil
}

// measure counts the lines and bytes of each range, and returns the lines of all ranges.
func (p *Plan) measure(ctx context.Context) (Counts, error) {
	lines, serviceLines, serviceBytes := Counts{}, Counts{}, Counts{}
	for _, within := range p.req.Ranges {
		counts, bytes, err := p.measureRange(ctx, within)
		if err != nil && !p.fallsBack(err) {
			return nil, err
		}
		p.counts = append(p.counts, counts)
		p.refusals = append(p.refusals, err)

		for g, n := range counts {
			lines[g] += n
			serviceLines[Group{Service: g.Service}] += n
		}
		for g, n := range bytes {
			serviceBytes[g] += n
		}
	}

	for g, n := range serviceLines {
		p.lineBytes[g.Service] = serviceBytes[g] / n
	}
	p.oneInBlocks = serviceBytes.Total() / (scanBytesPerLine * p.req.Size)
	return lines, nil
}

// measureRange returns the lines of each group and the bytes of each service. If only the query for the bytes fails, it
// returns the lines beside the error.
func (p *Plan) measureRange(ctx context.Context, within model.Interval) (lines, bytes Counts, err error) {
	// The querier must see the whole range once: max_query_length refuses neither counts nor short parts.
	selector := &syntax.LogQuery{Matchers: p.req.Query.Matchers}
	// One run opens the index and the skip indexes of all its days together, which the counts need next.
	probe := engine.LogRequest{
		Query:   engine.Query{Text: selector.String(), Start: within.Start, End: within.End},
		Limit:   1,
		Unsplit: true,
	}
	if _, err := p.source.Query(ctx, probe); err != nil && !p.fallsBack(err) {
		return nil, nil, err
	}

	if lines, err = p.source.countGroups(ctx, p.req.Query, within); err != nil {
		return nil, nil, err
	}
	if lines.Total() <= maxBytes/blockBytes { // So few lines fit even if each fills a block.
		return lines, nil, nil
	}

	// Skip indexes have the bytes of streams, but not those of levels.
	window := time.Duration(within.End - within.Start)
	bytes, err = p.source.sum(ctx, engine.CountBytes(p.req.Query, window, serviceLabel), within)
	return lines, bytes, err
}

// regroups reports whether a stage may move lines to another group. Lines are counted after the stages but drawn before
// them, so all lines of such a query get the same rate.
func regroups(stage syntax.Stage) bool {
	if _, keeps := stage.(*syntax.Keep); keeps {
		return true
	}
	text := stage.String()
	return syntax.RemovesLabels(stage) && (strings.Contains(text, serviceLabel) || strings.Contains(text, levelLabel))
}

// expected returns the size of the sample of some lines.
func (p *Plan) expected(counts Counts) (lines, bytes int64) {
	for g, n := range counts {
		n /= p.rateOf(g)
		lines += n
		bytes += n * p.lineBytes[g.Service]
	}
	return lines, bytes
}

func (p *Plan) rateOf(g Group) int64 {
	if n, ok := p.oneIn[g]; ok {
		return n
	}
	return p.overall
}

// thinningOf returns the rates for a part. A group with few lines in this part gets more than its share.
func (p *Plan) thinningOf(counts Counts) thinning {
	t := thinning{entries: Counts{}, least: map[string]int64{}, others: p.overall, blocks: Counts{}}
	if p.oneIn == nil {
		return t
	}

	least := min(leastDraws, divideUp(p.req.Size, int64(len(counts))))
	fewLevels := len(counts.Levels()) <= maxLevels
	for g, n := range counts {
		t.entries[g] = max(1, min(p.rateOf(g), n/least))
		t.least[g.Service] = min(t.entries[g], cmp.Or(t.least[g.Service], t.others))
		blocks := n * p.lineBytes[g.Service] / blockBytes
		if oneIn := min(t.entries[g], p.oneInBlocks, blocks/leastDraws); oneIn > 1 && fewLevels {
			t.blocks[g] = oneIn
		}
	}
	return t
}
