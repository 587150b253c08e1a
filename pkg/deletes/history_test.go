package deletes

import (
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
	"logstore/pkg/objstore/objstoretest"
)

func TestHistorySparesOnlyChunksWithoutDeletedEntries(t *testing.T) {
	at := t0.Add(-30 * time.Hour)
	ref := model.ChunkRef{Tenant: "acme", From: at.UnixMilli(), Through: at.UnixMilli()}
	stream, b := labels.FromStrings("app", "a"), chunk.NewBuilder(chunk.Version4)
	require.NoError(t, b.Append(at.UnixNano(), []byte("user=alice"), []model.Pair{{Name: "trace", Value: "t1"}}))
	c := b.Chunk()

	for query, spared := range map[string]bool{
		`{app="a"}`:                         false,
		`{app="a"} | logfmt | user="alice"`: false,
		`{app=~".+"} | trace="t1"`:          false,
		`{app="a"} |= "bob"`:                true,
		`{app="b"}`:                         true,
	} {
		m := newMember(t, objstoretest.NewMemory())
		process := func(start time.Duration) *History {
			request, _ := m.request("acme", m.add(t, query, start, 0))
			require.NoError(t, m.MergeEvents(t.Context(), request.Parts, noFence))
			return m.History("acme")
		}
		before := process(-time.Hour)
		require.True(t, before.Spares(stream, ref, c), query)

		after := process(-100 * time.Hour)
		require.NotEqual(t, before.Version(), after.Version())
		require.False(t, after.Spares(labels.EmptyLabels(), ref, c), query)
		require.Equal(t, spared, after.Spares(stream, ref, c), query)
		require.Nil(t, m.History("other"))
	}
}
