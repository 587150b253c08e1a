package compactor

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/failpoint"
	"logstore/internal/testshort"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
)

const oneDay = 24 * time.Hour

// newRetainingWorld returns a world with retention and delete requests, at noon.
func newRetainingWorld(t *testing.T, store string) *world {
	w := newWorldIn(t, store, func(cfg *Config, _ *limits.Limits) { cfg.RetentionEnabled = true })
	w.deletes = w.newDeletes(w.bucket)
	w.deps.Deletes = w.deletes
	w.restart()
	time.Sleep(12 * time.Hour)
	return w
}

func (w *world) retain(period time.Duration, streams ...limits.StreamRetention) {
	l := limits.DefaultLimits()
	l.RetentionPeriod, l.RetentionStream = period, streams
	require.NoError(w.t, w.limits.Replace(l, nil))
}

// runFor runs a pass each five minutes.
func (w *world) runFor(d time.Duration) {
	w.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(5 * time.Minute) {
		w.run()
	}
}

// stored returns the texts of tenant acme that the index references, without the help of delete requests.
func (w *world) stored() []string { return w.textsIn(w.bucket, nil) }

func daysAgo(n int) time.Time { return time.Now().Add(-time.Duration(n) * oneDay) }

func TestUndoRestoresTheSameRows(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		synctest.Test(t, func(t *testing.T) {
			w := newRetainingWorld(t, store)
			odd := labels.FromStrings("app", "a \"b\"\n\xff", "é", "ü")
			w.put("acme", odd, line(daysAgo(10), "odd"))
			w.put("acme", app("a"), line(daysAgo(10), "first"), line(daysAgo(9), "overnight"))
			w.put("other", app("a"), line(daysAgo(10), "other"))
			w.put("acme", app("a"), line(daysAgo(1), "young"))
			w.flush()
			w.settle()
			tables := []int64{day(daysAgo(10)), day(daysAgo(9))}
			rows := [][]string{w.rows(tables[0]), w.rows(tables[1])}

			w.retain(3 * oneDay)
			w.runFor(time.Hour)
			require.Equal(t, []string{"young"}, w.stored())
			require.Empty(t, w.rows(tables[0]))

			w.retain(30 * oneDay)
			w.settle()
			require.Equal(t, []string{"first", "odd", "overnight", "young"}, w.stored())
			require.Equal(t, rows, [][]string{w.rows(tables[0]), w.rows(tables[1])})
			require.Empty(t, w.keys(allMarksPrefix))
			w.check()
		})
	})
}

func TestUndoRestoresOnlyWhatIsKept(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		synctest.Test(t, func(t *testing.T) {
			w := newRetainingWorld(t, store)
			w.put("acme", app("audit"), line(daysAgo(20), "audit20"))
			w.put("acme", app("web"), line(daysAgo(20), "web20"))
			w.put("acme", app("web"), line(daysAgo(5), "web5"))
			w.flush()
			w.retain(3 * oneDay)
			w.runFor(time.Hour)

			w.retain(10*oneDay, limits.StreamRetention{Selector: `{app="audit"}`, Period: 100 * oneDay})
			w.runFor(time.Hour + 15*time.Minute)
			require.Equal(t, []string{"audit20", "web5"}, w.stored())
			require.Len(t, w.chunkKeys(), 2, "the chunk that stays expired keeps its time")
			w.settle()
			w.check()
		})
	})
}

// The correction may come with a restart that takes longer than the delay, and may turn retention off altogether.
func TestUndoAfterTheMarksAreDue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRetainingWorld(t, schema.StoreBoltDB)
		w.put("acme", app("a"), line(daysAgo(5), "old"))
		w.flush()
		w.retain(oneDay)
		w.runFor(time.Hour)
		time.Sleep(oneDay)

		// While the rows cannot be published, the sweep leaves the chunk alone.
		w.cfg.RetentionEnabled, w.deps.Deletes = false, nil
		failing := w.member("compactor", &refusing{Bucket: w.bucket, prefix: "index/index_"})
		require.Error(t, failing.RunOnce(t.Context()))
		require.Len(t, w.chunkKeys(), 1)

		w.restart()
		w.settle()
		require.Equal(t, []string{"old"}, w.stored())
	})
}

// refusing is a bucket that fails the puts below a prefix.
type refusing struct {
	objstore.Bucket
	prefix string
}

func (r *refusing) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if strings.HasPrefix(key, r.prefix) {
		return errors.New("refused")
	}
	return r.Bucket.Put(ctx, key, body, opts...)
}

func TestSecondExpiryHasItsOwnDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRetainingWorld(t, schema.StoreBoltDB)
		w.put("acme", app("a"), line(daysAgo(5), "old"))
		w.flush()
		time.Sleep(3 * time.Hour)
		for range 3 {
			w.retain(oneDay)
			w.runFor(90 * time.Minute)
			require.Empty(t, w.stored())
			w.retain(0)
			w.runFor(10 * time.Minute)
			require.Equal(t, []string{"old"}, w.stored())
		}
	})
}

func TestUndoBringsNoDeletedLineBack(t *testing.T) {
	for name, process := range map[string]func(w *world){
		"processed while the chunks are expired": func(w *world) { w.runFor(20 * time.Minute) },
		"removed after it was processed": func(w *world) {
			w.runFor(20 * time.Minute)
			for _, r := range w.deletes.Requests("acme") {
				require.NoError(w.t, w.deletes.Cancel(w.t.Context(), "acme", r.ID, true))
			}
		},
		"removed after the delay was lowered": func(w *world) {
			w.cfg.DeleteDelay = 30 * time.Minute
			w.restart()
			w.runFor(20 * time.Minute)
			for _, r := range w.deletes.Requests("acme") {
				require.NoError(w.t, w.deletes.Cancel(w.t.Context(), "acme", r.ID, true))
			}
		},
		"processed by an earlier release": func(w *world) {
			var parts []deletes.Part
			for _, f := range w.deletes.Due(0) {
				parts = append(parts, f.Part)
			}
			require.NoError(w.t, w.deletes.MergeEvents(w.t.Context(), parts, func() error { return nil }))
		},
		"processed in the pass of the undo": func(*world) {},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "processed in the pass of the undo" {
				testshort.Skip(t)
			}
			inBothStores(t, func(t *testing.T, store string) {
				synctest.Test(t, func(t *testing.T) {
					w := newRetainingWorld(t, store)
					w.put("acme", app("a"), line(daysAgo(6), "secret1"), line(daysAgo(5), "plain1"))
					w.put("acme", app("b"), line(daysAgo(5), "secret2"))
					w.put("acme", app("c"), line(daysAgo(5), "plain2"))
					w.put("acme", app("whole"), line(daysAgo(5), "whole"))
					w.flush()
					w.retain(oneDay)
					w.runFor(20 * time.Minute)
					w.delete("acme", `{app=~".+"} |= "secret"`, daysAgo(7), daysAgo(4))
					w.delete("acme", `{app="whole"}`, daysAgo(7), daysAgo(4))
					time.Sleep(testCancelPeriod + time.Second)
					process(w)

					w.retain(0)
					w.run()
					require.Equal(t, []string{"plain1", "plain2"}, w.stored())
					w.settle()
					require.Equal(t, []string{"plain1", "plain2"}, w.stored())
					require.NotContains(t, w.status("acme"), "received")
					w.check()
				})
			})
		})
	}
}

func TestUndoRestoresLinesPushedAfterTheirDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRetainingWorld(t, schema.StoreBoltDB)
		at := daysAgo(5)
		w.put("acme", app("a"), line(at, "wrong"))
		w.flush()
		w.delete("acme", `{app="a"}`, at.Add(-time.Hour), at.Add(time.Hour))
		w.runFor(time.Hour)
		w.put("acme", app("a"), line(at, "right"))
		w.flush()

		w.retain(oneDay)
		w.runFor(30 * time.Minute)
		require.Empty(t, w.stored())
		w.retain(0)
		w.settle()
		require.Equal(t, []string{"right"}, w.stored())
	})
}

// A mark has no effect on a chunk that a table names. Such marks are left when a merge yields one of its sources again.
func TestUndoIgnoresMarksFromBeforeTheExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRetainingWorld(t, schema.StoreBoltDB)
		w.cfg.MergeAfter = oneDay
		w.restart()
		at := daysAgo(5)
		w.put("acme", app("a"), line(at, "x"))
		for range 2 {
			w.put("acme", app("a"), line(at.Add(time.Second), "y"))
			w.flush()
			w.runFor(15 * time.Minute)
		}

		// The mark of the merge becomes due while the chunk is expired.
		w.runFor(time.Hour)
		w.retain(oneDay)
		w.runFor(90 * time.Minute)
		require.Empty(t, w.stored())
		w.retain(0)
		w.settle()
		require.Equal(t, []string{"x", "y"}, w.stored())
		w.check()
	})
}

// A chunk is replaced while it is expired. Later its lines are pushed again, which yields the same chunk.
func TestUndoRestoresAReplacedChunkThatWasPushedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRetainingWorld(t, schema.StoreBoltDB)
		at := daysAgo(5)
		push := func() {
			w.put("acme", app("a"), line(at, "again"))
			w.flush()
		}
		push()
		w.retain(oneDay)
		w.runFor(20 * time.Minute)
		w.delete("acme", `{app="a"}`, at.Add(-time.Hour), at.Add(time.Hour))
		w.runFor(testCancelPeriod + 20*time.Minute)
		require.NotContains(t, w.status("acme"), "received")

		push()
		w.runFor(20 * time.Minute)
		require.Empty(t, w.stored())
		w.retain(0)
		w.settle()
		require.Equal(t, []string{"again"}, w.stored())
		w.check()
	})
}

func TestUndoIsRepeatedAfterACrash(t *testing.T) {
	for _, point := range []string{"compactor/uploaded", "compactor/marked", "compactor/manifest"} {
		t.Run(point, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newRetainingWorld(t, schema.StoreTSDB)
				w.put("acme", app("a"), line(daysAgo(6), "x"), line(daysAgo(5), "y"))
				w.flush()
				w.retain(oneDay)
				w.runFor(time.Hour)

				w.retain(0)
				disable, err := failpoint.Enable(point, "error")
				require.NoError(t, err)
				require.ErrorIs(t, w.comp.RunOnce(t.Context()), failpoint.ErrInjected)
				disable()
				time.Sleep(3 * time.Hour)
				w.restart()
				w.settle()
				require.Equal(t, []string{"x", "y"}, w.stored())
				require.Empty(t, w.keys(allMarksPrefix))
				w.check()
			})
		})
	}
}

// A frozen leader has begun to remove an expired chunk. Its late request must not hit the restored lines.
func TestUndoAvoidsCondemnedKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRetainingWorld(t, schema.StoreBoltDB)
		w.put("acme", app("a"), line(daysAgo(5), "old"))
		w.flush()
		w.retain(oneDay)
		w.runFor(time.Hour)
		time.Sleep(2 * time.Hour)

		f := newFreezer(w.bucket, func(request string) bool { return strings.HasPrefix(request, "delete acme/") })
		former, ended := w.member("leader", f), make(chan error)
		go func() { ended <- former.RunOnce(t.Context()) }()
		<-f.frozen
		time.Sleep(time.Hour)
		w.retain(0)
		w.run()
		close(f.thawed)
		require.Error(t, <-ended)
		w.settle()
		require.Equal(t, []string{"old"}, w.stored())
	})
}

// An earlier release sweeps the marks of expired chunks, and leaves their records.
func TestRecordsWithoutMarksAreRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newRetainingWorld(t, schema.StoreBoltDB)
		w.put("acme", app("a"), line(daysAgo(5), "old"))
		w.flush()
		w.retain(oneDay)
		w.runFor(time.Hour)
		require.Len(t, w.keys(recordPrefix), 1)
		for _, key := range append(w.keys(marksPrefix), w.chunkKeys()...) {
			require.NoError(t, w.bucket.Delete(t.Context(), key))
		}
		w.runFor(2 * time.Hour)
		require.Empty(t, w.keys(recordPrefix))
	})
}
