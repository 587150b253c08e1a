package search

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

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

// outOfMemory is a querier that refuses each query.
type outOfMemory struct{ *querier.Querier }

func (outOfMemory) Query(context.Context, engine.Request) (engine.Result, error) {
	return engine.Result{}, fmt.Errorf("%w; %s", engine.ErrMaxMemory, engine.MemoryAdvice)
}

func TestRefusalAdvisesASearch(t *testing.T) {
	s := newStore(t, inBucket)
	_, _, err := s.piped(outOfMemory{s.querier}, "* | top user")
	require.ErrorIs(t, err, engine.ErrMaxMemory)
	require.ErrorContains(t, err, "group by a field with fewer values")
	require.NotContains(t, err.Error(), "step")
}
