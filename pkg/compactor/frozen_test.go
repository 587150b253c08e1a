package compactor

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store"
)

// freezer is the bucket of a process that freezes at one of its requests. That request and all later ones block, and go
// through after the thaw, whatever their contexts say.
type freezer struct {
	objstore.Bucket
	// at reports whether the process freezes at a request.
	at     func(request string) bool
	frozen chan struct{}
	thawed chan struct{}

	mu sync.Mutex
	// requests are those that began before the thaw, and late are the writes that began after it.
	requests []string
	late     []string
}

func newFreezer(b objstore.Bucket, at func(request string) bool) *freezer {
	return &freezer{Bucket: b, at: at, frozen: make(chan struct{}), thawed: make(chan struct{})}
}

func closed(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func (f *freezer) begin(ctx context.Context, verb, key string) context.Context {
	request := verb + " " + key
	f.mu.Lock()
	if !closed(f.thawed) {
		f.requests = append(f.requests, request)
	} else if (verb == "put" || verb == "delete") && !strings.HasPrefix(key, leader.ProbePrefix) {
		f.late = append(f.late, request)
	}
	if !closed(f.frozen) && f.at(request) {
		close(f.frozen)
	}
	f.mu.Unlock()
	if !closed(f.frozen) {
		return ctx
	}
	<-f.thawed
	return context.WithoutCancel(ctx)
}

func (f *freezer) Put(ctx context.Context, key string, body []byte, _ ...objstore.WriteOption) error {
	return f.Bucket.Put(f.begin(ctx, "put", key), key, body)
}

func (f *freezer) Create(ctx context.Context, key string, body []byte) error {
	return f.Bucket.Create(f.begin(ctx, "create", key), key, body)
}

func (f *freezer) Delete(ctx context.Context, key string, _ ...objstore.WriteOption) error {
	return f.Bucket.Delete(f.begin(ctx, "delete", key), key)
}

func (f *freezer) Get(ctx context.Context, key string) ([]byte, error) {
	return f.Bucket.Get(f.begin(ctx, "get", key), key)
}

func (f *freezer) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	return f.Bucket.GetRange(f.begin(ctx, "get", key), key, offset, length)
}

func (f *freezer) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	return f.Bucket.Stat(f.begin(ctx, "stat", key), key)
}

func (f *freezer) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	return f.Bucket.List(f.begin(ctx, "list", prefix), prefix, fn, opts...)
}

func (f *freezer) ListDirs(ctx context.Context, prefix string, fn func(string) error) error {
	return f.Bucket.ListDirs(f.begin(ctx, "list", prefix), prefix, fn)
}

// testCancelPeriod is the cancel period of the stores that newDeletes returns.
const testCancelPeriod = 30 * time.Minute

func (w *world) newDeletes(b objstore.Bucket) *deletes.Store {
	cfg := deletes.DefaultConfig
	cfg.Directory, cfg.Linger, cfg.CancelPeriod = w.t.TempDir(), 4*testResync, testCancelPeriod
	requests, err := deletes.New(cfg, deletes.Deps{Bucket: b, Limits: w.limits})
	require.NoError(w.t, err)
	return requests
}

// member returns the compactor of another process, which reaches the world's bucket through b.
func (w *world) member(id string, b objstore.Bucket) *Compactor {
	b = objstore.Guarded(b)
	chunks, err := store.New(store.Deps{
		Periods: w.periods,
		Stores:  map[string]store.ObjectStore{schema.Filesystem: {Bucket: b, Filesystem: true}},
		Index:   w.ship,
	})
	require.NoError(w.t, err)
	cfg, deps := w.cfg, w.deps
	cfg.ID, cfg.Directory = id, w.t.TempDir()
	deps.Bucket, deps.Chunks, deps.Deletes = func(int) objstore.Bucket { return b }, chunks, w.newDeletes(b)
	c, err := New(cfg, deps)
	require.NoError(w.t, err)
	return c
}

// watch starts a watch of the world's bucket, which runs until the end of the test.
func (w *world) watch() *leader.Watch {
	watch := leader.NewWatch(w.cfg.Leader(), []objstore.Bucket{w.bucket}, slog.New(slog.DiscardHandler))
	go func() { _ = watch.Run(w.t.Context()) }()
	synctest.Wait()
	return watch
}

// textsIn returns the sorted texts that a new member finds in the bucket b. A member that has no requests to apply
// sees what Loki would.
func (w *world) textsIn(b objstore.Bucket, requests *deletes.Store) []string {
	w.t.Helper()
	reader := &world{t: w.t, periods: w.periods, bucket: b, older: w.older}
	reader.openReaders()
	filters := func(string) deletes.Filters { return deletes.Filters{} }
	if requests != nil {
		require.NoError(w.t, requests.Refresh(w.t.Context()))
		filters = requests.Filters
	}
	texts := []string{}
	for _, l := range linesOf(w.t, deletes.QueryFilter(reader.store, filters), "acme") {
		texts = append(texts, l[strings.LastIndexByte(l, ' ')+1:])
	}
	slices.Sort(texts)
	return texts
}

// pushAgain stores an entry as the ingester does, which avoids the keys of condemned and of rewritten chunks.
func (w *world) pushAgain(watch *leader.Watch, name string, e model.Entry) {
	require.NoError(w.t, w.deletes.Refresh(w.t.Context()))
	b := chunk.NewBuilder(chunk.Version4)
	require.NoError(w.t, b.Append(e.Timestamp, []byte(e.Line), nil))
	c := b.Chunk()
	c.Tenant, c.Labels, c.Fingerprint = "acme", app(name), schema.Fingerprint(app(name))
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy})
	if key := schema.ContentKey(ref); watch.Condemned(key) || w.deletes.WasRewritten("acme", key) {
		object, ref, err = chunk.Marshal(c, chunk.Options{Encoding: compress.None})
	}
	require.NoError(w.t, err)
	require.NoError(w.t, w.store.PutChunk(w.t.Context(), ref, object, app(name)))
	w.flush()
}

// TestFrozenPass freezes a leader at each of its requests in turn, while it merges chunks, applies retention and a
// delete request, and removes what is left over. A successor does more of all that. Then the leader goes on.
func TestFrozenPass(t *testing.T) {
	inBothStores(t, func(t *testing.T, index string) {
		t.Parallel()
		var requests []string
		synctest.Test(t, func(t *testing.T) { requests = freezeAt(t, index, -1, false) })
		for _, prefix := range []string{
			"put acme/", "delete acme/", "put index/index_", "delete index/index_", "put index/delete_requests/",
			"put " + manifestPrefix, "delete " + manifestPrefix, "put " + marksPrefix, "delete " + marksPrefix,
			"put " + retentionKey, "put __logstore__/deletes/replaced/", "delete __logstore__/deletes/add/",
		} {
			reached := slices.ContainsFunc(requests, func(r string) bool { return strings.HasPrefix(r, prefix) })
			require.True(t, reached, prefix)
		}
		cases := 0
		for n, request := range requests {
			// After a read the guard stops the next write, so the writes are what differs. The index stores take turns
			// at them, except for those of the index. A soak takes all requests.
			write := strings.HasPrefix(request, "put") || strings.HasPrefix(request, "delete")
			indexWrite := strings.HasPrefix(request, "put index/")
			turn := (n%2 == 0) == (index == schema.StoreTSDB)
			if !soak() && !indexWrite && (!write || !turn) {
				continue
			}
			for _, early := range []bool{false, true} {
				if early && !soak() && !indexWrite {
					continue
				}
				cases++
				if testing.Short() && cases%6 != 1 {
					continue // No skip: names differ between runs, so the summary would miss the test in the whole run.
				}
				t.Run(fmt.Sprintf("%d early=%v %s", n, early, request), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { freezeAt(t, index, n, early) })
				})
			}
		}
	})
}

// freezeAt freezes the leader at its request with the number n, and returns its requests. With early the leader thaws
// as soon as the successor has processed its delete request, and otherwise when the successor has nothing left to do.
func freezeAt(t *testing.T, index string, n int, early bool) []string {
	w := newWorldIn(t, index, func(cfg *Config, l *limits.Limits) {
		cfg.RetentionEnabled, cfg.MergeAfter, cfg.DeleteDelay = true, 24*time.Hour, time.Minute
		cfg.ShortenAfter, cfg.DeleteWorkers = time.Minute, 1
		l.RetentionPeriod = 20 * 24 * time.Hour
	})
	w.deletes = w.newDeletes(w.bucket)
	w.deps.Deletes = w.deletes
	w.restart()
	time.Sleep(12 * time.Hour)
	at := time.Now().Add(-3 * 24 * time.Hour)
	from, to := at.Add(-time.Hour), at.Add(time.Hour)
	w.put("acme", app("a"), line(at, "secret1"), line(at.Add(time.Second), "plain1"))
	w.put("acme", app("a"), line(at.Add(time.Minute), "secret2"), line(at.Add(2*time.Minute), "plain2"))
	w.put("acme", app("again"), line(at, "again"))
	w.put("acme", app("kept"), line(at, "kept"))
	w.put("acme", app("old"), line(at.Add(-30*24*time.Hour), "expired"))
	w.flush()
	w.delete("acme", `{app="again"}`, from, to)
	time.Sleep(testCancelPeriod)
	cancelled := w.delete("acme", `{app="kept"}`, from, to)

	count := 0
	f := newFreezer(w.bucket, func(string) bool { count++; return count-1 == n })
	former, ended := w.member("leader", f), make(chan struct{})
	go func() {
		defer close(ended)
		for former.RunOnce(t.Context()) == nil && !closed(f.frozen) && !former.next.at.IsZero() {
			select {
			case <-f.frozen:
				return
			case <-time.After(max(time.Until(former.next.at), time.Second)):
			}
		}
	}()
	select {
	case <-f.frozen:
	case <-ended:
		require.Negative(t, n, "the leader has ended before it was frozen")
		return f.requests
	}

	require.NoError(t, w.deletes.Cancel(t.Context(), "acme", cancelled, false))
	w.delete("acme", `{app="a"} |= "secret"`, from, to)
	time.Sleep(testCancelPeriod)
	w.run()
	require.Equal(t, "processed,processed", w.status("acme"))
	if !early {
		w.settle()
		w.run()
	}
	watch := w.watch()
	w.pushAgain(watch, "again", line(at, "again"))
	close(f.thawed)
	<-ended
	for _, request := range f.late {
		require.Contains(t, request, lockPrefix, "a write began after the end of the lease")
	}

	want := []string{"again", "kept", "plain1", "plain2"}
	got := w.textsIn(watch.WithoutRevoked(w.bucket)[0], w.newDeletes(w.bucket))
	if early { // Retention takes effect when the superseded files are removed.
		got = slices.DeleteFunc(got, func(text string) bool { return text == "expired" })
	}
	require.Equal(t, want, got, "after the thaw")
	require.Equal(t, "processed,processed", w.status("acme"))

	// The former leader never runs again. Kept marks of its late chunks fall due.
	time.Sleep(time.Hour)
	w.settle()
	w.check()
	require.Equal(t, want, w.textsIn(w.bucket, nil), "as Loki reads the index")
	for _, key := range w.keys("__logstore__/deletes/") {
		require.NoError(t, w.bucket.Delete(t.Context(), key))
	}
	require.Equal(t, "processed,processed", w.status("acme"), "as Loki reads the delete requests")
	return nil
}

func soak() bool { return os.Getenv("LOGSTORE_SOAK") != "" }
