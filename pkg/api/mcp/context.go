package mcp

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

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

// withContext returns the row of a match with n lines of its stream before and after it, oldest first.
func (c *call) withContext(ctx context.Context, p *printer, match entry, n int) (string, error) {
	stream, err := c.streamOf(ctx, match)
	if err != nil {
		return "", err
	}
	at := match.Timestamp
	before, err := c.entries(ctx, stream, model.Interval{Start: at - contextReach, End: at}, model.Backward, n)
	if err != nil {
		return "", err
	}
	ties, err := c.entries(ctx, stream, model.Interval{Start: at, End: at + 1}, model.Forward, maxTies)
	if err != nil {
		return "", err
	}
	after, err := c.entries(ctx, stream, model.Interval{Start: at + 1, End: at + contextReach}, model.Forward, n)
	if err != nil {
		return "", err
	}
	// A match that the query has rewritten is not among the ties. They all follow it then.
	own := slices.IndexFunc(ties, func(e entry) bool { return e.Line == match.Line })
	slices.Reverse(before)
	before, after = append(before, ties[:max(0, own)]...), slices.Concat(ties[own+1:], after)

	// Only the match has the labels of the stream.
	neighbours := *p
	neighbours.common = match.labels
	var lines []string
	for _, e := range before[max(0, len(before)-n):] {
		lines = append(lines, "  "+neighbours.line(e))
	}
	lines = append(lines, "> "+p.line(match))
	for _, e := range after[:min(len(after), n)] {
		lines = append(lines, "  "+neighbours.line(e))
	}
	return "--\n" + strings.Join(lines, "\n"), nil
}

// streamOf returns the query for the stream of an entry, with all of its shards, but without streams of further labels.
func (c *call) streamOf(ctx context.Context, e entry) (*syntax.LogQuery, error) {
	stream := &syntax.LogQuery{}
	require := func(name string) {
		if !strings.HasSuffix(name, "_shard__") {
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
