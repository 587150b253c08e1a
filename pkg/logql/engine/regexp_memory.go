package engine

import (
	"context"
	"errors"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
	"logstore/pkg/logql/syntax"
)

// Parse sets Expr to the query in Text. The parser finds the cost of the regular expressions anyway, which spares the
// runs of an ordinary query, one for each split and shard, parsing them again.
func (q *Query) Parse() (err error) {
	var budget syntax.Budget
	q.Expr, err = budget.Parse(q.Text)
	q.SmallRegexps = err == nil && budget.Cost().Bytes(1) == 0
	return err
}

// runWithRegexps is run, with the memory of the query's regular expressions counted.
func (q *query) runWithRegexps(ctx context.Context, req Request) (Value, error) {
	if err := q.holdRegexps(); err != nil {
		return nil, err
	}
	ctx, end := cpupool.CountRegexps(ctx)
	value, err := q.run(ctx, req)
	switch refusal := end(); {
	case errors.Is(refusal, membudget.ErrTooLarge):
		return nil, regexpsTooLarge()
	case refusal != nil:
		return nil, refusal
	}
	return value, err
}

// holdRegexps takes the memory of the query's regular expressions before they are compiled. Each worker needs its own
// memory for a match, so large expressions get fewer workers.
func (q *query) holdRegexps() error {
	if q.common.SmallRegexps {
		return nil
	}
	cost := syntax.RegexpCost(q.common.Expr)
	for q.workers > 1 && cost.Bytes(q.workers) > q.lim.Memory.Limit()/2 {
		q.workers--
	}
	err := q.acct.hold(cost.Bytes(q.workers))
	if errors.Is(err, ErrMaxMemory) {
		return regexpsTooLarge()
	}
	return err
}

func regexpsTooLarge() error {
	return queryErrorf(ErrMaxMemory, "%s: %s", ErrMaxMemory, syntax.HintLargeRegexps)
}
