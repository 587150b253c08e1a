package querier

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
)

const (
	// newestWithMetadata is the number of lines that the search for the values of metadata begins with.
	newestWithMetadata = 1000
	// maxMetadataValues bounds the values of one name. Longer lists are of IDs, which no menu can offer.
	maxMetadataValues = 10_000
	// minRangeGrowth is the least factor by which each count extends the time range that has been searched.
	minRangeGrowth = 4

	partialValues = "the list of values is partial: %s; select fewer streams or a shorter time range"
)

var errManyValues = fmt.Errorf("this structured metadata field has more than %d values", maxMetadataValues)

// metadataValues returns the values of the structured metadata of a name in the selected streams without that label,
// sorted. It finds these by queries, so label policies, delete requests, the limits of cost and the caches of results
// apply. If a limit ends the search, the values so far come with a warning.
func (q *Querier) metadataValues(ctx context.Context, ids []string, name string, r LabelRequest) ([]string, error) {
	var values []string
	search := func(ctx context.Context, _ *runningQuery) error {
		s := newMetadataSearch(q, name, r.Matchers, membudget.Of(ctx))
		err := s.run(ctx, r.Interval)
		switch limit := exceededCostLimit(err); {
		case errors.Is(err, errManyValues):
			Warn(ctx, warn.Remark, partialValues, err)
		case limit != "":
			Warn(ctx, warn.Remark, partialValues, "the search in structured metadata has reached "+limit)
		case err != nil:
			return err
		}
		values = slices.Sorted(maps.Keys(s.values))
		return nil
	}
	err := q.attend(WithInternalQueries(ctx, ""), ids, runningOf("labels", r.Matchers, r.Interval), search)
	return values, err
}

// linesWithMetadata returns a query for the lines that have a name as structured metadata, and not as a stream label.
// The name must pass canFilterBy.
func linesWithMetadata(matchers []*labels.Matcher, name string) *syntax.LogQuery {
	if len(matchers) == 0 {
		matchers = []*labels.Matcher{syntax.AllStreams()}
	}
	hasValue := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchNotEqual, name, "")}
	return &syntax.LogQuery{
		Matchers: append(slices.Clip(matchers), labels.MustNewMatcher(labels.MatchEqual, name, "")),
		Stages:   []syntax.Stage{&syntax.LabelFilterStage{Filter: hasValue}},
	}
}

// canFilterBy reports whether LogQL can name a label in a filter. It cannot name "a-b", or a stage such as "json".
func canFilterBy(name string) bool {
	query, err := syntax.ParseLog(`{a="b"} | ` + name + `!=""`)
	if err != nil || len(query.Stages) != 1 {
		return false
	}
	stage, ok := query.Stages[0].(*syntax.LabelFilterStage)
	if !ok {
		return false
	}
	filter, ok := stage.Filter.(*syntax.StringFilter)
	return ok && filter.Matcher.Name == name
}

// metadataSearch collects the values of one name of structured metadata, the newer ones first.
type metadataSearch struct {
	q    *Querier
	name string
	// query selects the lines that have the name.
	query  *syntax.LogQuery
	memory *membudget.Account
	values map[string]struct{}
}

func newMetadataSearch(q *Querier, name string, matchers []*labels.Matcher, memory *membudget.Account) *metadataSearch {
	return &metadataSearch{
		q:      q,
		name:   name,
		query:  linesWithMetadata(matchers, name),
		memory: memory,
		values: map[string]struct{}{},
	}
}

// run reads the newest lines with the name, and then counts the earlier lines by it, which columns can answer.
//
// One count of the whole range would make a series of each trace ID in it. So each count goes only as far back as
// maxMetadataValues would last, if new values kept coming at their rate so far. Few values need one or two counts.
func (s *metadataSearch) run(ctx context.Context, within model.Interval) error {
	newest, oldest, err := s.addNewest(ctx, within)
	for rest := (model.Interval{Start: within.Start, End: oldest}); err == nil && !rest.Empty(); {
		growth := int64(max(minRangeGrowth, maxMetadataValues/max(1, len(s.values))))
		part := rest
		if searched := max(int64(time.Second), newest-rest.End); searched < (rest.End-rest.Start)/growth {
			part.Start = rest.End - searched*growth
		}
		err = s.addCounted(ctx, part)
		rest.End = part.Start
	}
	return err
}

// addNewest adds the values of the newest lines. It returns the time of the newest line, and the time from which on all
// lines have been seen.
func (s *metadataSearch) addNewest(ctx context.Context, within model.Interval) (newest, seenFrom int64, err error) {
	res, err := s.q.Query(ctx, engine.LogRequest{
		Query:      engine.Query{Expr: s.query, Text: s.query.String(), Start: within.Start, End: within.End},
		Limit:      newestWithMetadata,
		Direction:  model.Backward,
		Categorize: true,
	})
	if err != nil {
		return 0, 0, err
	}
	PassOn(ctx, res.Warnings)

	streams, _ := res.Value.(engine.Streams)
	newest, oldest, lines := within.Start, within.End, 0
	for _, stream := range streams {
		for _, e := range stream.Entries {
			newest, oldest, lines = max(newest, e.Timestamp), min(oldest, e.Timestamp), lines+1
			if err := s.add(e.Metadata.Get(s.name)); err != nil {
				return 0, 0, err
			}
		}
	}
	if lines < newestWithMetadata {
		return newest, within.Start, nil
	}
	return newest, oldest + 1, nil // Further lines may have the time of the oldest.
}

// addCounted adds the values of all lines in a time range.
func (s *metadataSearch) addCounted(ctx context.Context, within model.Interval) error {
	vector, err := s.q.countLinesBy(ctx, s.query, within, s.name)
	for _, series := range vector {
		if err := s.add(series.Labels.Get(s.name)); err != nil {
			return err
		}
	}
	return err
}

// countLinesBy counts the lines of a query in a time range by some names.
func (q *Querier) countLinesBy(
	ctx context.Context, query *syntax.LogQuery, within model.Interval, names ...string,
) (engine.Vector, error) {
	res, err := q.Query(ctx, engine.CountRequest(query, within, names...))
	if err != nil {
		return nil, err
	}
	PassOn(ctx, res.Warnings)
	vector, _ := res.Value.(engine.Vector)
	return vector, nil
}

// valueBytes is about what a value takes besides its text.
const valueBytes = 48

func (s *metadataSearch) add(value string) error {
	if _, known := s.values[value]; known || value == "" {
		return nil
	}
	if len(s.values) == maxMetadataValues {
		return errManyValues
	}
	s.values[strings.Clone(value)] = struct{}{}
	return s.memory.Take(int64(len(value)) + valueBytes)
}
