package querier_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/querier"
)

// TestHorizon moves the horizon of retention while the limits stay the same. No kind of cached result outlives that.
func TestHorizon(t *testing.T) {
	horizon := int64(math.MinInt64)
	f, src := keptFront(t, func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) {
		d.Horizon = func(string) int64 { return horizon }
	})
	for kind, ask := range f.keptKinds(t) {
		horizon = math.MinInt64
		require.Positive(t, src.asks(t, ofTenant(t), ask), kind)
		horizon = f.now.AddDate(-1, 0, 0).UnixNano()
		require.Zero(t, src.asks(t, ofTenant(t), ask), "%s: only older lines were removed", kind)
		for _, horizon = range []int64{f.now.UnixNano(), math.MaxInt64} {
			for range 2 {
				require.Positive(t, src.asks(t, ofTenant(t), ask), "%s with the horizon %d", kind, horizon)
			}
		}
	}
}
