package search

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
)

// TestLongListsAgainstPlain draws IDs of each length at each offset, also escaped and in metadata.
func TestLongListsAgainstPlain(t *testing.T) {
	for seed := range difftest.Seeds(t, "LOGSTORE_SEED", 8) {
		random := rand.New(rand.NewPCG(seed, 1))
		s := newStore(t, storages[[]string{"memory", "chunks", "columns"}[seed%3]])
		var want []int
		shortest := 8 + random.IntN(20)
		for range 240 {
			id := fmt.Sprintf("7%016x%016x", random.Uint64(), random.Uint64())[:shortest+random.IntN(3)]
			if random.IntN(2) == 0 {
				s.add(serviceStream("api"), "id="+id)
				want = append(want, int(s.entries))
			}
			switch padding := strings.Repeat("x", random.IntN(20)); random.IntN(4) {
			case 0:
				s.add(serviceStream("proxy"), padding, "id", id)
			case 1:
				s.add(serviceStream("proxy"), fmt.Sprintf(`{"a":%q,"id":"\u0037%s"}`, padding, id[1:]))
			default:
				s.add(serviceStream("proxy"), padding+" id="+id)
			}
		}

		for _, name := range []string{"id", "*"} {
			parsed, err := Parse("service:proxy " + name + ":in(service:api | fields id) | stats count()")
			require.NoError(t, err)
			parsed, err = parsed.Resolve(s.ctx, s.querier, s.interval, &Advice{})
			require.NoError(t, err)
			require.Equal(t, want, s.find(parsed.LogQL()), "a list finds other lines with seed %d", seed)

			d, err := parsed.Describe(s.ctx, s.querier, s.interval, &Advice{})
			require.NoError(t, err)
			require.NotContains(t, d.Resolved, "in(")
			require.EqualValues(t, len(want), s.table(d.Resolved).Rows[0].Figures[0])
		}
	}
}

// TestErrorsOfRequestsAreParsedOnce asks for a field without a stored column, as the search within in(…) often does.
func TestErrorsOfRequestsAreParsedOnce(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 80 {
		line := fmt.Sprintf(`{"method":"GET","path":"/a/%d","status":%d}`, i, 200+i%4*100)
		s.add(serviceStream("api"), line, detectedLevel, "info")
	}
	query := s.table("level>=error | top route").Columns[1].LogQL
	again := s.instant(query)
	require.EqualValues(t, 20, again.Value.(engine.Vector)[0].Points[0].V)
	require.Zero(t, again.Stats.BlocksDecompressed)
}
