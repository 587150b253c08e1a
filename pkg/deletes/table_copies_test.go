package deletes

import (
	"fmt"
	"testing"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

// TestLateTable has a leader whose table arrives after its successor has merged a new request and removed the events.
// Then Loki writes a table, which counts although it is in no copy.
func TestLateTable(t *testing.T) {
	b := objstoretest.NewMemory()
	former := newMember(t, b)
	former.add(t, `{app="a"}`, -time.Hour, 0)
	require.NoError(t, former.MergeEvents(t.Context(), nil, noFence))
	late := former.object
	require.NoError(t, b.Delete(t.Context(), former.tableKey())) // The write is still on its way.
	require.Contains(t, keys(t, b),
		fmt.Sprintf("__logstore__/deletes/tables/%016x-%016x.gz", t0.UnixNano(), xxhash.Sum64(late)))

	successor := newMember(t, b)
	successor.clock = t0.Add(5 * time.Minute)
	successor.add(t, `{app="b"}`, -time.Hour, 0)
	for range 2 {
		require.NoError(t, successor.MergeEvents(t.Context(), nil, noFence))
	}
	require.NoError(t, b.Put(t.Context(), former.tableKey(), late))
	reader := newMember(t, b)
	require.NoError(t, reader.Refresh(t.Context()))
	require.Len(t, reader.Requests("acme"), 2)

	require.NoError(t, reader.MergeEvents(t.Context(), nil, noFence))
	repaired, err := b.Get(t.Context(), reader.tableKey())
	require.NoError(t, err)
	table, err := decodeTable(t.TempDir(), repaired)
	require.NoError(t, err)
	require.Len(t, table.requests("acme"), 2)

	ofLoki, err := newTable().encode(t.TempDir())
	require.NoError(t, err)
	require.NoError(t, b.Put(t.Context(), reader.tableKey(), ofLoki))
	require.NoError(t, reader.Refresh(t.Context()))
	require.Empty(t, reader.Requests("acme"))
}
