package querier

import (
	"fmt"
	"time"

	"github.com/prometheus/common/model"

	"logstore/internal/blocks"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	logmodel "logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// MaxPoints is how many steps a range query may have, so that each series has enough points for any screen and no more.
const MaxPoints = 11000

// strictest returns the limits of one tenant, or those of several tenants, combined as the tag of each limit says.
func (q *Querier) strictest(ids []string) *limits.Limits {
	if len(ids) > 1 {
		ids = tenant.Real(ids)
	}
	lim := q.deps.Limits.For(ids[0])
	if len(ids) == 1 {
		return lim
	}
	m := *lim
	for _, id := range ids[1:] {
		m.Combine(q.deps.Limits.For(id))
	}
	return &m
}

// smaller returns the stricter of two limits, where zero means none.
func smaller[T ~int | ~int64 | ~float64](a, b T) T {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// LimitError returns an error that names a limit. It wraps ErrLimit, without its text.
func LimitError(format string, args ...any) error {
	return &exceeded{text: fmt.Sprintf(format, args...)}
}

type exceeded struct{ text string }

func (e *exceeded) Error() string { return e.text }
func (e *exceeded) Unwrap() error { return ErrLimit }

// checkEntries holds the limit of a log query against max_entries_limit_per_query.
func checkEntries(wanted int, lim *limits.Limits) error {
	if lim.MaxEntriesLimitPerQuery > 0 && wanted > lim.MaxEntriesLimitPerQuery {
		return LimitError("max entries limit per query exceeded, limit > max_entries_limit_per_query (%d > %d)", wanted, lim.MaxEntriesLimitPerQuery)
	}
	return nil
}

// checkQuery holds the steps, the ranges and the length of a query against the limits.
func checkQuery(req engine.Request, lim *limits.Limits, now time.Time) error {
	query := req.Common()
	span := logmodel.Interval{Start: query.Start, End: query.End}
	if step, instant := timingOf(req); !instant {
		if err := checkPoints(span, int64(step)); err != nil {
			return err
		}
	}
	if err := checkRanges(query.Expr, lim.MaxQueryRange); err != nil {
		return err
	}
	return checkLength(span, 0, lim, now)
}

// checkPoints refuses an interval that has more than MaxPoints steps, or is longer than a number holds.
func checkPoints(span logmodel.Interval, step int64) error {
	length := span.End - span.Start
	if length < 0 && span.End > span.Start || step > 0 && length/step > MaxPoints {
		return LimitError("exceeded maximum resolution of 11,000 points per time series. Try decreasing the query resolution (?step=XX)")
	}
	return nil
}

// checkLength refuses an interval that is longer than max_query_length. What max_query_lookback hides does not count,
// and neither does slack, by which the end may have been rounded up.
func checkLength(span logmodel.Interval, slack time.Duration, lim *limits.Limits, now time.Time) error {
	if span.End-span.Start < 0 && span.End > span.Start {
		return LimitError("the query time range is too long: more than 292 years")
	}
	length := time.Duration(span.End - max(span.Start, min(span.End, oldestVisible(lim, now))))
	if limit := lim.MaxQueryLength; limit > 0 && length-slack > limit {
		return LimitError("the query time range exceeds the limit (query length: %s, limit: %s)", length, blocks.FormatDuration(limit))
	}
	return nil
}

// checkRanges holds every range of the expression against max_query_range.
func checkRanges(e syntax.Expr, limit time.Duration) error {
	if limit <= 0 {
		return nil
	}
	var err error
	syntax.Walk(e, func(e syntax.Expr) {
		if agg, ok := e.(*syntax.RangeAggregation); ok && agg.Range > limit && err == nil {
			err = LimitError("[interval] value exceeds limit: [%s] > [%s]", model.Duration(agg.Range), model.Duration(limit))
		}
	})
	return err
}
