package deletes

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/home"
	"logstore/pkg/objstore/objstoretest"
)

type directory struct{ *objstoretest.Memory }

func (directory) IsDirectory() bool { return true }

func twoWithDirectories(t *testing.T, shared bool) (holder, other *member) {
	holder = newMember(t, directory{objstoretest.NewMemory()})
	if shared {
		return holder, newMember(t, holder.bucket)
	}
	return holder, newMember(t, directory{objstoretest.NewMemory()})
}

// answer implements AskPeers for a cluster in which m is the only peer.
func (m *member) answer(ctx context.Context, reread bool) (map[string]IDs, bool) {
	if reread && m.Refresh(ctx) != nil {
		return nil, false
	}
	return map[string]IDs{"peer": m.InForce()}, true
}

func TestWarningLastsWhileARequestCannotBeRead(t *testing.T) {
	for name, end := range map[string]func(holder, other *member) error{
		"cancelled": func(holder, _ *member) error {
			return holder.Cancel(t.Context(), "acme", holder.Requests("acme")[0].ID, false)
		},
		"processed": func(holder, _ *member) error {
			return holder.MergeEvents(t.Context(), holder.Requests("acme")[0].Parts, noFence)
		},
		"carried over": func(holder, other *member) error {
			kind := Items{Config: holder.cfg, Logger: holder.logger}
			items, err := kind.Read(t.Context(), holder.bucket)
			require.NoError(t, err)
			require.NoError(t, kind.Add(t.Context(), other.bucket, items))
			err = other.Refresh(t.Context())
			require.Equal(t, holder.Requests(""), other.Requests(""))
			return err
		},
	} {
		holder, other := twoWithDirectories(t, false)
		warns := func(ask AskPeers) bool {
			require.NoError(t, other.Compare(t.Context(), ask))
			return other.Filters("acme").Unread
		}
		require.False(t, warns(holder.answer))
		generation := other.Generation("acme")
		holder.add(t, `{app="x"} |= "secret"`, -72*time.Hour, -time.Hour)
		require.True(t, warns(holder.answer))
		require.NotEqual(t, generation, other.Generation("acme"))
		require.False(t, other.Filters("other").Unread)
		require.True(t, warns(func(context.Context, bool) (map[string]IDs, bool) { return nil, true }), "it has left")

		require.NoError(t, end(holder, other))
		require.False(t, warns(holder.answer), name)
	}
}

func TestBroadcastRequestHidesOrWarns(t *testing.T) {
	for _, shared := range []bool{false, true} {
		holder, other := twoWithDirectories(t, shared)
		holder.broadcast = func(message []byte) { require.NoError(t, other.OnBroadcast(t.Context(), message)) }
		id := holder.add(t, `{app="x"}`, -2*time.Hour, -time.Hour)
		require.False(t, other.Filters("acme").Unread)
		require.NoError(t, other.Refresh(t.Context()))
		require.Equal(t, !shared, other.Filters("acme").Unread)
		require.NoError(t, holder.Cancel(t.Context(), "acme", id, false))
		require.False(t, other.Filters("acme").Unread)
	}
}

func TestSharedDirectoryCausesNoWarning(t *testing.T) {
	holder, other := twoWithDirectories(t, true)
	id := holder.add(t, `{app="x"}`, -2*time.Hour, -time.Hour)
	require.NoError(t, other.Compare(t.Context(), holder.answer))
	require.False(t, other.Filters("acme").Unread, "a broadcast of a request was missed")

	require.NoError(t, other.Cancel(t.Context(), "acme", id, false))
	require.NoError(t, other.Compare(t.Context(), holder.answer))
	require.False(t, other.Filters("acme").Unread, "a broadcast of a cancellation was missed")

	var messages [][]byte
	holder.broadcast = func(message []byte) { messages = append(messages, message) }
	require.NoError(t, holder.Cancel(t.Context(), "acme", holder.add(t, `{app="y"}`, -time.Hour, 0), false))
	for range 2 {
		require.NoError(t, holder.MergeEvents(t.Context(), nil, noFence))
	}
	require.NoError(t, other.OnBroadcast(t.Context(), messages[0]))
	require.NoError(t, other.Refresh(t.Context()))
	require.False(t, other.Filters("acme").Unread, "a broadcast came after its request was gone")
}

func TestCancellationNeedsThePlaceOfTheRequest(t *testing.T) {
	for _, shared := range []bool{false, true} {
		for _, merges := range []int{0, 2} { // The second merge removes the event.
			holder, other := twoWithDirectories(t, shared)
			holder.broadcast = func(message []byte) { require.NoError(t, other.OnBroadcast(t.Context(), message)) }
			id := holder.add(t, `{app="x"}`, -2*time.Hour, -time.Hour)
			for range merges {
				require.NoError(t, holder.MergeEvents(t.Context(), nil, noFence))
			}
			err := other.Cancel(t.Context(), "acme", id, false)
			if !shared {
				require.ErrorIs(t, err, home.ErrNotShared)
				require.ErrorIs(t, other.Cancel(t.Context(), "acme", id, true), home.ErrNotShared)
				err = holder.Cancel(t.Context(), "acme", id, false)
			}
			require.NoError(t, err)
			require.NoError(t, holder.Refresh(t.Context()))
			require.Empty(t, holder.Requests("acme"))
			require.ErrorIs(t, other.Cancel(t.Context(), "acme", id, false), ErrNotFound)
		}
	}
}
