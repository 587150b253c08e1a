package search

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/english"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

// SortLogQL returns the lines of a log query that have the highest numbers in a label. The conversion is that of
// unwrap: "", "duration" or "bytes". It is the pipe sort for the labels that the stages of LogQL make.
func SortLogQL(
	ctx context.Context, q Runner, req Request, lines *syntax.LogQuery, label, conversion string,
) (Result, error) {
	if _, ok := conversions[conversion]; !ok || !identifier.MatchString(label) {
		return Result{}, syntax.NewError("", 0, "invalid sort", "expected LABEL, duration(LABEL) or bytes(LABEL)")
	}
	r := &run{Request: req, runner: q, lines: lines}
	if err := r.admit(ctx); err != nil {
		return Result{}, err
	}
	return r.firstOf((&ranking{run: r, query: lines, label: label, conversion: conversion, sign: 1}).first)
}

// listLines returns the lines that sort and limit leave. The query is that of the run, perhaps with more labels.
func (r *run) listLines(lines *syntax.LogQuery) (Result, error) {
	field := r.pipes.SortBy
	if r.pipes.SortsByTime {
		r.Direction = model.Forward
		if r.pipes.Descending {
			r.Direction = model.Backward
		}
	}
	if field == "" || r.pipes.SortsByTime {
		return r.firstOf(func(n int) (engine.Streams, error) { return r.entries(lines, n) })
	}

	counts, err := r.countRounded(r.lines, field, 2)
	if err != nil {
		return Result{}, err
	}
	r.unitOf(field, counts)
	lines = withField(engine.DropErrors(lines), valueLabel, field, syntax.ToNumber)
	k := &ranking{run: r, query: lines, label: valueLabel, sign: -1}
	if r.pipes.Descending {
		k.sign = 1
	}
	k.bins = binsOf(counts)
	out, err := r.firstOf(k.first)
	for _, s := range out.Lines {
		s.Entries[0].Parsed = labels.NewBuilder(s.Entries[0].Parsed).Del(valueLabel).Labels()
	}
	return out, err
}

// firstOf asks a function for as many lines as the pipes, the request and the tenant's limit allow.
func (r *run) firstOf(first func(n int) (engine.Streams, error)) (Result, error) {
	most := min(cmp.Or(r.Limit, r.maxLines), r.maxLines)
	// One more line shows whether the result is cut.
	lines, err := first(min(cmp.Or(r.pipes.Limit, most+1), most+1))
	if len(lines) > most && most != r.Limit {
		querier.Warn(r.ctx, warn.Remark, "the result is cut after %s (limit max_entries_limit_per_query): "+
			"shorten the time range, or raise that limit", english.Plural(most, "line"))
	}
	return Result{Lines: lines[:min(len(lines), most)], Cut: len(lines) > most}, err
}

// entries returns the first lines of a query in the direction of the request, each as a stream of its own.
func (r *run) entries(query *syntax.LogQuery, limit int) (out engine.Streams, _ error) {
	res, err := r.runner.Query(r.ctx, engine.LogRequest{
		Query:      r.over(query),
		Direction:  r.Direction,
		Limit:      limit,
		Categorize: true,
		Origins:    true,
	})
	querier.PassOn(r.ctx, res.Warnings)
	streams, _ := res.Value.(engine.Streams)
	for _, s := range streams {
		for i := range s.Entries {
			out = append(out, engine.LogStream{Labels: s.Labels, Entries: s.Entries[i : i+1]})
		}
	}
	slices.SortFunc(out, func(a, b engine.LogStream) int { return a.Entries[0].Compare(&b.Entries[0], r.Direction) })
	return out, err
}

// labelIn returns the value of a label in a result of run.entries.
func labelIn(line engine.LogStream, name string) string {
	return cmp.Or(line.Entries[0].Parsed.Get(name), line.Entries[0].Metadata.Get(name), line.Labels.Get(name))
}

// conversions say how a label is read, and how a filter of LogQL writes a number that it is compared with.
var conversions = map[string]struct {
	parse   func(string) (float64, error)
	literal func(float64) string
}{
	"": {
		func(text string) (float64, error) { return strconv.ParseFloat(text, 64) },
		func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) },
	},
	"duration": {syntax.ParseSeconds, func(v float64) string { return fmt.Sprintf("%.0fns", v*1e9) }},
	"bytes":    {syntax.ParseSize, func(v float64) string { return fmt.Sprintf("%.0fB", v) }},
}

// ranking finds the lines with the highest scores. A score is the number in a label times sign. LogQL cannot sort
// lines, so a threshold rises until all lines above it fit into one answer.
type ranking struct {
	*run
	query      *syntax.LogQuery
	label      string
	conversion string
	sign       float64
	// bins may have the distribution of the numbers.
	bins []bin
}

// first returns the n best lines. Lines of one score are in the direction of the request.
//
// best always has the n best of some lines, so no line below its last score belongs to the result. The loop ends when
// one answer has all lines above that score, and each round raises the score. An estimate only saves rounds: it is used
// if n lines reach it, so the result is exact even where quantiles are not.
func (k *ranking) first(n int) (best engine.Streams, _ error) {
	const spare = 100
	limit := 2*n + 3*spare
	for guess := k.reachedBy(n); ; {
		if !math.IsNaN(guess) && !math.IsInf(guess, 0) {
			reached, err := k.beyond(guess, "=", limit)
			if err != nil {
				return nil, err
			}
			if len(reached) >= n {
				if best = reached[:n]; len(reached) < limit {
					return best, nil
				}
			}
		}

		low := math.Inf(-1)
		if best != nil {
			low = k.score(best[n-1])
		}
		if math.IsInf(low, 1) {
			return best, nil
		}
		above, err := k.beyond(low, "", limit)
		if err != nil {
			return nil, err
		}
		ties := slices.DeleteFunc(best, func(line engine.LogStream) bool { return k.score(line) != low })
		best = append(slices.Clip(above), ties...)[:min(n, len(above)+len(ties))]
		if len(above) < limit {
			return best, nil
		}
		if k.score(best[n-1]) <= low {
			return nil, querier.LimitError(
				"cannot sort by %q: its values cannot be told apart by a numeric filter", k.label)
		}
		if guess, err = k.estimate(k.score(best[n-1]), n+spare); err != nil {
			return nil, err
		}
	}
}

// reachedBy returns a score that at least n lines of the bins reach, or NaN.
func (k *ranking) reachedBy(n int) float64 {
	lines := 0.0
	for i := range k.bins {
		own, bound := k.bins[i], min(i+1, len(k.bins)-1) // The numbers of a bin are below those of the next.
		if k.sign > 0 {
			bound = len(k.bins) - 1 - i
			own = k.bins[bound]
		}
		if lines += own.count; lines >= float64(n) {
			return k.sign * k.bins[bound].value
		}
	}
	return math.NaN()
}

func (k *ranking) score(line engine.LogStream) float64 {
	v, _ := conversions[k.conversion].parse(labelIn(line, k.label)) // The filter has dropped all other values.
	return k.sign * v
}

// passing returns the query for the lines whose score exceeds a threshold, or with orEqual set to "=", reaches it.
func (k *ranking) passing(threshold float64, orEqual string) (*syntax.LogQuery, error) {
	literal := conversions[k.conversion].literal
	filter := fmt.Sprintf("> %s or %s <= %[1]s", literal(1), k.label)
	if !math.IsInf(threshold, 0) {
		filter = map[float64]string{1: ">", -1: "<"}[k.sign] + orEqual + " " + literal(k.sign*threshold)
	}
	return syntax.ParseLog(fmt.Sprintf(`%s | %s %s | __error__=""`, k.query, k.label, filter))
}

// beyond returns the first lines in time that pass a threshold, the best first.
func (k *ranking) beyond(threshold float64, orEqual string, limit int) (engine.Streams, error) {
	query, err := k.passing(threshold, orEqual)
	if err != nil {
		return nil, err
	}
	lines, err := k.entries(query, limit)
	slices.SortStableFunc(lines, func(a, b engine.LogStream) int { return cmp.Compare(k.score(b), k.score(a)) })
	return lines, err
}

// estimate returns a score that about n of the lines above a threshold reach, or NaN if there are few of them.
func (k *ranking) estimate(threshold float64, n int) (float64, error) {
	query, err := k.passing(threshold, "")
	if err != nil || math.IsInf(threshold, 1) {
		return math.NaN(), err
	}
	counts, err := k.count(query)
	if err != nil || len(counts) == 0 || counts[0].Points[0].V <= float64(2*n) {
		return math.NaN(), err
	}

	rank := float64(n) / counts[0].Points[0].V
	if k.sign > 0 {
		rank = 1 - rank
	}
	quantile, _, err := k.evaluate(&syntax.RangeAggregation{
		Op:       syntax.OpQuantileOverTime,
		Query:    query,
		Unwrap:   &syntax.Unwrap{Label: k.label, Conversion: k.conversion},
		Range:    k.window(),
		Param:    &rank,
		Grouping: &syntax.Grouping{},
	})
	if err != nil || len(quantile) == 0 {
		return math.NaN(), err
	}
	return max(threshold, k.sign*quantile[0].Points[0].V), nil
}
