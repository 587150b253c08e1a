package mcp

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/ingestrules"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

const (
	// contextReach is how far from a match the lines around it are looked for.
	contextReach = int64(time.Hour)
	// maxTies limits the lines of one timestamp among which a match is looked for.
	maxTies = 10_000
)

// withContext returns a match with n lines of its stream before and after it.
func (c *call) withContext(ctx context.Context, match entry, n int) (excerpt, error) {
	if n == 0 {
		return excerpt{match: match}, nil
	}
	stream, err := c.streamOf(ctx, match)
	if err != nil {
		return excerpt{}, err
	}
	at := match.Timestamp
	before, err := c.entries(ctx, stream, model.Interval{Start: at - contextReach, End: at}, model.Backward, n)
	if err != nil {
		return excerpt{}, err
	}
	ties, err := c.entries(ctx, stream, model.Interval{Start: at, End: at + 1}, model.Forward, maxTies)
	if err != nil {
		return excerpt{}, err
	}
	after, err := c.entries(ctx, stream, model.Interval{Start: at + 1, End: at + contextReach}, model.Forward, n)
	if err != nil {
		return excerpt{}, err
	}
	// A match that the query has rewritten is not among the ties. They all follow it then.
	own := slices.IndexFunc(ties, func(e entry) bool { return e.Line == match.Line })
	slices.Reverse(before)
	before, after = append(before, ties[:max(0, own)]...), slices.Concat(ties[own+1:], after)

	return excerpt{before: before[max(0, len(before)-n):], match: match, after: after[:min(len(after), n)]}, nil
}

// streamOf returns the query for the stream of an entry, with all of its shards and retentions, but without streams of
// further labels.
func (c *call) streamOf(ctx context.Context, e entry) (*syntax.LogQuery, error) {
	stream := &syntax.LogQuery{}
	// A selector needs a label.
	hasOnlyRetention := e.Origin.Stream.Len() == 1 && e.Origin.Stream.Has(ingestrules.RetentionLabel)
	require := func(name string) {
		isRetention := name == ingestrules.RetentionLabel && !hasOnlyRetention
		if !strings.HasSuffix(name, "_shard__") && !isRetention {
			m := labels.MustNewMatcher(labels.MatchEqual, name, e.Origin.Stream.Get(name))
			stream.Matchers = append(stream.Matchers, m)
		}
	}
	e.Origin.Stream.Range(func(l labels.Label) { require(l.Name) })
	around := model.Interval{Start: e.Timestamp - contextReach, End: e.Timestamp + contextReach}
	names, err := c.deps.Querier.LabelNames(ctx, querier.LabelRequest{Matchers: stream.Matchers, Interval: around})
	for _, name := range names {
		if !e.Origin.Stream.Has(name) {
			require(name)
		}
	}
	return stream, err
}
