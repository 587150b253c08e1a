package services

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// Latency is the 95th percentile of the field that says how long the work of a service took.
type Latency struct {
	Name string `json:"name"`
	// Stages extract and unwrap the field.
	Stages string `json:"stages"`
	// P95 is nil for a step without a value.
	P95 []*float64 `json:"p95"`
	// Unit is s, ms, us or ns, or empty if the field has none.
	Unit string `json:"unit,omitempty"`
}

var unitSymbols = map[time.Duration]string{
	time.Second:      "s",
	time.Millisecond: "ms",
	time.Microsecond: "us",
	time.Nanosecond:  "ns",
}

// unitOf returns the unit of a value that was unwrapped from a field.
func unitOf(f engine.CatalogueField, value float64) string {
	if f.Kind == skipindex.Duration || f.Source == sourceRequest {
		return unitSymbols[time.Second]
	}
	return unitSymbols[logline.UnitOf([]byte(f.Name), value)]
}

// The sources of fields that the catalogue lacks.
const (
	sourceRequest = "request"
	sourceText    = "text"
)

// addLatencies tries three sources, each for the services that those before it leave without a latency: the catalogue,
// the requests, and the pairs in the newest lines of plain text.
func (r *reader) addLatencies(ctx context.Context, names []string) error {
	value, err := r.lookUp(ctx, names, engine.CatalogueRequest{NumbersBy: r.label})
	if err != nil {
		return err
	}
	catalogue, _ := value.(engine.Catalogue)
	numbers := map[string][]engine.CatalogueField{}
	for _, f := range catalogue.Fields {
		numbers[f.Group] = append(numbers[f.Group], f)
	}

	ofRequests := []engine.CatalogueField{
		{Name: logline.Duration.String(), Source: sourceRequest, Kind: skipindex.Float},
	}
	for _, source := range []func(string) ([]engine.CatalogueField, error){
		func(name string) ([]engine.CatalogueField, error) { return numbers[name], nil },
		func(string) ([]engine.CatalogueField, error) { return ofRequests, nil },
		func(name string) ([]engine.CatalogueField, error) { return r.pairsOf(ctx, name) },
	} {
		if err := r.measure(ctx, names, source); err != nil {
			return err
		}
	}
	return nil
}

// concurrentLookups bounds the services whose newest lines are read at a time. Each lookup waits for the bucket.
const concurrentLookups = 8

// measure adds the latencies that the fields of a source give. The services with the same field share a query.
func (r *reader) measure(ctx context.Context, names []string, of func(string) ([]engine.CatalogueField, error)) error {
	fields := make([][]engine.CatalogueField, len(names))
	var lookups errgroup.Group
	lookups.SetLimit(concurrentLookups)
	for i, name := range names {
		if s := r.byName[name]; s.Latency == nil && s.Bytes > 0 {
			lookups.Go(func() (err error) {
				fields[i], err = of(name)
				return err
			})
		}
	}
	if err := lookups.Wait(); err != nil {
		return err
	}

	type key struct{ name, stages, window string }
	groups := map[key][]string{}
	chosen := map[key]engine.CatalogueField{}
	for i, name := range names {
		if f, ok := latencyField(fields[i]); ok {
			k := key{f.Name, unwrapping(f), r.window(r.byName[name].busy)}
			groups[k] = append(groups[k], name)
			chosen[k] = f
		}
	}

	for k, group := range groups {
		text := fmt.Sprintf(`quantile_over_time(0.95, %s %s | __error__="" %s) by (%s)`,
			r.selector(group), k.stages, k.window, r.label)
		err := r.eachPoint(ctx, text, func(s *Service, step int, v float64) {
			if s.Latency == nil {
				s.Latency = &Latency{Name: k.name, Stages: k.stages, P95: make([]*float64, 2*r.steps())}
				s.Latency.Unit = unitOf(chosen[k], v)
			}
			if !math.IsNaN(v) && !math.IsInf(v, 0) {
				s.Latency.P95[step] = &v
			}
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func unwrapping(f engine.CatalogueField) string {
	stages := "| unwrap " + f.Name
	if f.Kind == skipindex.Duration {
		stages = "| unwrap duration(" + f.Name + ")"
	}

	switch f.Source {
	case "":
		return stages
	case sourceRequest, sourceText:
		extract := syntax.Extract{Label: f.Name, Name: f.Name, Request: f.Source == sourceRequest}
		return extract.String() + " " + stages
	}
	return "| " + f.Source + " " + stages
}

// lookUp completes a request with the log query for some services, and runs it.
func (r *reader) lookUp(ctx context.Context, names []string, req engine.Request) (engine.Value, error) {
	span, selector := r.lookupRange(0), r.selector(names)
	req = req.With(engine.Query{Text: selector.String(), Expr: selector, Start: span.Start, End: span.End})

	res, err := r.querier.Query(ctx, req)
	querier.Warn(ctx, res.Warnings...)
	return res.Value, err
}

// pairsOf returns the fields of a service's newest lines that are plain text, and the durations in phrases.
func (r *reader) pairsOf(ctx context.Context, name string) ([]engine.CatalogueField, error) {
	const newest = 100
	req := engine.LogRequest{Direction: model.Backward, Limit: newest, Categorize: true}
	value, err := r.lookUp(ctx, []string{name}, req)
	streams, _ := value.(engine.Streams)

	var lineReader logline.Reader
	fields := map[string]engine.CatalogueField{}
	seen := map[model.Pair]bool{}
	add := func(found *logline.Field) bool {
		pair := model.Pair{Name: string(found.Name), Value: string(found.Value)}
		if f := fields[pair.Name]; !seen[pair] && !strings.HasPrefix(pair.Name, "__") {
			seen[pair] = true
			fields[pair.Name] = engine.CatalogueField{
				Name:   pair.Name,
				Source: sourceText,
				Kind:   f.Kind.With(pipeline.KindOf(pair.Value)),
				Values: f.Values + 1,
			}
		}
		return true
	}
	for _, stream := range streams {
		for i := range stream.Entries {
			line := []byte(stream.Entries[i].Line)
			var phrase logline.Latency
			lineReader.Fields(line, func(f *logline.Field) bool {
				phrase.Add(f.Name, f.Value, f.Aside)
				return true
			})
			// A duration in a phrase has no field. The name duration finds it, in place of a pair with that name.
			name, inPhrase := logline.Duration.String(), phrase.Complete(line, &logline.Request{})
			if inPhrase {
				add(&logline.Field{Name: []byte(name), Value: phrase.AppendValue(nil, false)})
			}
			if logline.FormatOf(line) == logline.Text {
				lineReader.Fields(line, func(f *logline.Field) bool {
					return inPhrase && string(f.Name) == name || add(f)
				})
			}
		}
	}
	return slices.Collect(maps.Values(fields)), err
}

// latencyField chooses among the numbers that are named like a latency, or else among the values such as "12ms". It
// takes the best name: duration_ms before db_duration_ms. A field with few values is rare or a setting, such as
// spec_lease_duration_seconds, so it counts only with one further word at most, and without a more varied rival.
func latencyField(fields []engine.CatalogueField) (engine.CatalogueField, bool) {
	const fewValues, rarer = 6, 10
	var named, durations []engine.CatalogueField
	for _, f := range fields {
		varies := f.Values > fewValues
		switch name := []byte(f.Name); {
		case !f.Kind.IsNumber() || f.Kind == skipindex.ByteSize || logline.IsSettingName(name):
		case f.Name == logline.ServedDuration:
			return f, true
		case logline.IsLatencyName(name) && (varies || rankOf(f) < 2*logline.NamesPart):
			named = append(named, f)
		case f.Kind == skipindex.Duration && varies:
			durations = append(durations, f)
		}
	}

	if named == nil {
		named = durations
	}
	if named == nil {
		return engine.CatalogueField{}, false
	}
	most := slices.MaxFunc(named, func(a, b engine.CatalogueField) int { return a.Values - b.Values }).Values
	named = slices.DeleteFunc(named, func(f engine.CatalogueField) bool { return f.Values*rarer < most })
	return slices.MinFunc(named, func(a, b engine.CatalogueField) int {
		// A rare field with a unit must not replace a frequent one without, so the unit only breaks a tie.
		return cmp.Or(rankOf(a)-rankOf(b), b.Values-a.Values, tieOf(a)-tieOf(b), strings.Compare(a.Name, b.Name))
	}), true
}

func rankOf(f engine.CatalogueField) int { return logline.LatencyRank([]byte(f.Name), false) }

// tieOf orders fields of equal rank as a search does: the field duration, then those with a unit.
func tieOf(f engine.CatalogueField) int {
	switch {
	case f.Name == logline.Duration.String():
		return 0
	case f.Kind == skipindex.Duration || logline.UnitOfName([]byte(f.Name)) != 0:
		return 1
	}
	return 2
}
