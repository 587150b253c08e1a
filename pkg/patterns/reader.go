package patterns

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const (
	// maxLines and maxBytes limit what is read of one time range.
	maxLines = 100_000
	maxBytes = 256 << 20
	// sampleParts is the number of parts into which a time range is split. It is prime, so that the parts do not all
	// begin on a full minute, when scheduled jobs write their lines.
	sampleParts = 61
	// maxSplits bounds the queries that split one time range.
	maxSplits = 12
	// maxRareGroups bounds the groups that are read completely beside a sample.
	maxRareGroups = 200

	countLines = "count_over_time"
	countBytes = "bytes_over_time"
)

// reader reads the lines of a query at a bounded cost.
//
// If the lines are too many, it reads a stratified sample. A group is the lines of one service at one level. The
// smallest groups are read completely, up to half of the limit, because a sample would miss a single error or a quiet
// service. Of all other lines, the same share is read from each part of the time range. These lines get weights that
// add up to the lines of their part.
type reader struct {
	querier Querier
	// warnings are those of all queries, and samples has a warning for each sample.
	warnings []string
	samples  []string
}

// group identifies the lines of a service at a level.
type group struct {
	service string
	level   string
}

// part is a time range with the number of its lines.
type part struct {
	model.Interval
	lines int64
}

// groupedLine is a line with the name of its service.
type groupedLine struct {
	Line
	service string
}

// read calls add for the lines of a query, or for a sample of them. what names the lines in a warning.
func (r *reader) read(
	ctx context.Context, expr *syntax.LogQuery, within model.Interval, what string, add func(service string, l Line),
) error {
	query := expr.String()
	lines, err := r.total(ctx, countLines, query, within)
	if err != nil || lines == 0 {
		return err
	}
	bytes, err := r.total(ctx, countBytes, query, within)
	if err != nil {
		return err
	}
	limit := min(maxLines, max(sampleParts, maxBytes/(bytes/lines+1)))
	all := part{within, lines}
	if lines <= limit {
		return r.readAll(ctx, query, all, limit, add)
	}

	rare := r.rareGroups(ctx, query, within, limit/2)
	var times []int64
	for _, level := range levelsOf(rare) {
		narrow, n := narrowed(expr, rare, level)
		err := r.readAll(ctx, narrow, part{within, n}, limit, func(service string, l Line) {
			times = append(times, l.Timestamp)
			add(service, l)
		})
		if err != nil {
			return err
		}
	}
	slices.Sort(times)
	read, err := r.readSample(ctx, query, all, limit-int64(len(times)), rare, times, add)
	r.samples = append(r.samples, fmt.Sprintf("the patterns are from a sample of %d of %d %s: counts are estimates, "+
		"and rare patterns may be missing; select fewer lines for exact counts", read+int64(len(times)), lines, what))
	return err
}

// readAll reads all lines of a part, in about ten queries if they are as many as the limit.
func (r *reader) readAll(ctx context.Context, query string, all part, limit int64, add func(string, Line)) error {
	parts, err := r.split(ctx, query, all, limit/10)
	if err != nil {
		return err
	}
	for len(parts) > 0 {
		next := parts[0]
		for parts = parts[1:]; len(parts) > 0 && next.lines+parts[0].lines <= limit/10; parts = parts[1:] {
			next.End, next.lines = parts[0].End, next.lines+parts[0].lines
		}
		most := next.lines + limit/2 // More lines may have arrived since they were counted.
		lines, err := r.scan(ctx, query, next.Interval, most)
		if err != nil {
			return err
		}
		if int64(len(lines)) == most {
			r.warnings = append(r.warnings, "many lines arrived during the request, and some are not counted")
		}
		for _, l := range lines {
			add(l.service, l.Line)
		}
	}
	return nil
}

// readSample reads about limit lines, and returns the number of those that it added. It skips the rare groups, whose
// lines have the given sorted timestamps.
func (r *reader) readSample(
	ctx context.Context, query string, all part, limit int64, rare map[group]int64, times []int64,
	add func(string, Line),
) (read int64, err error) {
	parts, err := r.split(ctx, query, all, all.lines/10)
	if err != nil {
		return 0, err
	}
	// owed is the number of lines that no line represents yet.
	var owed int64
	for _, p := range parts {
		first, _ := slices.BinarySearch(times, p.Start)
		last, _ := slices.BinarySearch(times, p.End)
		if owed += p.lines - int64(last-first); owed <= 0 {
			continue
		}
		// A part with few lines is worth reading completely: the time of a query dominates.
		most := max(int64(float64(p.lines)/float64(all.lines)*float64(limit)), limit/1000, 1)
		lines, err := r.scan(ctx, query, p.Interval, most)
		if err != nil {
			return 0, err
		}
		whole := int64(len(lines)) < most
		lines = slices.DeleteFunc(lines, func(l groupedLine) bool { return rare[group{l.service, l.Level}] > 0 })
		n := int64(len(lines))
		for i, l := range lines {
			l.Weight = max(1, owed/(n-int64(i)))
			owed -= l.Weight
			if !whole { // The lines are from the beginning of the part, but represent all of it.
				l.Timestamp = lines[0].Timestamp + (p.End-lines[0].Timestamp)/n*int64(i)
			}
			add(l.service, l.Line)
		}
		read += n
	}
	return read, nil
}

// split returns the parts of a time range that have lines, in the order of time. It splits parts with more than most
// lines again, so that a burst within a long time range has many parts, too.
func (r *reader) split(ctx context.Context, query string, all part, most int64) ([]part, error) {
	parts := []part{all}
	for range maxSplits {
		largest := -1
		for i, p := range parts {
			splittable := p.lines > most && p.End-p.Start > int64(time.Millisecond)
			if splittable && (largest < 0 || p.lines > parts[largest].lines) {
				largest = i
			}
		}
		if largest < 0 {
			break
		}
		n := max(2, int64(float64(parts[largest].lines)/float64(all.lines)*sampleParts))
		smaller, err := r.count(ctx, query, parts[largest], n)
		if err != nil {
			return nil, err
		}
		parts = slices.Replace(parts, largest, largest+1, smaller...)
	}
	return parts, nil
}

// count splits a part into n parts, and returns those that have lines.
func (r *reader) count(ctx context.Context, query string, within part, n int64) ([]part, error) {
	// The points of a metric query lie on multiples of its step, which has whole milliseconds. The offset moves the
	// range of the first point to the start of the time range.
	const ms = int64(time.Millisecond)
	step := floor((within.End-within.Start+n-1)/n+ms-1, ms)
	first := floor(within.Start+step-1, step) + step
	text := fmt.Sprintf("sum(%s(%s [%dns] offset %dns))", countLines, query, step, first-step-within.Start+1)
	last := first + (within.End-within.Start-1)/step*step
	params := engine.Params{Text: text, Start: first, End: last, Step: time.Duration(step)}
	res, err := r.run(ctx, params)
	if err != nil {
		return nil, err
	}
	var parts []part
	rest := within.lines
	matrix, _ := res.(engine.Matrix)
	for _, series := range matrix {
		for _, p := range series.Points {
			start, lines := within.Start+p.T*ms-first, int64(p.V)
			if start+step > within.End { // The last point has counted lines beyond the end, too.
				lines = max(0, min(lines, rest))
			}
			parts = append(parts, part{model.Interval{Start: start, End: min(start+step, within.End)}, lines})
			rest -= lines
		}
	}
	return parts, nil
}

// total returns the lines or the bytes of a query.
func (r *reader) total(ctx context.Context, function, query string, within model.Interval) (int64, error) {
	sums, err := r.sums(ctx, "sum", function, query, within)
	return sums[group{}], err
}

// sums aggregates the lines of a time range, and returns the sums by group.
func (r *reader) sums(
	ctx context.Context, sum, function, query string, within model.Interval,
) (map[group]int64, error) {
	// The range of a metric query includes its end, but not its start. The offset reverses that.
	text := fmt.Sprintf("%s (%s(%s [%dns] offset 1ns))", sum, function, query, within.End-within.Start)
	params := engine.Params{Text: text, Start: within.End, End: within.End, Instant: true}
	res, err := r.run(ctx, params)
	sums := map[group]int64{}
	vector, _ := res.(engine.Vector)
	for _, s := range vector {
		sums[group{s.Labels.Get(serviceName), s.Labels.Get(levelLabel)}] += int64(s.Points[0].V)
	}
	return sums, err
}

// rareGroups returns the smallest groups with their lines, which are at most limit together. A query that fails, as it
// does if there are too many groups, only makes the sample less precise.
func (r *reader) rareGroups(ctx context.Context, query string, within model.Interval, limit int64) map[group]int64 {
	sums, _ := r.sums(ctx, fmt.Sprintf("sum by (%s, %s)", serviceName, levelLabel), countLines, query, within)
	groups := slices.SortedFunc(maps.Keys(sums), func(a, b group) int {
		return cmp.Or(cmp.Compare(sums[a], sums[b]), cmp.Compare(a.service, b.service), cmp.Compare(a.level, b.level))
	})
	rare := map[group]int64{}
	for _, g := range groups[:min(len(groups), maxRareGroups)] {
		if limit -= sums[g]; limit < 0 {
			break
		}
		rare[g] = sums[g]
	}
	return rare
}

func levelsOf(groups map[group]int64) (levels []string) {
	for g := range groups {
		levels = append(levels, g.level)
	}
	slices.Sort(levels)
	return slices.Compact(levels)
}

// narrowed returns the query for the groups that have a level, and the number of their lines.
func narrowed(query *syntax.LogQuery, groups map[group]int64, level string) (narrow string, lines int64) {
	var names []string
	for g, n := range groups {
		if g.level == level {
			names, lines = append(names, regexp.QuoteMeta(g.service)), lines+n
		}
	}
	slices.Sort(names)
	services := labels.MustNewMatcher(labels.MatchRegexp, serviceName, strings.Join(names, "|"))
	selected := syntax.LogQuery{Matchers: append(slices.Clone(query.Matchers), services), Stages: query.Stages}
	return fmt.Sprintf("%s | %s=%q", &selected, levelLabel, level), lines
}

// scan returns the first lines of a time range, at most limit, in the order of time.
func (r *reader) scan(ctx context.Context, query string, within model.Interval, limit int64) ([]groupedLine, error) {
	res, err := r.run(ctx, engine.Params{
		Text:       query,
		Start:      within.Start,
		End:        within.End,
		Direction:  model.Forward,
		Limit:      int(limit),
		Categorize: true,
	})
	var lines []groupedLine
	streams, _ := res.(engine.Streams)
	for _, s := range streams {
		service, level := s.Labels.Get(serviceName), s.Labels.Get(levelLabel)
		for i := range s.Entries {
			e := &s.Entries[i]
			l := Line{Timestamp: e.Timestamp, Text: []byte(e.Line), Level: cmp.Or(level, e.Metadata.Get(levelLabel))}
			lines = append(lines, groupedLine{l, service})
		}
	}
	slices.SortStableFunc(lines, func(a, b groupedLine) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
	return lines, err
}

// run parses and runs a query, and keeps its warnings.
func (r *reader) run(ctx context.Context, p engine.Params) (value engine.Value, err error) {
	if p.Expr, err = syntax.Parse(p.Text); err != nil {
		return nil, err
	}
	res, err := r.querier.Query(ctx, p)
	r.warnings = append(r.warnings, res.Warnings...)
	return res.Value, err
}
