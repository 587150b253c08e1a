package deletes

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// TestDamagedEvent damages one of two new requests. Queries report that until the owner of the compactor has quarantined it,
// and the other request hides its lines all the time.
func TestDamagedEvent(t *testing.T) {
	b := objstoretest.NewMemory()
	first := newMember(t, b)
	lost := first.add(t, `{app="a"}`, -time.Hour, 0)
	first.add(t, `{app="b"}`, -time.Hour, 0)
	for _, key := range keys(t, b) {
		if strings.Contains(key, lost) {
			require.NoError(t, b.Put(t.Context(), key, []byte(`{"tenant":"ac`)))
		}
	}
	m := newMember(t, b)
	require.ErrorIs(t, m.Refresh(t.Context()), errDamaged)
	require.True(t, m.Filters("acme").Unread)
	require.Equal(t, 1, m.Filters("acme").Len())
	require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))
	require.False(t, m.Filters("acme").Unread)
	require.Equal(t, 1, m.Filters("acme").Len())
	require.NoError(t, newMember(t, b).Refresh(t.Context()))
	var quarantined []string
	for _, key := range keys(t, b) {
		if strings.HasPrefix(key, objstore.QuarantinePrefix) {
			quarantined = append(quarantined, key)
		}
	}
	require.Len(t, quarantined, 1)
	require.Contains(t, quarantined[0], lost)
}

// TestDamagedTableAfterRestart restores the table from the local copy, and accepts new requests meanwhile.
func TestDamagedTableAfterRestart(t *testing.T) {
	b := objstoretest.NewMemory()
	before := newMember(t, b)
	before.add(t, `{app="a"}`, -time.Hour, 0)
	require.NoError(t, before.MergeEvents(t.Context(), nil, noFence))
	require.NoError(t, before.MergeEvents(t.Context(), nil, noFence)) // removes the event
	before.saveSnapshotLogged(t.Context())
	require.Len(t, keys(t, b), 3, "the table, its copy and the note of its prefix")
	require.NoError(t, b.Put(t.Context(), before.tableKey(), []byte("\x1f\x8b\x08")))

	m := newMember(t, b)
	m.cfg.Directory = before.cfg.Directory
	require.Error(t, m.Refresh(t.Context()))
	require.Equal(t, 1, m.Filters("acme").Len())
	newMember(t, b).add(t, `{app="b"}`, -time.Hour, 0)
	require.Error(t, m.Refresh(t.Context()))
	require.Equal(t, 2, m.Filters("acme").Len())
	require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))
	other := newMember(t, b)
	require.NoError(t, other.Refresh(t.Context()))
	require.Equal(t, 2, other.Filters("acme").Len())
}
