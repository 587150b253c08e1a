package skipstore

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
)

// TestMoreOfSome reads the skip indexes of a large bundle for a query that needs the columns of some of them only: of a few one
// by one, of many together.
func TestMoreOfSome(t *testing.T) {
	d := newRig(t, Config{Enabled: true, FilterBits: 10, MaxShare: 1, MinChunk: 1, CacheBytes: 256 << 20})
	n, _, refs := d.largePack()
	for _, c := range []struct {
		every    int
		requests float64
	}{{len(refs) / 2, 1 + 2*maxExtra}, {2, 1 + 2*maxExtra + 1 + float64(n.Middle.From/maxRun+1)}} {
		d.open()
		family := NewQueryBatch(slices.Values(refs))
		for i, ref := range refs {
			want := skipindex.Parts(0)
			if i%c.every == 1 {
				want = skipindex.Columns
			}
			o, err := d.store.Read(t.Context(), nil, ref, want, family)
			require.NoError(t, err)
			require.Equal(t, ref, o.Ref)
			require.True(t, sound(o, want))
		}
		require.LessOrEqual(t, d.bundleRequests("directory")+d.bundleRequests("sidecars"), c.requests)
	}
}
