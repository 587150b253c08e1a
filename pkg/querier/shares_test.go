package querier_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/difftest"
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

// inMemory makes the estimates of a world take all lines for unflushed ones.
func inMemory(d *querier.Deps) { d.Peers.Recent, d.Peers.Stored = d.Peers.Stored, nil }

// asReader makes the querier of a world the only reader, and the other members its ingesters.
func asReader(d *querier.Deps) {
	d.Peers.Ingesters, d.Peers.List = d.Peers.List, func() []string { return nil }
}

// inTopology chooses one of the ways in which a world with other members may be set up.
func inTopology(d *querier.Deps, n uint64) {
	if d.Peers.List != nil && n%3 > 0 {
		inMemory(d)
	}
	if d.Peers.List != nil && n%3 > 1 {
		asReader(d)
	}
}

// alwaysInShares makes a world evaluate all time ranges in shares, without estimates and caches.
func alwaysInShares(d *querier.Deps) {
	src := d.Peers.Stored
	d.Caches, d.Peers.Stored = querier.Caches{}, nil
	d.Peers.Shares = func(ctx context.Context, all []logql.Selection, runners []string, _ bool) sharesByMember {
		return divideByHash(ctx, src, all, runners)
	}
}

// TestSharesOfAReader checks when the ingesters of a reader get shares. Each chunk in the bucket counts as a megabyte.
func TestSharesOfAReader(t *testing.T) {
	type setup func(l *limits.Limits, d *querier.Deps, src logql.Queryable)
	for name, test := range map[string]struct {
		setup setup
		calls int
	}{
		"unflushed lines": {func(*limits.Limits, *querier.Deps, logql.Queryable) {}, 2},
		"mostly flushed":  {func(_ *limits.Limits, d *querier.Deps, src logql.Queryable) { d.Peers.Stored = src }, 0},
		"a confined tenant": {func(l *limits.Limits, _ *querier.Deps, _ logql.Queryable) {
			l.MaxQueriersPerTenant = 5
		}, 0},
	} {
		w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			src := d.Peers.Stored
			alwaysInShares(d)
			asReader(d)
			test.setup(l, d, src)
		})
		end := w.now.UnixNano()
		w.spreadData(rand.New(rand.NewPCG(1, 1)), "t", end-int64(time.Minute), end, 500)
		expr, err := syntax.Parse(`sum by (app) (count_over_time({app=~".+"} |= "7" [5m]))`)
		require.NoError(t, err)
		w.compare(t, "t", difftest.Params{Expr: expr, Instant: true, Start: end, End: end})
		require.Equal(t, test.calls, w.crew.total(), name)
	}
}

// TestShareExceedsTheMemoryOfAnIngester checks that the reader then evaluates the share.
func TestShareExceedsTheMemoryOfAnIngester(t *testing.T) {
	var small *crew
	w := newWorld(t, 2, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
		small = newCrewThat(t, 2, d.Peers.Stored, func(theirs *querier.Deps) {
			theirs.Memory, theirs.Generation = membudget.New(1<<20, 100), d.Generation
		})
		d.Peers = small.peers(d.Peers.Stored)
		alwaysInShares(d)
		asReader(d)
	})
	end := w.now.UnixNano()
	w.spreadData(rand.New(rand.NewPCG(1, 1)), "t", end-int64(time.Minute), end, 500)
	expr, err := syntax.Parse(`count_over_time({app=~".+"} [5m])`)
	require.NoError(t, err)
	w.compare(t, "t", difftest.Params{Expr: expr, Instant: true, Start: end, End: end})
	require.Equal(t, 2, small.total())
}

// TestSharesRunOnTheirMembers checks that each member gets its share, and that the share of a failing member is
// evaluated all the same.
func TestSharesRunOnTheirMembers(t *testing.T) {
	w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.SplitQueriesByInterval, l.SplitInstantMetricQueriesByInterval = 0, 0
		alwaysInShares(d)
	})
	end := w.now.UnixNano()
	begin := end - int64(time.Minute)
	w.spreadData(rand.New(rand.NewPCG(1, 1)), "t", begin, end, 500)
	const average = `avg_over_time({app=~".+"} | label_format n="7" | unwrap n [5m]) by ()`
	const quantile = `quantile_over_time(0.9, {app=~".+"} | logfmt | unwrap n [5m]) by (app)`
	for _, failure := range []error{nil, errors.New("the member has gone")} {
		w.crew.fails = func(string) error { return failure }
		for _, p := range []difftest.Params{
			{Text: `sum by (app) (count_over_time({app=~".+"}[5m]))`, Instant: true, Start: end, End: end},
			{Text: quantile, Instant: true, Start: end, End: end},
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
