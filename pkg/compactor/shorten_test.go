package compactor

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

// TestShorterRetentionHolds shortens retention in all ways in which it happens by mistake. Nothing is removed until the
// shorter retention has been in force for a while, even if the compactor restarts.
func TestShorterRetentionHolds(t *testing.T) { inBothStores(t, testShorterRetentionHolds) }

func testShorterRetentionHolds(t *testing.T, store string) {
	const d = 24 * time.Hour
	long, short := limits.DefaultLimits(), limits.DefaultLimits()
	long.RetentionPeriod, short.RetentionPeriod = 300*d, 3*d
	forever := limits.DefaultLimits()
	streams := limits.DefaultLimits()
	streams.RetentionPeriod = 300 * d
	streams.RetentionStream = []limits.StreamRetention{{Selector: `{app="a"}`, Priority: 1, Period: d}}
	for name, c := range map[string]struct{ before, after limits.Limits }{
		"period": {long, short}, "forever": {forever, short}, "streams": {long, streams}, "rules gone": {func() limits.Limits {
			l := short
			l.RetentionStream = []limits.StreamRetention{{Selector: `{app="a"}`, Priority: 1, Period: 300 * d}}
			return l
		}(), short},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorldIn(t, store, func(cfg *Config, l *limits.Limits) {
					cfg.RetentionEnabled, cfg.ShortenAfter = true, time.Hour
					*l = c.after
				})
				var out bytes.Buffer
				w.deps.Logger = slog.New(slog.NewTextHandler(&out, nil))
				w.restart()
				require.NoError(t, w.limits.Reload(map[string]limits.Limits{"audit": c.before}))
				w.settle()
				for _, age := range []int{5, 20} {
					w.put("audit", app("a"), line(time.Now().Add(-time.Duration(age)*d), fmt.Sprint("age ", age)))
				}
				w.flush()
				w.run()
				require.Len(t, w.lines("audit"), 2)
				require.NotContains(t, out.String(), "retention shortened")

				// The tenant's overrides are missing for half an hour: the defaults apply to it.
				require.NoError(t, w.limits.Reload(nil))
				for range 3 {
					w.run()
					w.restart()
					time.Sleep(10 * time.Minute)
				}
				require.NoError(t, w.limits.Reload(map[string]limits.Limits{"audit": c.before}))
				time.Sleep(time.Hour)
				w.run()
				require.Len(t, w.lines("audit"), 2)
				require.Equal(t, 1, strings.Count(out.String(), "retention shortened"), out.String())

				// This time the change is intended.
				require.NoError(t, w.limits.Reload(nil))
				w.run()
				time.Sleep(59 * time.Minute)
				w.run()
				require.Len(t, w.lines("audit"), 2)
				time.Sleep(time.Minute)
				w.settle()
				require.Empty(t, w.lines("audit"))
				w.check()
			})
		})
	}
}

// TestDamagedRetention damages the stored retention: nothing is removed until the limits have been in force for a while.
func TestDamagedRetention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const d = 24 * time.Hour
		w := newWorld(t, func(cfg *Config, l *limits.Limits) {
			cfg.RetentionEnabled, cfg.ShortenAfter = true, time.Hour
			l.RetentionPeriod = 3 * d
		})
		w.run()
		require.NoError(t, w.bucket.Put(t.Context(), retentionKey, make([]byte, 100)))
		w.put("acme", app("a"), line(time.Now().Add(-5*d), "old"))
		w.flush()
		w.run()
		require.Len(t, w.lines("acme"), 1)
		time.Sleep(time.Hour)
		w.settle()
		require.Empty(t, w.lines("acme"))
	})
}

// TestMemberAway has a delete request wait for an unresponsive member. That is no failure, and is logged once.
func TestMemberAway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, func(cfg *Config, _ *limits.Limits) { cfg.RetentionEnabled = true })
		var out bytes.Buffer
		w.deps.Logger = slog.New(slog.NewTextHandler(&out, nil))
		away := true
		w.deps.Flush = func(context.Context) error {
			if away {
				return fmt.Errorf("%w: member b", ErrUnresponsive)
			}
			return nil
		}
		w.restart()
		at := time.Now().Add(-3 * 24 * time.Hour)
		w.put("acme", app("a"), line(at, "x"), line(at.Add(time.Second), "y"))
		w.flush()
		w.delete("acme", `{app="a"} |= "x"`, at.Add(-time.Hour), at.Add(time.Hour))
		time.Sleep(25 * time.Hour)
		for range 5 {
			w.run()
		}
		const processed = "delete request processed"
		require.NotContains(t, out.String(), processed)
		require.Equal(t, 1, strings.Count(out.String(), "peer unresponsive"), out.String())
		away = false
		w.settle()
		require.Contains(t, out.String(), processed)
	})
}

// TestRetentionFormat reads the objects of 0.6.0 and 0.17.0, and writes the latter without its outer rules.
func TestRetentionFormat(t *testing.T) {
	const earlier = `{"version":1,"defaults":{"period":2592000000},"tenants":{"audit":{"period":31536000000,` +
		`"streams":[{"selector":"{app=\"a\"}","priority":1,"period":86400000}],"next":{"period":259200000},"since":1767225600000}}}`
	o, err := parseRetention([]byte(earlier))
	require.NoError(t, err)
	require.Len(t, o.Current, 1)
	require.Equal(t, "3d", o.Current[0].For("audit").String())
	require.Equal(t, `1y, {app="a"} 1d`, o.Replaced[0].Policy.For("audit").String())
	require.EqualValues(t, 1767225600000, o.Replaced[0].At)
	require.Equal(t, "30d", o.Current[0].For("acme").String())

	const text = `{"version":1,"defaults":{"period":2592000000},"current":[{"defaults":{"period":259200000},"max_bytes":1048576}],` +
		`"replaced":[{"policy":{"defaults":{"period":2592000000}},"at":1767225600000}],"writer":"ABC"}`
	o, err = parseRetention([]byte(text))
	require.NoError(t, err)
	require.Equal(t, []string{"30d"}, o.status().InForce)
	require.Equal(t, "3d, max_bytes 1.0 MiB", o.Current[0].String())
	written, err := json.Marshal(&o)
	require.NoError(t, err)
	require.Equal(t, strings.Replace(text, `"defaults":{"period":2592000000},`, "", 1), string(written))
}
