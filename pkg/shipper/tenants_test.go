package shipper

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestTenants lists tenants whose names look like other parts of a row's key, in local files and in the bucket.
func TestTenants(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		w := newWorldIn(t, store)
		s := w.open(w.config())
		want := []string{"*", "00", "01", "a", "a-b", "ab", "d1", "index"}
		for i, id := range want {
			put(t, s, chunkOf(id, 1, stream(i)), chunkOf(id, 2, stream(i+1)))
		}
		days := s.periods.DayRangesOf(wholeDay)
		got, err := s.Own().Tenants(t.Context(), days)
		require.NoError(t, err)
		require.Equal(t, want, got)

		require.NoError(t, s.Flush(t.Context()))
		other := w.open(w.configOf("other"))
		got, err = other.Tenants(t.Context(), days)
		require.NoError(t, err)
		require.Equal(t, want, got)
		got, err = other.Own().Tenants(t.Context(), days)
		require.NoError(t, err)
		require.Empty(t, got)
	})
}

func TestTenantsOfCompactedFiles(t *testing.T) {
	_, s, _ := tsdbWorld(t, "l37-tsdb-compacted")
	got, err := s.Tenants(t.Context(), s.periods.DayRangesOf(wholeDay))
	require.NoError(t, err)
	require.Contains(t, got, "acme")
}
