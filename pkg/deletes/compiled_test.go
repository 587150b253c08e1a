package deletes

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

func TestPendingRequestsHaveABound(t *testing.T) {
	m := newMember(t, objstoretest.NewMemory())
	m.maxMemory = 1 << 20
	large := Params{
		Query: `{app="shop"} |~ "` + strings.Repeat("[a-z]{999}", 8) + `"`,
		Start: t0.Add(-100 * 24 * time.Hour).UnixNano(),
		End:   t0.UnixNano(),
	}
	id, err := m.Add(t.Context(), "acme", large)
	require.NoError(t, err)
	_, err = m.Add(t.Context(), "acme", large)
	require.ErrorIs(t, err, ErrInvalid)
	require.ErrorContains(t, err, "of the 1.0 MiB allowed")
	require.Len(t, m.Requests(""), 1)

	require.NoError(t, m.Cancel(t.Context(), "acme", id, false))
	require.Empty(t, m.compiled.pendingBytes)
	_, err = m.Add(t.Context(), "acme", large)
	require.NoError(t, err)
}

func TestPartsTakeTheMemoryThatIsCounted(t *testing.T) {
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	m := newMember(t, objstoretest.NewMemory())
	before := heap()
	m.addDaily(t, `{app=~"s.*p"} |~ "[a-z]{99}@example" | json | user="ann"`, 5000)
	taken := heap() - before
	require.Less(t, taken, 2*m.compiled.pendingBytes["acme"])
}
