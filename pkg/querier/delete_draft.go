package querier

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/deletes"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// maxDraftExamples is the number of lines that the preview of a delete request shows.
const maxDraftExamples = 10

// DraftedLines describes the lines that a delete request would select.
type DraftedLines struct {
	Lines int64
	// Spared counts the lines that the client's query finds only because a stage fails on them.
	Spared int64
	// Examples are the newest selected lines, oldest first.
	Examples []DraftedLine
	Warnings []string
}

// DraftedLine is a line as a query returns it.
type DraftedLine struct {
	Timestamp int64
	Stream    labels.Labels
	Line      string
}

// PreviewDelete finds the lines of a request that is not stored. asked is the query as the client wrote it.
//
// A delete request is bound neither by max_query_length nor by max_query_lookback, so these limits do not bind the
// count. The examples obey the lookback. Lines that other requests hide already are neither counted nor shown.
func (q *Querier) PreviewDelete(ctx context.Context, draft deletes.Request, asked string) (DraftedLines, error) {
	ids := []string{draft.Tenant}
	ctx, _, leave := q.deps.Memory.Enter(ctx)
	defer leave()

	var out DraftedLines
	fetches := &logql.FetchStats{}
	find := func(ctx context.Context) error {
		ctx, release, err := q.admit(ctx, draft.Tenant, model.Interval{Start: draft.First, End: draft.Last}, false)
		if err != nil {
			return err
		}
		defer release()
		out, err = q.findDrafted(ctx, draft, asked)
		return err
	}
	err := within(ctx, q.strictest(ids), func(ctx context.Context) error {
		return explainWait(ctx, membudget.InTurn(ctx, q.countWait, func(ctx context.Context) error {
			fetches = &logql.FetchStats{}
			return find(logql.WithFetchStats(ctx, fetches))
		}))
	})
	out.Warnings = append(completeness.Of(fetches).Warnings, out.Warnings...)
	return out, cmp.Or(err, completeness.Refusal(ctx, out.Warnings...))
}

func (q *Querier) findDrafted(ctx context.Context, draft deletes.Request, asked string) (out DraftedLines, err error) {
	ids := []string{draft.Tenant}
	stored, err := syntax.ParseLog(draft.Query)
	if err != nil {
		return out, err
	}
	written, err := syntax.ParseLog(asked)
	if err != nil {
		return out, err
	}
	if err := q.checkBlocked(ctx, asked, written, ids); err != nil {
		return out, err
	}

	// The engine has no cache of columns here: lines that are about to be deleted are not worth caching.
	run := &engine.Engine{Pool: q.deps.Pool}
	lim := q.engineLimits(ctx, q.strictest(ids))
	if out.Lines, err = countLines(ctx, run, q.source, q.deps.DeleteLevels, stored, draft, lim); err != nil {
		return out, err
	}
	if asked != draft.Query {
		all, err := countLines(ctx, run, q.source, q.deps.DeleteLevels, written, draft, lim)
		if err != nil {
			return out, err
		}
		out.Spared = max(all-out.Lines, 0)
	}

	newest := func(query string, limit int) (engine.Streams, error) {
		req := engine.LogRequest{Direction: model.Backward, Limit: limit, Categorize: true}
		// The end belongs to a delete request, but not to a log query.
		req.Query = engine.Query{Text: query, Start: draft.First, End: draft.Last + 1}
		if err := req.Parse(); err != nil {
			return nil, err
		}
		req.Levels = q.deps.DeleteLevels.of(draft, req.Expr.(*syntax.LogQuery))
		res, err := run.Run(ctx, q.sourceOf(ids), req, lim)
		streams, _ := res.Value.(engine.Streams)
		return streams, err
	}
	var examples engine.Streams
	if out.Lines > 0 {
		examples, err = newest(draft.Query, maxDraftExamples)
	}
	if err != nil {
		return out, fmt.Errorf("cannot read example lines for the delete request preview: %w", err)
	}
	out.Examples = draftedExamples(examples)
	if len(out.Examples) < int(min(out.Lines, maxDraftExamples)) && q.strictest(ids).MaxQueryLookback > 0 {
		out.Warnings = []string{"lines before max_query_lookback are counted and would be deleted, but are not shown"}
	}
	for _, stage := range written.Stages {
		if filter, ok := stage.(*syntax.LineFilter); ok {
			out.Warnings = append(out.Warnings, metadataWarnings(written, filter, newest)...)
		}
	}
	return out, nil
}

// draftedExamples returns the lines of a log query's result, oldest first.
func draftedExamples(streams engine.Streams) (examples []DraftedLine) {
	for _, s := range streams {
		for _, e := range s.Entries {
			examples = append(examples, DraftedLine{Timestamp: e.Timestamp, Stream: s.Labels, Line: e.Line})
		}
	}
	slices.SortStableFunc(examples, func(a, b DraftedLine) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
	return examples
}
