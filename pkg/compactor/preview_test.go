package compactor

import (
	"bytes"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
)

func (w *world) chunkBytes(tenant string) (total int64) {
	require.NoError(w.t, w.bucket.List(w.t.Context(), tenant+"/", func(o objstore.ObjectInfo) error {
		total += o.Size
		return nil
	}))
	return total
}

func (w *world) captureLog() *bytes.Buffer {
	var out bytes.Buffer
	w.deps.Logger = slog.New(slog.NewTextHandler(&out, nil))
	w.restart()
	return &out
}

// The preview, the forecast of the leader and the status of another member agree with what is deleted afterwards.
func TestPreviewIsWhatExpires(t *testing.T) {
	inBothStores(t, func(t *testing.T, store string) {
		synctest.Test(t, func(t *testing.T) {
			w := newRetainingWorld(t, store)
			w.cfg.ShortenAfter = time.Hour
			log := w.captureLog()
			w.put("acme", app("a"), line(daysAgo(10), "first"), line(daysAgo(9), "overnight"))
			w.put("acme", app("a"), line(daysAgo(5), "second"))
			w.put("acme", app("b"), line(daysAgo(5), "third"))
			w.put("acme", app("audit"), line(daysAgo(20), "audit"))
			w.put("acme", app("a"), line(daysAgo(1), "young"))
			w.put("young", app("a"), line(daysAgo(1), "young"))
			w.flush()
			w.settle()
			before, keys := w.chunkBytes("acme"), w.keys("")

			w.retain(3*oneDay,
				limits.StreamRetention{Selector: `{app="audit"}`, Period: 100 * oneDay},
				limits.StreamRetention{Selector: `{app="adit"}`, Period: 100 * oneDay})
			preview, err := w.member("tool", w.bucket).Preview(t.Context())
			require.NoError(t, err)
			require.Equal(t, keys, w.keys(""), "a preview writes nothing")
			require.Len(t, preview.Warnings, 1)
			require.Contains(t, preview.Warnings[0], `{app="adit"}`)

			from := time.Now().Add(time.Hour).UTC()
			w.runFor(55 * time.Minute)
			require.Len(t, w.stored(), 6)
			forecast := w.member("other", w.bucket).Report(t.Context()).Retention.Forecast
			require.Equal(t, *preview, forecast.Expiry)
			require.Equal(t, from, forecast.From)
			require.Equal(t, forecast, w.comp.Report(t.Context()).Retention.Forecast)
			require.Contains(t, log.String(), `msg="logs are about to expire" tenant=acme`)
			pending := testutil.ToFloat64(w.comp.metrics.pendingBytes)

			w.settle()
			require.Equal(t, []string{"audit", "young"}, w.stored())
			require.Equal(t, []Loss{{
				Tenant:   "acme",
				Days:     3,
				FirstDay: dayText(day(from.Add(-10 * oneDay))),
				LastDay:  dayText(day(from.Add(-5 * oneDay))),
				Streams:  2,
				Chunks:   3,
				Bytes:    before - w.chunkBytes("acme"),
			}}, preview.Losses)
			require.EqualValues(t, preview.Losses[0].Bytes, pending)
			require.Zero(t, testutil.CollectAndCount(w.comp.metrics.pendingBytes))
			require.Nil(t, w.comp.Status().Retention.Forecast)
		})
	})
}

func TestEveryChangeThatDeletesMoreWaits(t *testing.T) {
	turn := func(on bool) func(w *world) { return func(w *world) { w.cfg.RetentionEnabled = on } }
	bound := func(size int64) func(w *world) { return func(w *world) { w.cfg.MaxBytes = size } }
	for name, steps := range map[string][]func(w *world){
		"first retention":    {turn(true)},
		"turned on again":    {turn(true), turn(false), turn(true)},
		"first size bound":   {bound(1)},
		"lowered size bound": {bound(1 << 30), bound(1)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorldIn(t, schema.StoreBoltDB, func(cfg *Config, l *limits.Limits) {
					cfg.ShortenAfter, l.RetentionPeriod = time.Hour, oneDay
				})
				for _, step := range steps[:len(steps)-1] {
					step(w)
					w.restart()
					w.settle()
				}
				w.put("acme", app("a"), line(daysAgo(5), "old"))
				w.flush()

				steps[len(steps)-1](w)
				log := w.captureLog()
				w.runFor(30 * time.Minute)
				w.restart()
				w.runFor(30 * time.Minute)
				require.Empty(t, w.keys(marksPrefix))
				require.Contains(t, log.String(), "retention shortened")
				w.run()
				require.NotEmpty(t, w.keys(marksPrefix))
			})
		})
	}
}
