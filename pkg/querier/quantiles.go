package querier

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"logstore/pkg/logql/engine"
)

// sendsSamples reports whether a subexpression is a quantile for which the members with shares send their samples. Over
// much of the bucket these would seldom fit into memory, and no member would have to copy those lines anyway.
func (r *request) sendsSamples(l engine.Subexpr) bool {
	return engine.IsQuantile(l.Expr) && r.spread != nil && !r.spread.mostlyStored
}

// execQuantile evaluates a quantile from the samples of the shares. If these exceed the memory of a member, one run
// reads all lines, since such a run can fall back on sketches.
func (r *request) execQuantile(
	ctx context.Context, l *engine.Subexpr, p engine.MetricRequest, cut division,
) (engine.Matrix, []string, error) {
	cut.shards = 1
	part := p
	part.Expr, part.Text, part.Samples, part.Checkpoint = l.Expr, "", true, nil
	parts, warnings := make([]engine.Matrix, len(cut.held)), make([][]string, len(cut.held))
	var taken atomic.Int64
	err := r.execParts(ctx, part, r.engine, cut, func(k int, res engine.Result) error {
		parts[k], warnings[k] = seriesOf(res.Value), res.Warnings
		// Joining copies the samples of one series at a time, which may be all of them.
		bytes := 2 * matrixBytes(parts[k])
		if err := r.engine.Hold(bytes); err != nil {
			return err
		}
		taken.Add(bytes)
		return nil
	})
	if errors.Is(err, engine.ErrMaxMemory) {
		clear(parts)
		r.engine.Memory.Give(taken.Load())
		cut.held = nil
		return r.execSubexpr(ctx, l, p, cut)
	}
	defer r.engine.Memory.Give(taken.Load())
	if err != nil {
		return nil, nil, err
	}
	joinedQuantiles.Taken(1)
	joined, err := engine.JoinSamples(r.q.deps.Pool.Enter(ctx), part, r.engine, parts)
	return joined, slices.Concat(warnings...), err
}
