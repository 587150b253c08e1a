package services

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// The latency of a service is that of one field, so that an occasional elapsed=40m does not count among its tasks. The
// field has the unit that searches give it. To convert each value would take the lines, where a column of the skip
// index serves a plain unwrap. So values are converted only if a statement or the newest lines call for it.

// gauge says how the latency of a service is read. The zero value reads none.
type gauge struct {
	name   string
	stages string
	// unit is 0 if only the name can tell it.
	unit      time.Duration
	isAssumed bool
	// final is set if no other field may take the place of this one.
	final bool
}

// inSeconds returns the gauge for the durations that searches find in the entries with a field.
// convert is the conversion by which that field is looked up.
func inSeconds(field, convert string) gauge {
	own := &syntax.Extract{Label: "__field__", Name: field, Convert: convert}
	number := &syntax.Extract{
		Label:   "__value_seconds",
		Name:    logline.Duration.String(),
		Convert: syntax.ToNumber,
		In:      time.Second,
	}
	stages := fmt.Sprintf(`%s | %s!="" %s | unwrap %s`, own, own.Label, number, number.Label)
	return gauge{name: field, stages: stages, unit: time.Second}
}

// gaugeOf returns the gauge for the best of a service's fields.
func (r *reader) gaugeOf(ctx context.Context, service string, fields []engine.CatalogueField) (gauge, error) {
	f, ok := latencyField(fields)
	if !ok {
		return gauge{}, nil
	}
	g := gauge{name: f.Name, stages: unwrapping(f)}
	switch {
	case f.Kind == skipindex.Duration:
		g.unit = time.Second
		return g, nil
	case logline.NameSettlesUnit([]byte(f.Name), f.Kind == skipindex.Float):
		return g, nil
	}

	durations, err := r.newestDurations(ctx, service, f.Name)
	var tally logline.UnitTally
	known, assumed := map[time.Duration]int{}, 0
	for _, d := range durations {
		if !d.HasLength() || d.Name != f.Name || d.Number == 0 {
			continue
		}
		tally.Add(&d.Latency)
		if d.HasUnit() {
			g.unit = d.Unit
			known[d.Unit]++
		} else {
			assumed++
		}
	}
	switch {
	case len(known) > 1:
		g = inSeconds(f.Name, "")
	case known[g.unit] >= assumed: // The shortest nanoseconds of slog, for one, do not show their unit.
	case tally.InDoubt():
		g.unit = 0
	default:
		g.unit, g.isAssumed = time.Millisecond, true
	}
	return g, err
}

// statedGauge is gaugeOf for a service that has a label or metadata about its durations.
func (r *reader) statedGauge(
	ctx context.Context, service string, fields []engine.CatalogueField, statesField bool,
) (gauge, error) {
	durations, err := r.newestDurations(ctx, service, logline.Duration.String())
	if err != nil || (len(durations) == 0 && statesField) {
		return gauge{final: true}, err
	}
	counts := map[string]int{}
	for _, d := range durations {
		if d.Source == logline.Stated || d.Origin == logline.OwnField {
			counts[d.Name]++
		}
	}
	if len(counts) == 0 {
		return r.gaugeOf(ctx, service, fields)
	}
	name := slices.MaxFunc(slices.Sorted(maps.Keys(counts)), func(a, b string) int { return counts[a] - counts[b] })
	isAtEnd := func(d meaning.Duration) bool { return d.Origin == logline.RequestEnd }
	if name == "" && slices.ContainsFunc(durations, isAtEnd) {
		return inSeconds(logline.Duration.String(), syntax.ToValue), nil // No field has such a duration.
	}
	return inSeconds(cmp.Or(name, logline.Duration.String()), ""), nil
}

// newestDurations returns the durations of a service's newest entries that have a field.
func (r *reader) newestDurations(ctx context.Context, service, field string) (out []meaning.Duration, _ error) {
	query := r.selector([]string{service})
	if hasField, problem := searchexpr.Parse(searchexpr.Phrase(field)+":*", 0); problem == nil {
		query.Stages = append(query.Stages, &syntax.Search{Search: hasField})
	}
	streams, err := r.newest(ctx, query)
	for _, s := range streams {
		for i := range s.Entries {
			out = append(out, meaning.DurationOf(s.Labels, s.Entries[i].Metadata, s.Entries[i].Line))
		}
	}
	return out, err
}

// statingServices returns the services that have a label or metadata about their durations, and for each whether it
// states the field.
func (r *reader) statingServices(ctx context.Context, catalogue engine.Catalogue) (map[string]bool, error) {
	stating := map[string]bool{}
	for _, f := range catalogue.Fields {
		if f.Source == "" && logline.NamesStatement(f.Name) {
			stating[f.Group] = stating[f.Group] || f.Name == logline.DurationFieldLabel
		}
	}
	for _, label := range []string{logline.DurationUnitLabel, logline.DurationFieldLabel} {
		names, err := r.querier.LabelValues(ctx, r.label, querier.LabelRequest{
			Matchers: append(r.matchers(".+"), labels.MustNewMatcher(labels.MatchNotEqual, label, "")),
			Interval: r.lookupRange(0),
		})
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			stating[name] = stating[name] || label == logline.DurationFieldLabel
		}
	}
	return stating, nil
}
