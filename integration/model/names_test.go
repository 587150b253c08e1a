//go:build linux

package model

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/detected"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	pkgmodel "logstore/pkg/model"
)

// nameQuery is a route whose answer is judged as a set of names. The index answers most of these routes by chunks and
// days, so they may name a stream whose lines are deleted or lie outside of the range.
type nameQuery struct {
	path   string
	params func(selector string) url.Values
	decode func(r response) ([]string, error)
	// namesOf returns the names that a line adds to the answer.
	namesOf func(l *line) []string
	// readsLines is set if the answer is made of lines, so that it may not show deleted ones.
	readsLines bool
}

func byQuery(selector string) url.Values { return url.Values{"query": {selector}} }

func decodeAs[T any](names func(T) []string) func(response) ([]string, error) {
	return func(r response) ([]string, error) {
		var body T
		err := json.Unmarshal(r.body, &body)
		return names(body), err
	}
}

var decodeData = decodeAs(func(body struct{ Data []string }) []string { return body.Data })

var nameQueries = map[string]nameQuery{
	kindLabels: {
		path:    "labels",
		params:  byQuery,
		decode:  decodeData,
		namesOf: func(l *line) []string { return slices.Collect(maps.Keys(l.Stream.Map())) },
	},
	kindValues: {
		path:    "label/i/values",
		params:  byQuery,
		decode:  decodeData,
		namesOf: func(l *line) []string { return []string{l.Stream.Get("i")} },
	},
	kindSeries: {
		path:   "series",
		params: func(selector string) url.Values { return url.Values{"match[]": {selector}} },
		decode: decodeAs(func(body struct{ Data []map[string]string }) (names []string) {
			for _, series := range body.Data {
				names = append(names, labels.FromMap(series).String())
			}
			return names
		}),
		namesOf: func(l *line) []string { return []string{l.Stream.String()} },
	},
	kindVolume: {
		path:   "index/volume",
		params: func(selector string) url.Values { return url.Values{"query": {selector}, "targetLabels": {"i"}} },
		decode: func(r response) (names []string, err error) {
			value, err := r.value()
			matrix, _ := value.(engine.Matrix)
			for _, series := range matrix {
				names = append(names, series.Labels.Get("i"))
			}
			return names, err
		},
		namesOf: func(l *line) []string { return []string{l.Stream.Get("i")} },
	},
	kindStats: {
		path:   "index/stats",
		params: byQuery,
		decode: decodeAs(func(body struct{ Streams int }) []string {
			return []string{"streams"}[:min(body.Streams, 1)]
		}),
		namesOf: func(*line) []string { return []string{"streams"} },
	},
	kindFields: {
		path: "detected_field/trace/values",
		params: func(selector string) url.Values {
			return url.Values{"query": {selector + " | line_format `-`"}, "line_limit": {"5000"}}
		},
		decode: decodeAs(func(body struct{ Values []string }) []string { return body.Values }),
		namesOf: func(l *line) (names []string) {
			for _, p := range l.Metadata {
				if p.Name == "trace" {
					names = append(names, p.Value)
				}
			}
			return names
		},
		readsLines: true,
	},
	kindCatalogue: {
		path: "detected_fields",
		params: func(selector string) url.Values {
			return url.Values{"query": {selector}, "line_limit": {"1"}, "catalogue": {"true"}}
		},
		decode: decodeAs(func(body struct{ Fields []detected.Field }) (names []string) {
			for _, f := range body.Fields {
				if slices.Contains(f.Parsers, "logfmt") && f.Label != overlongName {
					names = append(names, f.Label)
				}
			}
			return names
		}),
		namesOf: func(l *line) (names []string) {
			for field := range strings.FieldsSeq(l.Line) {
				if name, _, ok := strings.Cut(field, "="); ok && name != overlongName {
					names = append(names, name)
				}
			}
			return names
		},
		readsLines: true,
	},
}

// askNames asks for names several times, and compares them with those of a query that no cache has seen.
func (w *world) askNames(m *member, q *Query, times int) {
	for range times {
		w.eventually(stale, time.Time{}, func() string {
			fresh, freshComplete := w.names(m, q, w.fresh(q.Text))
			got, complete := w.names(m, q, q.Text)
			for _, name := range got {
				if complete && freshComplete && !slices.Contains(fresh, name) {
					return fmt.Sprintf("%s answers %s of %s with %q, anew with %q", m, q.Kind, q.Text, got, fresh)
				}
			}
			return ""
		})
	}
}

// names asks for names over the whole days of a window. A complete answer has the names of all required lines.
// The result also has those of required lines that the answer may omit: a cache may still have them from memory.
func (w *world) names(m *member, q *Query, selector string) (got []string, complete bool) {
	if !m.serving() {
		return nil, false
	}
	route := nameQueries[q.Kind]
	from, to := w.cfg.window(q.Window)
	from, to = from.Truncate(day), to.Truncate(day).Add(day-time.Second)
	if q.Kind == kindCatalogue {
		from, to = w.cfg.bounds(q)
	}
	params := route.params(selector)
	params.Set("start", nanos(from))
	params.Set("end", nanos(to))
	r, complete := w.read(m, q.Tenant, route.path, params)
	if r.unavailable() {
		return nil, false
	}
	got, err := route.decode(r)
	if err != nil || r.status != http.StatusOK {
		w.fail(wrong, "%s answers %s of %s with %s (%v)", m, q.Kind, selector, r, err)
	}
	expr, err := syntax.Parse(selector)
	w.must(err)
	matchers, allowed := expr.(*syntax.LogQuery).Matchers, map[string]bool{}
	var omitted []string
	for _, l := range w.oracle.all {
		if !sees(q.Tenant, l) || refeval.Select([]refeval.Entry{l.Entry}, matchers) == nil {
			continue
		}
		presence := w.oracle.presenceAt(l, m, complete)
		inRange := l.Timestamp >= from.UnixNano() && l.Timestamp < to.UnixNano()
		for _, name := range route.namesOf(l) {
			allowed[name] = allowed[name] || !route.readsLines || inRange && presence != forbidden
			if !inRange || presence != required || slices.Contains(got, name) {
				continue
			}
			if hasNoVolume := q.Kind == kindVolume && l.Line == ""; !hasNoVolume {
				w.fail(lost, "%s answers %s of %s with %q, without %s of %s", m, q.Kind, selector, got, name, l)
			}
			omitted = append(omitted, name)
		}
	}
	for _, name := range got {
		if !allowed[name] {
			w.fail(wrong, "%s answers %s of %s with %q, which no line has", m, q.Kind, selector, name)
		}
	}
	if q.Kind == kindVolume && complete {
		w.judgeVolume(m, q, matchers, pkgmodel.Interval{Start: from.UnixNano(), End: to.UnixNano()}, r)
	}
	w.count("lists of names judged")
	return append(got, omitted...), complete
}
