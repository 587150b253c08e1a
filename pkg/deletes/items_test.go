package deletes

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// start returns a member on an empty disk that has read its bucket.
func start(t *testing.T, b objstore.Bucket) *member {
	t.Helper()
	m := startIn(t, t.TempDir(), DefaultConfig.KeyPrefix, b)
	require.NoError(t, m.Refresh(t.Context()))
	return m
}

func startIn(t *testing.T, directory, keyPrefix string, b objstore.Bucket) *member {
	t.Helper()
	l, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	cfg := DefaultConfig
	cfg.Directory, cfg.KeyPrefix = directory, keyPrefix
	m := &member{clock: t0}
	now := func() time.Time { return m.clock }
	m.Store, err = New(cfg, Deps{Bucket: b, Limits: l, Now: now})
	require.NoError(t, err)
	return m
}

// lead merges the events into the table, marks parts as processed, and removes the events.
func (m *member) lead(t *testing.T, processed ...Part) {
	t.Helper()
	require.NoError(t, m.MergeEvents(t.Context(), processed, noFence))
	require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))
	require.False(t, m.UnmergedEvents(t.Context()))
}

func statuses(requests []Request) map[string]string {
	out := map[string]string{}
	for _, r := range requests {
		out[r.ID] = r.Status()
	}
	return out
}

// lokiReads returns the requests in Loki's table under a key prefix.
func lokiReads(t *testing.T, b objstore.Bucket, keyPrefix string) map[string]string {
	t.Helper()
	object, err := b.Get(t.Context(), keyPrefix+"delete_requests/delete_requests.gz")
	require.NoError(t, err)
	table, err := decodeTable(t.TempDir(), object)
	require.NoError(t, err)
	return statuses(table.requests(""))
}

// filled returns a bucket with a processed request, a pending one in the table and a pending one as an event.
func filled(t *testing.T) (b objstore.Bucket, pending string, want map[string]string) {
	b = objstoretest.NewMemory()
	m := start(t, b)
	done := m.add(t, `{app="done"}`, -time.Hour, 0)
	m.lead(t, m.Requests("acme")[0].Parts...)
	pending = m.add(t, `{app="pending"}`, -time.Hour, 0)
	m.lead(t)
	event := m.add(t, `{app="event"}`, -time.Hour, 0)
	return b, pending, map[string]string{done: Processed, pending: Received, event: Received}
}

func newItems(t *testing.T) Items {
	return Items{Config: Config{KeyPrefix: "index/", Directory: t.TempDir()}, Logger: slog.New(slog.DiscardHandler)}
}

func TestItemsReplaceTheRequestsOfAnotherStore(t *testing.T) {
	from, _, want := filled(t)
	m := start(t, from)
	require.NoError(t, m.RecordRewritten(t.Context(), m.Requests("acme")[0].Parts, []string{"chunk"}, nil))
	to := objstoretest.NewMemory()
	stale := start(t, to).add(t, `{app="stale"}`, -time.Hour, 0)

	kind := newItems(t)
	items, err := kind.Read(t.Context(), from)
	require.NoError(t, err)
	require.NoError(t, kind.Write(t.Context(), to, items, []string{"acme:" + stale}))
	require.Equal(t, want, lokiReads(t, to, "index/"))
	there := start(t, to)
	require.Equal(t, m.Requests(""), there.Requests(""))
	require.True(t, there.WasRewritten("acme", "chunk"))
	require.False(t, there.UnmergedEvents(t.Context()))

	require.Equal(t, 2, OnlyRequests(items))
	require.Len(t, items, 3)
}

func TestFrozenStoreHidesLinesWithoutPolling(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, _, _ := filled(t)
		m := startIn(t, t.TempDir(), "index/", b)
		m.cfg.Frozen = true
		require.False(t, m.Filters("acme").Unread, "no request is known")
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = m.Run(ctx) }()
		time.Sleep(2 * m.cfg.PollInterval)
		require.Equal(t, 2, m.Filters("acme").Len())

		start(t, b).add(t, `{app="later"}`, -time.Hour, 0)
		time.Sleep(time.Hour)
		require.Equal(t, 2, m.Filters("acme").Len())
		require.False(t, m.Filters("acme").Unread)
	})
}

func TestKeyPrefixChanges(t *testing.T) {
	for name, noted := range map[string]bool{"with a note": true, "after an earlier release": false} {
		t.Run(name, func(t *testing.T) {
			b, pending, want := filled(t)
			note, err := b.Get(t.Context(), "__logstore__/deletes/prefix.json")
			require.NoError(t, err)
			require.JSONEq(t, `{"version":1,"prefix":"index/"}`, string(note))
			if !noted {
				require.NoError(t, b.Delete(t.Context(), prefixNoteKey))
			}
			m := startIn(t, t.TempDir(), "other/", b)
			m.lead(t)
			require.Equal(t, want, lokiReads(t, b, "other/"))

			require.NoError(t, m.Cancel(t.Context(), "acme", pending, false))
			delete(want, pending)
			m.clock = t0.Add(2 * copyDoubt)
			m.lead(t)
			back := start(t, b)
			require.Equal(t, want, statuses(back.Requests("")))
			back.lead(t)
			require.Equal(t, want, lokiReads(t, b, "index/"))
		})
	}
}
