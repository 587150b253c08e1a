package ingester

import (
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model/tenant"
)

// TestSearchOfLastMinutesScansEndOfHead checks that a search passes over the older batches of a small chunk, but not
// over a new entry that has arrived before them.
func TestSearchOfLastMinutesScansEndOfHead(t *testing.T) {
	const lines, lineBytes, first = 50, 500, 45
	for _, early := range []bool{false, true} {
		cfg := testConfig("")
		cfg.BlockSize = 256 << 10
		n := start(t, cfg, newMemStore(), nil)
		if early {
			n.push("t", app("a", at(first, "needle")))
		}
		for k := range lines {
			n.push("t", app("a", at(int64(k), strings.Repeat("x", lineBytes))))
		}

		scanned := 0
		test := &skipindex.TextTest{Holds: func(b []byte) bool {
			scanned += len(b)
			return strings.Contains(string(b), "needle")
		}}
		_, skipped := n.chunks()[0].CanSkip(test.Predicates(), first, math.MaxInt64)
		require.Equal(t, !early, skipped)
		if !early {
			require.Less(t, scanned, (lines-first)*lineBytes+2*markDistance)
		}
		n.end()
	}
}

// TestQueryOfLastMinutesReadsEndOfHead checks that a query without a filter passes over the older lines of a small
// chunk and of a head block, but not over a new line that has arrived among them.
func TestQueryOfLastMinutesReadsEndOfHead(t *testing.T) {
	const lineBytes, wanted = 500, 5
	for _, lines := range []int64{100, 400} { // The larger chunk has a builder.
		for _, early := range []bool{false, true} {
			cfg := testConfig("")
			cfg.BlockSize = 256 << 10
			n := start(t, cfg, newMemStore(), nil)
			want := int64(wanted)
			for k := range lines {
				n.push("t", app("a", at(k, strings.Repeat("x", lineBytes))))
				if early && k == lines/2 {
					n.push("t", app("a", at(lines, "early")))
					want++
				}
				if k%10 == 0 {
					n.endRuns()
				}
			}

			query := engine.Query{Text: `{app="a"}`, Start: lines - wanted, End: lines + 1}
			require.NoError(t, query.Parse())
			ctx := tenant.Inject(t.Context(), "t")
			res, err := withColumns.Run(ctx, n.Ingester, engine.LogRequest{Query: query}, engine.Limits{})
			require.NoError(t, err)
			require.Equal(t, want, res.Stats.EntriesReturned)
			if !early {
				require.Less(t, res.Stats.BytesProcessed, lines*lineBytes/4)
			}
			n.end()
		}
	}
}
