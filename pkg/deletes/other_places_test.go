package deletes

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// start returns a member on an empty disk that has read its places, of which the first is the home.
func start(t *testing.T, places ...objstore.Bucket) *member {
	t.Helper()
	m := startIn(t, t.TempDir(), DefaultConfig.KeyPrefix, places...)
	require.NoError(t, m.Refresh(t.Context()))
	return m
}

func startIn(t *testing.T, directory, keyPrefix string, places ...objstore.Bucket) *member {
	t.Helper()
	l, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	cfg := DefaultConfig
	cfg.Directory, cfg.KeyPrefix = directory, keyPrefix
	m := &member{clock: t0}
	now := func() time.Time { return m.clock }
	m.Store, err = New(cfg, Deps{Bucket: places[0], Others: places[1:], Limits: l, Now: now})
	require.NoError(t, err)
	return m
}

// lead merges the events into the tables, marks parts as processed, and removes the events.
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

var errRefused = errors.New("refused")

// limited is a bucket that refuses writes after a number of them, and reads if it is down.
type limited struct {
	objstore.Bucket
	writes *int
	down   bool
}

func (l limited) write(do func() error) error {
	if *l.writes--; *l.writes < 0 {
		return errRefused
	}
	return do()
}

func (l limited) Put(ctx context.Context, key string, body []byte) error {
	return l.write(func() error { return l.Bucket.Put(ctx, key, body) })
}

func (l limited) Delete(ctx context.Context, key string) error {
	return l.write(func() error { return l.Bucket.Delete(ctx, key) })
}

func (l limited) Get(ctx context.Context, key string) ([]byte, error) {
	if l.down {
		return nil, errRefused
	}
	return l.Bucket.Get(ctx, key)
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

func TestRequestsFollowTheHome(t *testing.T) {
	old, pending, want := filled(t)
	next := objstoretest.NewMemory()

	m := start(t, next, old)
	require.Equal(t, want, statuses(m.Requests("")), "before any leader has run")
	require.Equal(t, 2, m.Filters("acme").Len())
	require.True(t, m.UnmergedEvents(t.Context()))
	m.lead(t)
	require.Equal(t, want, lokiReads(t, next, "index/"))

	want[m.add(t, `{app="new"}`, -time.Hour, 0)] = Received
	require.NoError(t, m.Cancel(t.Context(), "acme", pending, false))
	delete(want, pending)
	require.Equal(t, want, statuses(start(t, old).Requests("")), "the period is taken back after a crash")
	require.Equal(t, want, statuses(start(t, next).Requests("")), "the old period is removed")
}

func TestCancelledRequestsDoNotComeBack(t *testing.T) {
	// A member with one place acts as an earlier release or Loki does: it knows nothing of the other place.
	for name, merged := range map[string]bool{"from a table": true, "from an event": false} {
		for where := range 2 {
			t.Run(name+[]string{" in the home", " in the other place"}[where], func(t *testing.T) {
				places := []objstore.Bucket{objstoretest.NewMemory(), objstoretest.NewMemory()}
				m := start(t, places...)
				id := m.add(t, `{app="a"}`, -time.Hour, 0)
				if merged {
					m.lead(t)
				}
				alone := start(t, places[where])
				require.NoError(t, alone.Cancel(t.Context(), "acme", id, false))
				alone.lead(t)

				m = start(t, places...)
				require.Empty(t, m.Requests(""))
				m.lead(t)
				require.Empty(t, lokiReads(t, places[1-where], "index/"))
			})
		}
	}
}

func TestReadOnlyPlace(t *testing.T) {
	old, pending, want := filled(t)
	places := []objstore.Bucket{objstoretest.NewMemory(), limited{Bucket: old, writes: new(0)}}
	m := start(t, places...)
	require.NoError(t, m.Cancel(t.Context(), "acme", pending, false))
	delete(want, pending)
	var parts []Part
	for _, r := range m.Requests("") {
		parts, want[r.ID] = append(parts, r.Parts...), Processed
	}
	for range 2 {
		require.NoError(t, m.MergeEvents(t.Context(), parts, noFence))
	}
	require.Equal(t, want, statuses(start(t, places...).Requests("")))
}

func TestCancelledPartsDoNotComeBack(t *testing.T) {
	home, other := objstoretest.NewMemory(), objstoretest.NewMemory()
	m := start(t, home, other)
	m.add(t, `{app="a"} |= "x"`, -72*time.Hour, 0)
	m.lead(t)

	alone := start(t, other)
	first := alone.Requests("")[0].Parts[0]
	alone.lead(t, first)
	require.NoError(t, alone.Cancel(t.Context(), "acme", first.ID, true))
	require.NoError(t, alone.MergeEvents(t.Context(), nil, noFence))
	require.NoError(t, alone.removeEvents(t.Context()))

	first.State = Processed
	require.Equal(t, []Part{first}, start(t, home, other).Requests("")[0].Parts)
}

func TestPlacesWithRequestsOfTheirOwn(t *testing.T) {
	old, _, want := filled(t)
	next := objstoretest.NewMemory()
	m := start(t, next)
	m.clock = t0.Add(time.Hour)
	want[m.add(t, `{app="later"}`, -time.Hour, 0)] = Received
	m.lead(t)

	start(t, next, old).lead(t)
	require.Equal(t, want, lokiReads(t, next, "index/"))
	require.Equal(t, want, lokiReads(t, old, "index/"))
}

func TestLostTableCancelsNothing(t *testing.T) {
	old, _, want := filled(t)
	next := objstoretest.NewMemory()
	start(t, next, old).lead(t)
	require.NoError(t, next.Delete(t.Context(), "index/delete_requests/delete_requests.gz"))
	start(t, next, old).lead(t)
	require.Equal(t, want, lokiReads(t, next, "index/"))
}

func TestLeaderCrashesAtEachWrite(t *testing.T) {
	for writes, left := 0, -1; left < 0; writes++ {
		old, pending, want := filled(t)
		next := objstoretest.NewMemory()
		left = writes
		m := start(t, limited{Bucket: next, writes: &left}, limited{Bucket: old, writes: &left})
		for range 2 {
			_ = m.MergeEvents(t.Context(), nil, noFence)
		}
		require.Equal(t, want, statuses(start(t, next, old).Requests("")), "after %d writes", writes)

		before := start(t, old)
		require.NoError(t, before.Cancel(t.Context(), "acme", pending, false))
		before.lead(t)
		delete(want, pending)
		start(t, next, old).lead(t)
		require.Equal(t, want, lokiReads(t, next, "index/"), "after %d writes", writes)
	}
}

func TestUnreadPlace(t *testing.T) {
	old, _, want := filled(t)
	next := objstoretest.NewMemory()
	disk := start(t, next, old)
	disk.saveSnapshotLogged(t.Context())
	down := func(b objstore.Bucket) objstore.Bucket { return limited{Bucket: b, writes: new(0), down: true} }

	for name, c := range map[string]struct {
		directory string
		places    []objstore.Bucket
		want      map[string]string
	}{
		"the home, on an empty disk":        {t.TempDir(), []objstore.Bucket{down(next), old}, want},
		"the other place, with a snapshot":  {disk.cfg.Directory, []objstore.Bucket{next, down(old)}, want},
		"the other place, on an empty disk": {t.TempDir(), []objstore.Bucket{next, down(old)}, map[string]string{}},
	} {
		t.Run(name, func(t *testing.T) {
			m := startIn(t, c.directory, "index/", c.places...)
			for range 2 {
				require.ErrorIs(t, m.Refresh(t.Context()), errRefused)
				require.Equal(t, c.want, statuses(m.Requests("")))
				require.True(t, m.Filters("acme").Unread)
			}
			require.ErrorIs(t, m.MergeEvents(t.Context(), nil, noFence), errRefused)
		})
	}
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

func TestNoteOfHeldRequestsVersion1(t *testing.T) {
	old, pending, want := filled(t)
	next := objstoretest.NewMemory()
	m := start(t, next)
	m.clock = t0.Add(time.Hour)
	want[m.add(t, `{app="later"}`, -time.Hour, 0)] = Received
	m.lead(t)
	note := `{"version":1,"requests":{"acme:` + pending + `":1768910400000}}`
	require.NoError(t, next.Put(t.Context(), "__logstore__/deletes/held.json", []byte(note)))
	delete(want, pending)
	require.Equal(t, want, statuses(start(t, next, old).Requests("")))
}
