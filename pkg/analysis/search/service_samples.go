package search

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Each service writes its fields in its own way, so a search may misread the lines of some services and look complete.
// One sample of all lines would show only the busiest services, so each service gets its own.

const (
	// maxServices bounds the services whose newest lines are read, and concurrentLookups those that are read at a time.
	maxServices       = 50
	concurrentLookups = 8
	linesPerService   = 50
)

// serviceSample has the newest lines of a service. Their labels are categorized.
type serviceSample struct {
	name    string
	streams engine.Streams
}

// entries yields each entry with the labels of its stream.
func (s *serviceSample) entries(yield func(labels.Labels, *engine.LogEntry) bool) {
	for _, stream := range s.streams {
		for i := range stream.Entries {
			if !yield(stream.Labels, &stream.Entries[i]) {
				return
			}
		}
	}
}

// sampleServices returns a sample of each service's lines that match some terms. Only the first maxServices have lines.
func (a *adviser) sampleServices(look lookups, terms []string) ([]serviceSample, error) {
	key := fmt.Sprint(look.interval, look.query(terms...))
	if samples, ok := a.samples[key]; ok {
		return samples, nil
	}
	services := look.labelValues(searchexpr.ServiceName)
	if len(services) > maxServices {
		services = look.busiestServices(terms)
	}

	samples := make([]serviceSample, len(services))
	var group errgroup.Group
	group.SetLimit(concurrentLookups)
	for i, service := range services[:min(len(services), maxServices)] {
		group.Go(func() error {
			own := look
			samples[i] = serviceSample{service, own.newestStored(own.linesOfServices(terms, service), linesPerService)}
			return own.err
		})
	}
	a.samples[key] = samples
	return samples, group.Wait()
}

// linesOfServices returns the query for the lines of some services that match some terms.
func (l *lookups) linesOfServices(terms []string, services ...string) *syntax.LogQuery {
	matcher := labels.MustNewMatcher(labels.MatchEqual, searchexpr.ServiceName, services[0])
	var quoted []string
	for _, service := range services {
		quoted = append(quoted, regexp.QuoteMeta(strings.ToValidUTF8(service, "\uFFFD")))
	}
	if len(services) > 1 {
		matcher = labels.MustNewMatcher(labels.MatchRegexp, searchexpr.ServiceName, strings.Join(quoted, "|"))
	}
	query := l.query(terms...)
	query.Matchers = append(slices.DeleteFunc(query.Matchers, syntax.IsAllStreams), matcher)
	return query
}

// storedLabel has the stored line of an entry whose line a stage replaces.
const storedLabel = "__stored__"

// newestStored returns the newest entries of a query with categorized labels. Searches read the stored entry, so the
// result keeps its line, for storedLine, and what it states about its duration.
func (l *lookups) newestStored(query *syntax.LogQuery, limit int) engine.Streams {
	stages := slices.Clone(query.Stages)
	needed := []syntax.LabelItem{{Name: storedLabel}, {Name: searchexpr.ServiceName}}
	if !syntax.DurationLabelsOf(stages).States() { // A stage's label must go as it does in the query.
		needed = append(needed, syntax.LabelItem{Name: logline.DurationUnitLabel},
			syntax.LabelItem{Name: logline.DurationFieldLabel})
	}
	for i, stage := range stages {
		if keep, ok := stage.(*syntax.Keep); ok {
			stages[i] = &syntax.Keep{Items: slices.Concat(keep.Items, needed)}
		}
	}
	if at := slices.IndexFunc(stages, syntax.WritesLine); at >= 0 {
		save := &syntax.LabelFormat{Ops: []syntax.LabelFormatOp{{Name: storedLabel, Value: "{{__line__}}"}}}
		stages = slices.Insert(stages, at, syntax.Stage(save))
	}
	req := engine.LogRequest{Direction: model.Backward, Limit: limit, Categorize: true}
	streams, _ := l.run(&syntax.LogQuery{Matchers: query.Matchers, Stages: stages}, req).(engine.Streams)
	return streams
}

// storedLine returns the stored line of an entry of newestStored.
func storedLine(entry *engine.LogEntry) string {
	return cmp.Or(entry.Parsed.Get(storedLabel), entry.Line)
}

// busiestServices returns the services that have lines with some terms, those with the most lines first.
func (l *lookups) busiestServices(terms []string) (services []string) {
	if l.err != nil || l.interval.End <= l.interval.Start {
		return nil
	}
	res, err := l.querier.Query(l.ctx, engine.CountRequest(l.query(terms...), l.interval, searchexpr.ServiceName))
	l.err = err
	vector, _ := res.Value.(engine.Vector)
	slices.SortStableFunc(vector, func(a, b engine.Series) int { return cmp.Compare(b.Points[0].V, a.Points[0].V) })
	for _, series := range vector {
		if name := series.Labels.Get(searchexpr.ServiceName); name != "" {
			services = append(services, name)
		}
	}
	return services
}
