//go:build unix

package compactor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/objstore/objstoretest"
)

// newRefusingWorld returns a world whose compactor gets an error for each GET of a chunk of the stream "cold".
func newRefusingWorld(t *testing.T, index string) (w *world, refusal *error) {
	w, refusal = newRetainingWorld(t, index), new(error)
	cold := fmt.Sprintf("acme/%x/", schema.Fingerprint(app("cold")))
	w.cfg.MergeAfter = oneDay
	w.comp = w.member("compactor", &gatedReads{Bucket: w.bucket, check: func(verb, key string) error {
		if verb == "get" && strings.HasPrefix(key, cold) {
			return *refusal
		}
		return nil
	}})
	return w, refusal
}

var (
	errArchived = &objstore.RequestError{Status: 403, Code: "InvalidObjectState", Err: objstore.ErrArchived}
	errInternal = &objstore.RequestError{Status: 500, Code: "InternalError"}
)

func TestUnreadableChunkHoldsUpNoMergeOrExpiry(t *testing.T) {
	for _, cause := range []error{errArchived, errInternal} {
		inBothStores(t, func(t *testing.T, index string) {
			synctest.Test(t, func(t *testing.T) {
				w, refusal := newRefusingWorld(t, index)
				for _, name := range []string{"cold", "dev", "web"} {
					w.put("acme", app(name), line(daysAgo(10), name+"1"))
					w.put("acme", app(name), line(daysAgo(10).Add(time.Second), name+"2"))
				}
				w.flush()
				w.retain(0, limits.StreamRetention{Selector: `{app="dev"}`, Period: oneDay})
				*refusal = cause
				for range 3 {
					err := w.comp.RunOnce(t.Context())
					require.Equal(t, errors.Is(cause, errInternal), err != nil, "only a retry may help: %v", err)
					time.Sleep(w.cfg.chunkDelay())
				}
				require.Equal(t, []string{"cold1", "cold2", "web1", "web2"}, w.stored())
				require.Len(t, w.chunkKeys(), 3)
			})
		})
	}
}

func TestUnreadableChunkHoldsUpOnlyItsDeleteRequests(t *testing.T) {
	for name, place := range map[string]func(w *world){
		"indexed": func(w *world) { w.flush() },
		"expired": func(w *world) {
			w.flush()
			w.retain(oneDay)
			w.runFor(10 * time.Minute)
		},
		"orphan": func(*world) {},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, refusal := newRefusingWorld(t, schema.StoreTSDB)
				cold, warm := daysAgo(10), daysAgo(10).Add(time.Hour)
				w.put("acme", app("cold"), line(cold, "secret"), line(cold.Add(time.Second), "cold"))
				w.put("acme", app("warm"), line(warm, "secret"), line(warm.Add(time.Second), "warm"))
				place(w)
				w.delete("acme", `{app="cold"} |= "secret"`, cold, cold.Add(time.Minute))
				time.Sleep(time.Second)
				w.delete("acme", `{app="warm"} |= "secret"`, warm, warm.Add(time.Minute))
				time.Sleep(testCancelPeriod + time.Second)

				w.endOrphanWait()
				*refusal = errArchived
				for range 2 {
					require.ErrorIs(t, w.comp.RunOnce(t.Context()), objstore.ErrArchived)
					require.Equal(t, "received,processed", w.status("acme"))
				}
				*refusal = nil
				w.retain(0)
				w.settle()
				require.Equal(t, "processed,processed", w.status("acme"))
				require.NotContains(t, w.stored(), "secret")
			})
		})
	}
}

// newDirectoryWorld returns a world in a directory that also has unreadable directories of other programs.
func newDirectoryWorld(t *testing.T) (w *world, root string) {
	objstoretest.DropRoot(t)
	root = t.TempDir()
	b, err := filesystem.New(filesystem.Config{Directory: root})
	require.NoError(t, err)
	objstoretest.Forbid(t, filepath.Join(root, "lost+found"))
	objstoretest.Forbid(t, filepath.Join(root, ".snapshots"))
	// The files have the times of the real clock, and must not count as young.
	time.Sleep(time.Until(time.Date(2200, 1, 1, 12, 0, 0, 0, time.UTC)))
	w = newWorldOn(t, b, schema.Periods{schema.DefaultPeriod}, func(cfg *Config, _ *limits.Limits) {
		cfg.RetentionEnabled, cfg.MaxBytes = true, 1<<30
	})
	return w, root
}

func TestUnreadableDirectoryOfChunksHoldsUpOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, root := newDirectoryWorld(t)
		for _, tenant := range []string{"acme", "beta"} {
			w.put(tenant, app("a"), line(daysAgo(20), "old"))
			w.put(tenant, app("a"), line(daysAgo(2), "secret"), line(daysAgo(2).Add(time.Second), "plain"))
			w.delete(tenant, `{app=~".+"} |= "secret"`, daysAgo(3), daysAgo(1))
		}
		closed := w.put("acme", app("closed"), line(daysAgo(20), "old"))
		w.flush()
		allow := objstoretest.Forbid(t, filepath.Join(root, fmt.Sprintf("acme/%x", closed.Fingerprint)))
		w.retain(10 * oneDay)
		time.Sleep(25 * time.Hour)
		for range 3 {
			require.ErrorIs(t, w.comp.RunOnce(t.Context()), os.ErrPermission)
			time.Sleep(w.cfg.chunkDelay())
		}
		require.Equal(t, "received", w.status("acme"), "the directory may have an orphan with such lines")
		require.Equal(t, "processed", w.status("beta"))
		allow()
		require.Len(t, slices.Concat(w.keys("acme/"), w.keys("beta/")), 3, "two rests and the unreadable chunk")

		w.settle()
		require.Equal(t, "processed", w.status("acme"))
		require.Len(t, w.keys("acme/"), 1)
	})
}

func TestUnreadableTableHoldsUpOnlyItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, root := newDirectoryWorld(t)
		for _, age := range []int{20, 15, 5} {
			w.put("acme", app("a"), line(daysAgo(age), fmt.Sprint("day", age)))
		}
		w.flush()
		w.delete("acme", `{app="a"}`, daysAgo(6), daysAgo(4))
		allow := objstoretest.Forbid(t, filepath.Join(root, "index", w.periods[0].Table(day(daysAgo(5)))))
		w.retain(10 * oneDay)
		time.Sleep(25 * time.Hour)
		for range 3 {
			require.ErrorIs(t, w.comp.RunOnce(t.Context()), os.ErrPermission)
			time.Sleep(w.cfg.chunkDelay())
		}
		require.Equal(t, "received", w.status("acme"))
		allow()
		require.Equal(t, []string{"day5"}, w.stored())
		require.Len(t, w.keys("acme/"), 1)
	})
}

// The forecast has the readable days. A preview may run as another user than the store, so it must not seem complete.
func TestForecastBesideAnUnreadableTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, root := newDirectoryWorld(t)
		w.cfg.ShortenAfter = time.Hour
		w.restart()
		for _, age := range []int{20, 15} {
			w.put("acme", app("a"), line(daysAgo(age), "old"))
		}
		w.flush()
		w.retain(10 * oneDay)
		_, err := w.comp.Preview(t.Context())
		require.NoError(t, err)

		objstoretest.Forbid(t, filepath.Join(root, "index", w.periods[0].Table(day(daysAgo(15)))))
		require.ErrorIs(t, w.comp.RunOnce(t.Context()), os.ErrPermission)
		forecast := w.comp.Status().Retention.Forecast
		require.NotNil(t, forecast)
		require.Equal(t, 1, forecast.Losses[0].Days)
		_, err = w.comp.Preview(t.Context())
		require.ErrorIs(t, err, os.ErrPermission)
	})
}
