package search

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/querier"
)

// TestTopAgainstPlain compares rankings with the head of the whole sorted table. Most counts are ties.
func TestTopAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "LOGSTORE_SEED", 6) {
		random := rand.New(rand.NewPCG(seed, 1))
		s := newStore(t, inBucket)
		for range 300 {
			s.add(serviceStream("api"), fmt.Sprintf("user=u%d n=%d", random.IntN(90), random.IntN(20)))
		}
		for _, text := range []string{
			"* | stats count() by user | sort count desc", "* | stats count() by n, user | sort n desc",
			"* | stats max(n) if (n<9) as m, count() by user | sort m", "* | histogram n | sort count",
		} {
			whole, limit := s.table(text), 1+random.IntN(15)
			top := s.table(fmt.Sprint(text, " | limit ", limit))
			require.Equal(t, fmt.Sprint(whole.Rows[:limit]), fmt.Sprint(top.Rows), "the top differs with seed %d", seed)
			require.Equal(t, whole.Groups, top.Groups)
		}
	}
}

// TestManyRowsAgainstPlain compares tables of many groups with those of a querier that never returns flat groups, and
// a ranking with the counts of the lines.
func TestManyRowsAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "LOGSTORE_SEED", 4) {
		random := rand.New(rand.NewPCG(seed, 2))
		stored := inBucket
		stored.BlockEntries, stored.ChunkEntries = 200, 600
		s, counts := newStore(t, stored), map[string]float64{}
		for range 1500 {
			user := choose(random.IntN(30) == 0, "", fmt.Sprint("u", random.IntN(2000)))
			took := choose(random.IntN(4) == 0, "", fmt.Sprint(random.IntN(9), choose(random.IntN(2) == 0, "s", "ms")))
			s.add(serviceStream("api"), fmt.Sprintf(`{"user":%q,"n":%d,"took":%q}`, user, random.IntN(5), took))
			counts[user]++
		}

		users := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
			return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
		})
		// A repeated query finds the columns that the first one has built.
		for _, lines := range slices.Repeat([]string{"*", "* | json", "* | regexp `user\":\"(?P<user>\\w*)`"}, 2) {
			ranking := s.table(lines + " | stats count() by user | sort count desc | limit 300")
			require.Equal(t, len(users), ranking.Groups, lines)
			require.Len(t, ranking.Rows, 300)
			for i, row := range ranking.Rows {
				want := Row{Group: users[i : i+1], Figures: []float64{counts[users[i]]}}
				require.Equal(t, want, row, "seed %d: %s", seed, lines)
			}
		}

		for _, text := range []string{
			"* | top 20 user",
			"* | stats count() if (n=0) as c, sum(took) as t, p50(n) by user, n | where c>0 | sort t desc, user",
			"* | stats max(took) if (n>2) as m, count_uniq(n), count() by user | sort m | limit 900 | sort count",
		} {
			want, wantNotes, err := s.piped(withoutGroups{s.querier}, text)
			require.NoError(t, err, text)
			got, notes, err := s.piped(s.querier, text)
			require.NoError(t, err, text)
			require.Equal(t, fmt.Sprint(want, wantNotes), fmt.Sprint(got, notes), "seed %d: %s", seed, text)
		}
	}
}

// withoutGroups is a querier that returns series in place of flat groups.
type withoutGroups struct{ *querier.Querier }

func (q withoutGroups) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	if metric, ok := req.(engine.MetricRequest); ok {
		metric.Groups = false
		req = metric
	}
	return q.Querier.Query(ctx, req)
}

// TestTableCountsItsMemory has groups that fit into the memory of a request, and rows of which only a few do.
func TestTableCountsItsMemory(t *testing.T) {
	const users = 3000
	s := newStore(t, inBucket)
	for i := range users {
		s.add(serviceStream("api"), fmt.Sprintf("user=u%d", i))
	}
	run := func(text string, bytesEach int64) error {
		limited := *s
		limited.ctx = membudget.With(s.ctx, membudget.New(1<<30, users*bytesEach).Open())
		_, _, err := limited.piped(unlimited{s.querier}, text)
		return err
	}
	require.NoError(t, run("* | top 10 user", 100))
	require.ErrorIs(t, run("* | top 10 user", 40), engine.ErrMaxMemory, "keys are counted")
	require.ErrorIs(t, run("* | stats count() by user", 100), engine.ErrMaxMemory, "rows are counted")
	require.NoError(t, run("* | stats count() by user", 200))
}

func TestTableCountsALongValueOnce(t *testing.T) {
	const users, valueBytes = 500, 1000
	s := newStore(t, inBucket)
	for i := range users {
		s.add(serviceStream("api"), fmt.Sprintf("user=u%0*d", valueBytes, i))
	}
	run := func(bytesEach int64) (Result, error) {
		limited := *s
		limited.ctx = membudget.With(s.ctx, membudget.New(1<<30, users*bytesEach).Open())
		table, _, err := limited.piped(unlimited{s.querier}, "* | stats count() by user")
		return table, err
	}
	table, err := run(valueBytes + 200)
	require.NoError(t, err)
	require.Len(t, table.Rows, users)
	_, err = run(valueBytes)
	require.ErrorIs(t, err, engine.ErrMaxMemory)
}

// unlimited is a querier whose queries do not count against the memory of the request.
type unlimited struct{ *querier.Querier }

func (q unlimited) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	return q.Querier.Query(membudget.With(ctx, nil), req)
}

// outOfMemory is a querier that refuses each query.
type outOfMemory struct{ *querier.Querier }

func (outOfMemory) Query(context.Context, engine.Request) (engine.Result, error) {
	return engine.Result{}, refusalOfPeer()
}

// refusalOfPeer returns the engine's error as it arrives from another member.
func refusalOfPeer() error {
	err := (&engine.Limits{Memory: membudget.New(1, 1).Open()}).Hold(1 << 20)
	return engine.NamedError(engine.ErrorName(err), err.Error())
}

func TestRefusalAdvisesASearch(t *testing.T) {
	s := newStore(t, inBucket)
	_, _, err := s.piped(outOfMemory{s.querier}, "* | top user")
	require.ErrorIs(t, err, engine.ErrMaxMemory)
	require.ErrorContains(t, err, "group by a field with fewer values")
	require.NotContains(t, err.Error(), "step")
}
