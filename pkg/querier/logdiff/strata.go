package logdiff

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

const (
	// maxSmall limits the lines of all small services together, which are read completely.
	maxSmall = maxLines / 4
	// maxSmallServices limits their number.
	maxSmallServices = 200
)

// divide selects the lines to read, and returns the number of all lines. Beyond maxLines it selects a sample. It
// selects all warnings and errors as long as they are few, because a single one may be the cause of all that follows,
// and all lines of small services, which a sample would miss.
func divide(ctx context.Context, q Querier, req Request, other int) ([]stratum, int64, error) {
	list, all, err := countBoth(ctx, q, req, req.Query, other)
	if err != nil || all <= maxLines {
		return []stratum{{req.Query, list, 1}}, all, err
	}
	var strata []stratum
	var whole int64
	rest, query := stratum{parts: list}, req.Query
	// take moves lines from the rest to a stratum of their own, unless they are too many.
	take := func(query string, most int64) (bool, error) {
		list, n, err := countBoth(ctx, q, req, query, other)
		if err != nil || n > most {
			return false, err
		}
		strata, whole = append(strata, stratum{query, list, 1}), whole+n
		for i := range list {
			rest.parts[i].lines = max(0, rest.parts[i].lines-list[i].lines)
		}
		return true, nil
	}
	taken, err := take(fmt.Sprintf("%s | %s=~%q", req.Query, levelLabel, wrongLevels), maxLines/2)
	if err != nil {
		return nil, 0, err
	}
	filter := ""
	if taken {
		filter = fmt.Sprintf(" | %s!~%q", levelLabel, wrongLevels)
	}
	if small := smallServices(ctx, q, req); small != "" {
		if taken, err = take(req.narrowed(labels.MatchRegexp, small)+filter, 2*maxSmall-whole/2); err != nil {
			return nil, 0, err
		}
		if taken {
			query = req.narrowed(labels.MatchNotRegexp, small)
		}
	}
	rest.query, rest.weight = query+filter, max(1, weight(all-whole, maxLines-whole))
	return append(strata, rest), all, nil
}

func weight(lines, most int64) int64 { return (lines + most - 1) / most }

// narrowed returns the query with a further matcher of the service's name.
func (r *Request) narrowed(match labels.MatchType, names string) string {
	matchers := append(slices.Clone(r.Expr.Matchers), labels.MustNewMatcher(match, serviceNames[0], names))
	return (&syntax.LogQuery{Matchers: matchers, Stages: r.Expr.Stages}).String()
}

// smallServices returns a regular expression for the names of the services with the fewest lines, or "". A query that
// fails, as it does if there are too many services, only makes the sample less precise.
func smallServices(ctx context.Context, q Querier, req Request) string {
	lines := map[string]int64{}
	for _, span := range []TimeRange{req.Other, req.Now} {
		text := fmt.Sprintf("sum by (%s) (count_over_time(%s [%dms]))", serviceNames[0], req.Query,
			span.length()/int64(time.Millisecond))
		expr, err := syntax.Parse(text)
		if err != nil {
			return ""
		}
		res, err := q.Query(ctx, engine.Params{Text: text, Expr: expr, Start: span.End, End: span.End, Instant: true})
		if err != nil {
			return ""
		}
		vector, _ := res.Value.(engine.Vector)
		for _, s := range vector {
			lines[s.Labels.Get(serviceNames[0])] += int64(s.Points[0].V)
		}
	}
	delete(lines, "")
	names := slices.SortedFunc(maps.Keys(lines), func(a, b string) int {
		return cmp.Or(cmp.Compare(lines[a], lines[b]), cmp.Compare(a, b))
	})
	var small []string
	var total int64
	for _, name := range names[:min(len(names), maxSmallServices)] {
		if total += lines[name]; total > maxSmall {
			break
		}
		small = append(small, regexp.QuoteMeta(name))
	}
	return strings.Join(small, "|")
}
