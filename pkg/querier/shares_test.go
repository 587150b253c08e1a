package querier_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

type sharesByMember = map[string]*logql.Share

// sharesOver returns a Peers.Shares that divides streams by their hashes. It leaves a third of the time ranges whole.
func sharesOver(src logql.Queryable) func(context.Context, []logql.Selection, []string, bool) sharesByMember {
	return func(ctx context.Context, selections []logql.Selection, runners []string, _ bool) sharesByMember {
		if len(selections) == 0 || selections[0].Interval.Start/int64(time.Second)%3 == 0 {
			return nil
		}
		return divideByHash(ctx, src, selections, runners)
	}
}

func divideByHash(
	ctx context.Context, src logql.Queryable, selections []logql.Selection, runners []string,
) map[string]*logql.Share {
	streams, _ := src.Select(ctx, selections[0]) // The other streams are in the rest.
	rest := &logql.Share{Rest: true}
	shares := map[string]*logql.Share{"": rest}
	for i := range streams {
		hash := logql.StreamHash(streams[i].Labels)
		member := runners[int(hash>>1)%len(runners)]
		if member == "" {
			continue
		}
		if shares[member] == nil {
			shares[member] = &logql.Share{}
		}
		shares[member].Hashes, rest.Hashes = append(shares[member].Hashes, hash), append(rest.Hashes, hash)
	}
	for _, share := range shares {
		slices.Sort(share.Hashes)
	}
	return shares
}

// TestSharesRunOnTheirMembers checks that each member gets its share, and that the share of a failing member is
// evaluated all the same.
func TestSharesRunOnTheirMembers(t *testing.T) {
	w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		src := d.Peers.Stored
		l.SplitQueriesByInterval, l.SplitInstantMetricQueriesByInterval = 0, 0
		d.Caches, d.Peers.Stored = querier.Caches{}, nil
		d.Peers.Shares = func(ctx context.Context, all []logql.Selection, runners []string, _ bool) sharesByMember {
			return divideByHash(ctx, src, all, runners)
		}
	})
	end := w.now.UnixNano()
	begin := end - int64(time.Minute)
	w.spreadData(rand.New(rand.NewPCG(1, 1)), "t", begin, end, 500)
	const average = `avg_over_time({app=~".+"} | label_format n="7" | unwrap n [5m]) by ()`
	for _, failure := range []error{nil, errors.New("the member has gone")} {
		w.crew.fails = func(string) error { return failure }
		for _, p := range []engine.Params{
			{Text: `sum by (app) (count_over_time({app=~".+"}[5m]))`, Instant: true, Start: end, End: end},
			{Text: average, Instant: true, Start: end, End: end},
			{Text: `{app=~".+"}`, Start: begin, End: end, Limit: 50},
		} {
			var err error
			p.Expr, err = syntax.Parse(p.Text)
			require.NoError(t, err)
			before := w.crew.total()
			w.compare(t, "t", p)
			require.Equal(t, 2, w.crew.total()-before, p.Text)
		}
	}
}
