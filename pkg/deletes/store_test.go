package deletes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/integration/loki/lokibuckets"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

var t0 = time.Date(2026, 1, 20, 12, 0, 0, 0, time.UTC)

// member is the store of a member with a clock of its own.
type member struct {
	*Store
	clock time.Time
}

func newMember(t *testing.T, b objstore.Bucket) *member {
	t.Helper()
	l, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	cfg := DefaultConfig
	cfg.Directory = t.TempDir()
	m := &member{clock: t0}
	m.Store, err = New(cfg, Deps{Bucket: b, Limits: l, Now: func() time.Time { return m.clock }})
	require.NoError(t, err)
	return m
}

func (m *member) add(t *testing.T, query string, start, end time.Duration) string {
	t.Helper()
	id, err := m.Add(t.Context(), "acme", Params{Query: query, Start: t0.Add(start).UnixNano(), End: t0.Add(end).UnixNano()})
	require.NoError(t, err)
	return id
}

func noFence() error { return nil }

// keys returns the keys in the bucket.
func keys(t *testing.T, b objstore.Bucket) []string {
	t.Helper()
	var out []string
	require.NoError(t, b.List(t.Context(), "", func(o objstore.ObjectInfo) error {
		out = append(out, o.Key)
		return nil
	}))
	return out
}

// TestLokiTable reads a table that Loki wrote, and checks that it stays the same when it is written and read again.
func TestLokiTable(t *testing.T) {
	c := lokibuckets.Open(t, "l29-v12-deletes")
	object, err := os.ReadFile(filepath.Join(c.Bucket, "index", "delete_requests", "delete_requests.gz"))
	require.NoError(t, err)
	table, err := decodeTable(t.TempDir(), object)
	require.NoError(t, err)
	requests := table.requests("")
	require.NotEmpty(t, requests)
	byID := map[string]Request{}
	for _, r := range requests {
		byID[r.Tenant+":"+r.ID] = r
		require.Equal(t, Processed, r.Status())
	}
	require.Equal(t, Part{
		Tenant: "acme", ID: "091579cc", Created: 0x1a204ee0b16, Start: 0x19ba533e400, End: 0x19bb4a6f800, Query: `{app="json"} |= "warn"`, State: Processed,
	}, byID["acme:091579cc"].Parts[0])
	require.NotZero(t, table.generations["acme"])

	again, err := table.encode(t.TempDir())
	require.NoError(t, err)
	read, err := decodeTable(t.TempDir(), again)
	require.NoError(t, err)
	require.Equal(t, table, read)
}

func TestTwoMembers(t *testing.T) {
	b := objstoretest.NewMemory()
	one, two := newMember(t, b), newMember(t, b)
	first := one.add(t, `{app="x"}`, -3*time.Hour, -2*time.Hour)
	one.clock, two.clock = t0.Add(time.Second), t0.Add(time.Second)
	second := two.add(t, `{app="x"} |= "secret"`, -72*time.Hour, -time.Hour)
	require.NoError(t, one.Refresh(t.Context()))
	for _, m := range []*member{one, two} {
		got := m.Requests("acme")
		require.Len(t, got, 2)
		require.Equal(t, []string{first, second}, []string{got[0].ID, got[1].ID})
		require.Len(t, got[0].Parts, 1)
		require.Len(t, got[1].Parts, 3, "a day each")
		require.Equal(t, got[1].First, got[1].Parts[0].Start*millisecond)
		require.Equal(t, t0.Add(-time.Hour).UnixMilli(), got[1].Parts[2].End)
		require.Equal(t, 4, m.Filters("acme").Len())
		require.Zero(t, m.Filters("other").Len())
	}
	require.Equal(t, one.Generation("acme"), two.Generation("acme"))

	// The owner merges both into the table; the next merge removes their events.
	require.NoError(t, one.MergeEvents(t.Context(), nil, noFence))
	require.Len(t, keys(t, b), 5)
	require.NoError(t, one.MergeEvents(t.Context(), nil, noFence))
	require.Equal(t, []string{prefixNoteKey, one.copies.all[0].key(), "index/delete_requests/delete_requests.gz"}, keys(t, b))
	require.NoError(t, two.Refresh(t.Context()))
	require.Equal(t, one.Requests(""), two.Requests(""))

	// A member that is not the owner cancels a request.
	require.ErrorIs(t, two.Cancel(t.Context(), "other", first, false), ErrNotFound)
	generation := two.Generation("acme")
	two.clock = two.clock.Add(time.Minute)
	require.NoError(t, two.Cancel(t.Context(), "acme", first, false))
	require.NotEqual(t, generation, two.Generation("acme"))
	require.ErrorIs(t, two.Cancel(t.Context(), "acme", first, false), ErrNotFound)
	require.NoError(t, one.Refresh(t.Context()))
	require.Len(t, one.Requests(""), 1)
	require.NoError(t, one.MergeEvents(t.Context(), nil, noFence))
	require.NoError(t, one.MergeEvents(t.Context(), nil, noFence))
	require.Len(t, keys(t, b), 3, "the table, its copy and the note of its prefix")
}

func TestLife(t *testing.T) {
	b := objstoretest.NewMemory()
	m := newMember(t, b)
	id := m.add(t, `{app="x"} |= "a"`, -30*time.Hour, -time.Hour)
	require.Empty(t, m.Due(0))
	at, ok := m.NextDue()
	require.True(t, ok)
	require.Equal(t, t0.Add(24*time.Hour), at.UTC())
	m.clock = t0.Add(25 * time.Hour)
	require.ErrorIs(t, m.Cancel(t.Context(), "acme", id, false), ErrStarted)
	due := m.Due(0)
	require.Len(t, due, 2)
	require.NoError(t, m.MergeEvents(t.Context(), []Part{due[0].Part}, noFence))
	require.Equal(t, "50% Complete", m.Requests("acme")[0].Status())
	require.Len(t, m.Due(0), 1)
	require.Equal(t, 2, m.Filters("acme").Len(), "the processed part lingers")
	other := newMember(t, b)
	require.NoError(t, other.Refresh(t.Context()))
	require.Equal(t, 1, other.Filters("acme").Len(), "who starts now has no listing from before")
	m.clock = m.clock.Add(m.cfg.Linger + time.Second)
	require.Equal(t, 1, m.Filters("acme").Len())

	// The remaining parts can be cancelled with force.
	require.ErrorIs(t, m.Cancel(t.Context(), "acme", id, false), ErrStarted)
	require.NoError(t, m.Cancel(t.Context(), "acme", id, true))
	require.Equal(t, Processed, m.Requests("acme")[0].Status())
	require.Empty(t, m.Due(0))
	_, ok = m.NextDue()
	require.False(t, ok)
}

func TestFence(t *testing.T) {
	b := objstoretest.NewMemory()
	m := newMember(t, b)
	m.add(t, `{app="x"}`, -3*time.Hour, -2*time.Hour)
	lost := errors.New("lost")
	require.ErrorIs(t, m.MergeEvents(t.Context(), nil, func() error { return lost }), lost)
	require.Len(t, keys(t, b), 1)
}

func TestModes(t *testing.T) {
	b := objstoretest.NewMemory()
	m := newMember(t, b)
	m.add(t, `{app="x"}`, -3*time.Hour, -2*time.Hour)
	m.clock = t0.Add(48 * time.Hour)
	set := func(mode string) {
		l := limits.DefaultLimits()
		l.DeletionMode = mode
		require.NoError(t, m.limits.Set("acme", l))
	}
	require.Len(t, m.Due(0), 1)
	set(limits.DeletionFilterOnly)
	require.Empty(t, m.Due(0))
	require.Equal(t, 1, m.Filters("acme").Len())
	set(limits.DeletionDisabled)
	require.Empty(t, m.Due(0))
	require.Zero(t, m.Filters("acme").Len())
	_, err := m.Add(t.Context(), "acme", Params{Query: `{a="b"}`, Start: 1, End: 2})
	require.ErrorIs(t, err, ErrDisabled)
}

func TestRefused(t *testing.T) {
	m := newMember(t, objstoretest.NewMemory())
	hour := time.Hour.Nanoseconds()
	now := t0.UnixNano()
	for _, c := range []struct {
		p    Params
		text string
	}{
		{Params{Query: `{a="b"}`, Start: now - hour, End: now + millisecond}, "deletes in the future are not allowed"},
		{Params{Query: `{a="b"}`, Start: now, End: now}, "start time can't be greater than or equal to end time"},
		{Params{Query: `{a`, Start: now - hour, End: now}, "invalid query expression"},
		{Params{Query: `rate({a="b"}[1m])`, Start: now - hour, End: now}, "invalid query expression"},
		{Params{Query: `{a="b"} | line_format "{{"`, Start: now - hour, End: now}, "invalid query expression: invalid line template"},
		{Params{Query: `{a="b"} | json | addr=ip("nowhere")`, Start: now - hour, End: now}, "invalid query expression: "},
		{Params{Query: `{a="b"} | pattern "<a><b>"`, Start: now - hour, End: now}, "invalid query expression: "},
		{Params{Query: `{a="b"} |= "x"`, Start: now - hour, End: now, MaxInterval: 2 * time.Hour}, "max_interval can't be greater than the interval to be deleted (1h0m0s)"},
	} {
		_, err := m.Add(t.Context(), "acme", c.p)
		require.ErrorIs(t, err, ErrInvalid)
		require.ErrorContains(t, err, c.text)
	}
	require.Empty(t, m.Requests(""))
}

func TestSplitSpan(t *testing.T) {
	require.Equal(t, []timeRange{{0, 100}}, splitSpan(0, 100, 0))
	require.Equal(t, []timeRange{{0, 50}, {50, 100}}, splitSpan(0, 100, 50))
	require.Equal(t, []timeRange{{0, 30}, {30, 60}, {60, 90}, {90, 100}}, splitSpan(0, 100, 30))
	require.Equal(t, []timeRange{{0, 100}}, splitSpan(0, 100, 100))
}

// away is a bucket whose table of delete requests cannot be read.
type away struct {
	objstore.Bucket
	err error
}

func (b *away) Get(ctx context.Context, key string) ([]byte, error) {
	if b.err != nil && strings.Contains(key, "delete_requests") {
		return nil, b.err
	}
	return b.Bucket.Get(ctx, key)
}

// TestUnread starts a member that cannot read the table: it reports that, applies the requests of its local copy, and accepts
// new ones.
func TestUnread(t *testing.T) {
	b := &away{Bucket: objstoretest.NewMemory()}
	m := newMember(t, b)
	m.add(t, `{app="x"} |= "card"`, -3*time.Hour, -2*time.Hour)
	require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))
	require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))
	require.False(t, m.Filters("acme").Unread)
	m.saveSnapshotLogged(t.Context())

	b.err = errors.New("access denied")
	require.Error(t, m.Refresh(t.Context()))
	require.True(t, m.Filters("acme").Unread)
	require.Equal(t, 1, m.Filters("acme").Len())

	// A member with a local copy, and one that never ran.
	for dir, want := range map[string]int{m.cfg.Directory: 1, t.TempDir(): 0} {
		again := newMember(t, b)
		again.cfg.Directory = dir
		require.Error(t, again.Refresh(t.Context()))
		require.True(t, again.Filters("acme").Unread)
		require.True(t, again.Filters("other").Unread, "nobody knows")
		require.Equal(t, want, again.Filters("acme").Len())
		again.add(t, `{app="y"}`, -3*time.Hour, -2*time.Hour)
		require.Equal(t, want+1, again.Filters("acme").Len())
		b.err = nil
		require.NoError(t, again.Refresh(t.Context()))
		require.False(t, again.Filters("acme").Unread)
		b.err = errors.New("access denied")
	}
	// A cancelled call does not count as a failure of the bucket.
	b.err = nil
	require.NoError(t, m.Refresh(t.Context()))
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	require.Error(t, m.Refresh(gone))
	require.False(t, m.Filters("acme").Unread)
}

// TestDamagedTable checks that the owner of the compactor replaces a damaged table by the one that it has in memory. A member
// that never read the table does not.
func TestDamagedTable(t *testing.T) {
	b := objstoretest.NewMemory()
	m := newMember(t, b)
	m.add(t, `{app="x"}`, -3*time.Hour, -2*time.Hour)
	require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))
	require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))
	sound, err := b.Get(t.Context(), m.tableKey())
	require.NoError(t, err)
	damages := [][]byte{sound[:len(sound)/2], {}, []byte("<html>")}
	for i := 1; i < 8; i++ {
		flipped := slices.Clone(sound)
		flipped[len(flipped)*i/8] ^= 0x55
		damages = append(damages, flipped)
	}
	for _, damaged := range damages {
		require.NoError(t, b.Put(t.Context(), m.tableKey(), damaged))
		other := newMember(t, b)
		require.Error(t, other.MergeEvents(t.Context(), nil, noFence))
		require.True(t, other.Filters("acme").Unread)
		lost := errors.New("not the owner")
		require.ErrorIs(t, m.MergeEvents(t.Context(), nil, func() error { return lost }), lost)
		require.Error(t, other.Refresh(t.Context()))

		require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))
		require.False(t, m.Filters("acme").Unread)
		require.NoError(t, other.Refresh(t.Context()))
		require.False(t, other.Filters("acme").Unread)
		require.Equal(t, 1, other.Filters("acme").Len())
	}
}

// TestHear checks that members receive changes by broadcasts, without reading the bucket.
func TestHear(t *testing.T) {
	b := objstoretest.NewMemory()
	one, two := newMember(t, b), newMember(t, b)
	one.broadcast = func(message []byte) { require.NoError(t, two.OnBroadcast(t.Context(), message)) }
	two.broadcast = func(message []byte) { require.NoError(t, one.OnBroadcast(t.Context(), message)) }
	id := one.add(t, `{app="x"} |= "a"`, -30*time.Hour, -time.Hour)
	require.Equal(t, 2, two.Filters("acme").Len())
	require.Equal(t, one.Generation("acme"), two.Generation("acme"))
	other := two.add(t, `{app="y"}`, -3*time.Hour, -time.Hour)
	require.Equal(t, 3, one.Filters("acme").Len())
	require.NoError(t, two.Cancel(t.Context(), "acme", id, false))
	require.Equal(t, 1, one.Filters("acme").Len())
	require.NoError(t, one.MergeEvents(t.Context(), []Part{{Tenant: "acme", ID: other}}, noFence))
	require.Equal(t, Processed, two.Requests("acme")[0].Status())
	require.Equal(t, one.Generation("acme"), two.Generation("acme"))
	require.ErrorIs(t, two.OnBroadcast(t.Context(), []byte("nonsense")), ErrTable)
}

// TestReplaced processes a request while readers may still find the old chunks: it hides lines in these and nowhere else,
// also on a member that starts then, until no reader can refer to them.
func TestReplaced(t *testing.T) {
	b := objstoretest.NewMemory()
	m := newMember(t, b)
	id := m.add(t, `{app="x"} |= "card"`, -3*time.Hour, -2*time.Hour)
	part := m.Requests("acme")[0].Parts[0]
	require.NoError(t, m.RecordRewritten(t.Context(), []Part{part}, []string{"old"}, nil))
	require.NoError(t, m.MergeEvents(t.Context(), []Part{{Tenant: "acme", ID: id}}, noFence))
	other := newMember(t, b)
	require.NoError(t, other.Refresh(t.Context()))
	stream := logql.Stream{Labels: labels.FromStrings("app", "x"), Chunks: []logql.LazyChunk{
		timeRange{part.Start, part.End}.lc("old"), timeRange{part.Start, part.End}.lc("new"), timeRange{part.Start, part.End}.lc(""),
	}}
	hidden := func(m *member) string {
		out := ""
		filters := m.Filters("acme")
		for _, p := range filters.hide(stream, model.Interval{End: 1 << 62}) {
			if _, ok := p.(*maskedChunk); ok {
				out += "hidden "
				continue
			}
			out += p.Key() + " "
		}
		return out
	}
	for _, one := range []*member{m, other} {
		require.Zero(t, one.Filters("acme").Len())
		require.Equal(t, "hidden new  ", hidden(one))
	}
	require.Equal(t, m.Generation("acme"), other.Generation("acme"))
	require.True(t, other.WasRewritten("acme", "old"))
	require.False(t, other.WasRewritten("acme", "new") || other.WasRewritten("other", "old"))
	require.NoError(t, m.Forget(t.Context(), t0.Add(time.Hour)))
	require.Equal(t, "hidden new  ", hidden(m), "a reader may have them in memory")
	m.clock = t0.Add(m.cfg.Linger + time.Second)
	require.NoError(t, m.Forget(t.Context(), t0))
	require.Equal(t, "hidden new  ", hidden(m), "an index file names them")
	require.NoError(t, m.Forget(t.Context(), m.clock))
	require.NoError(t, other.Refresh(t.Context()))
	for _, one := range []*member{m, other} {
		require.Equal(t, "old new  ", hidden(one))
	}
}

func (s timeRange) lc(key string) logql.LazyChunk { return keyedChunk{key: key, span: s} }

type keyedChunk struct {
	logql.LazyChunk
	key  string
	span timeRange
}

func (p keyedChunk) Key() string { return p.key }
func (p keyedChunk) Bounds() (first, last int64) {
	return p.span.Start * int64(time.Millisecond), p.span.End*int64(time.Millisecond) + 1
}

// counting counts the requests to a bucket.
type counting struct {
	objstore.Bucket
	calls int
}

func (b *counting) Get(ctx context.Context, key string) ([]byte, error) {
	b.calls++
	return b.Bucket.Get(ctx, key)
}

func (b *counting) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	b.calls++
	return b.Bucket.Put(ctx, key, body, opts...)
}

func (b *counting) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	b.calls++
	return b.Bucket.List(ctx, prefix, fn, opts...)
}

// looks returns the number of filters that are compared to find those of a stream up to an instant.
func looks(x *filterIndex, lbls labels.Labels, last int64) int {
	n := beginBy(x.byLabel[labels.Label{}], last)
	lbls.Range(func(l labels.Label) { n += beginBy(x.byLabel[l], last) })
	return n
}

// TestManyRequests compares the cost of creating and cancelling a request, of a list and of a query with some requests and
// with ten times as many.
func TestManyRequests(t *testing.T) {
	b := &counting{Bucket: objstoretest.NewMemory()}
	m := newMember(t, b)
	n := 0
	add := func() string {
		n++
		m.clock = m.clock.Add(time.Millisecond)
		return m.add(t, fmt.Sprintf(`{app="a%d", env="prod"} |= "card"`, n), -time.Duration(n%500+2)*time.Minute, -time.Minute)
	}
	measure := func() (allocated [3]float64, calls [2]int, looked int) {
		for range 20 { // maps grow now and then: the minimum counts
			id := ""
			for i, do := range []func(){
				func() { id = add() },
				func() { require.NoError(t, m.Cancel(t.Context(), "acme", id, false)) },
				func() { m.Requests("acme") },
			} {
				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				was := b.calls
				do()
				runtime.ReadMemStats(&after)
				if bytes := float64(after.TotalAlloc - before.TotalAlloc); allocated[i] == 0 || bytes < allocated[i] {
					allocated[i] = bytes
				}
				if i < len(calls) {
					calls[i] = b.calls - was
				}
			}
		}
		filters := m.Filters("acme")
		for _, lbls := range []labels.Labels{
			labels.FromStrings("app", "other", "env", "prod"), labels.FromStrings("app", "a7", "env", "prod"), labels.FromStrings("app", "a7", "env", "dev"),
		} {
			looked += looks(filters.waiting, lbls, 1<<62)
		}
		// Requests for the stream, but on another day.
		return allocated, calls, looked + looks(filters.waiting, labels.FromStrings("app", "busy"), t0.Add(-100*time.Hour).UnixNano())
	}
	grow := func(to int) {
		for n < to {
			add()
			m.add(t, `{app="busy"}`, -time.Duration(n%500+2)*time.Minute, -time.Minute)
		}
	}
	grow(100)
	bytes, calls, looked := measure()
	grow(1000)
	moreBytes, moreCalls, moreLooked := measure()
	require.Less(t, moreBytes[0], 2*bytes[0], "making one")
	require.Less(t, moreBytes[1], 2*bytes[1], "cancelling one")
	require.Less(t, moreBytes[2], 20*bytes[2], "the list")
	require.Equal(t, calls, moreCalls)
	require.LessOrEqual(t, moreLooked, 2*looked+10)
	found := m.Filters("acme").waiting.forStream(labels.FromStrings("app", "busy"), 0, 1<<62, m.clock)
	require.Greater(t, len(found), 900)
}

// TestNoted has one member create, process and cancel requests at random, while another one receives them by broadcasts, now
// and then in the wrong order. Views that single events update must be the same as those built from all events.
func TestNoted(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	rng := rand.New(rand.NewPCG(3, 9))
	for range 20 {
		b := objstoretest.NewMemory()
		one, two := newMember(t, b), newMember(t, b)
		var counts [][]byte
		one.broadcast = func(message []byte) { counts = append(counts, message) }
		var ids []string
		for range 40 {
			one.clock = one.clock.Add(time.Duration(rng.IntN(100)) * time.Minute)
			two.clock = one.clock
			switch rng.IntN(8) {
			default:
				ids = append(ids, one.add(t, fmt.Sprintf(`{app="a%d"} |= "x"`, rng.IntN(3)), -time.Duration(rng.IntN(50)+2)*time.Hour, -time.Hour))
			case 0, 1, 2:
				if len(ids) > 0 {
					err := one.Cancel(t.Context(), "acme", ids[rng.IntN(len(ids))], rng.IntN(2) == 0)
					require.True(t, err == nil || errors.Is(err, ErrNotFound) || errors.Is(err, ErrStarted), err)
				}
			case 3:
				var done []Part
				for _, f := range one.Due(1) {
					done = append(done, f.Part)
				}
				require.NoError(t, one.MergeEvents(t.Context(), done[:min(len(done), 1)], noFence))
			}
			if rng.IntN(3) == 0 {
				rng.Shuffle(len(counts), func(i, j int) { counts[i], counts[j] = counts[j], counts[i] })
				for _, message := range counts {
					require.NoError(t, two.OnBroadcast(t.Context(), message))
				}
				counts = nil
			}
			if rng.IntN(3) > 0 {
				continue
			}
			for _, m := range []*member{one, two} {
				state := func() []any {
					return []any{m.Requests(""), m.Generation("acme"), m.Filters("acme").Len(), testutil.ToFloat64(m.metrics.pending), testutil.ToFloat64(m.metrics.oldest)}
				}
				noted := state()
				m.rebuildViews()
				require.Equal(t, state(), noted)
			}
		}
	}
}

// TestSet compares the index of filters with a scan of all filters.
func TestSet(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	s := newFilterIndex()
	var all []*Filter
	for range 400 {
		start := rng.Int64N(1000)
		query := []string{`{app="a"}`, `{app="a", env="x"}`, `{env="x"}`, `{app=~"a|b"}`, `{app="b", env!="x"}`}[rng.IntN(5)]
		f := filterOf(t, query, start, start+rng.Int64N(50))
		all = append(all, f)
		s.add(f, 0)
	}
	require.Len(t, s.overlapping(math.MinInt64, math.MaxInt64, t0), 400)
	for range 300 {
		lbls := labels.FromStrings("app", pickOne(rng, "a", "b", "c"), "env", pickOne(rng, "", "x", "y"))
		first := rng.Int64N(1000) * int64(time.Millisecond)
		last := first + rng.Int64N(100)*int64(time.Millisecond)
		var want []*Filter
		for _, f := range all {
			if f.MatchStream(lbls) && f.Overlaps(first, last) {
				want = append(want, f)
			}
		}
		got := s.forStream(lbls, first, last, t0)
		require.ElementsMatch(t, want, got)
	}
}

func pickOne(rng *rand.Rand, list ...string) string { return list[rng.IntN(len(list))] }

func FuzzTable(f *testing.F) {
	f.Add("1\x00acme:091579cc", "received")
	f.Add("2:acme:091579cc\x001a:1b:1c", `{a="b"}`)
	f.Add("3:acme\x00", "12")
	f.Fuzz(func(t *testing.T, key, value string) {
		table := newTable()
		states := map[string]string{}
		if err := table.add(key, value, states); err != nil {
			require.ErrorIs(t, err, ErrTable)
		}
		for name, p := range table.parts {
			tenant, id, number, err := parseName(name)
			require.NoError(t, err)
			require.Equal(t, []any{tenant, id, number}, []any{p.Tenant, p.ID, p.Number})
		}
	})
}
