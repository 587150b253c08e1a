package compactor

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/failpoint"
	"logstore/internal/testshort"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/model"
)

// TestFailpoints fails the compactor at each failpoint, the first and the second time that it gets there, starts a new
// compactor without its state, and requires the same query results and a clean bucket in the end.
func TestFailpoints(t *testing.T) {
	for _, point := range failpoint.Table() {
		if !strings.HasPrefix(point.Name, "compactor/") && point.Name != "deletes/table" && point.Name != "deletes/folded" {
			continue
		}
		for _, c := range testshort.Cases([][2]string{{schema.StoreBoltDB, "error"}, {schema.StoreBoltDB, "2*error"}, {schema.StoreTSDB, "error"}}) {
			t.Run(c[0]+" "+point.Name+"="+c[1], func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { stopAt(t, c[0], point.Name, c[1]) })
			})
		}
	}
}

func stopAt(t *testing.T, store, name, action string) {
	w := newWorldIn(t, store, func(cfg *Config, l *limits.Limits) {
		cfg.RetentionEnabled, cfg.MergeAfter, cfg.DeleteDelay = true, 24*time.Hour, time.Minute
		l.RetentionPeriod = 20 * 24 * time.Hour
	})
	time.Sleep(12 * time.Hour)
	now := time.Now()
	var wide []model.Entry
	for i := range 48 {
		wide = append(wide, line(now.Add(-time.Duration(72+i)*time.Hour), fmt.Sprintf("n=%d", i)))
	}
	w.put("acme", app("wide"), wide...)
	w.fill("acme", "small", now.Add(-5*24*time.Hour), 9)
	w.fill("acme", "old", now.Add(-30*24*time.Hour), 6)
	w.delete("acme", `{app="wide"} |= "n=2"`, now.Add(-20*24*time.Hour), now)
	time.Sleep(time.Hour) // so that the second is processed by a later pass
	w.delete("acme", `{app="small"}`, now.Add(-5*24*time.Hour), now.Add(-5*24*time.Hour+2*time.Minute))
	want := 48 - 11 + 6
	disable, err := failpoint.Enable(name, action)
	require.NoError(t, err)
	defer disable()
	failed := false
	time.Sleep(23*time.Hour + 30*time.Minute)
	for range 60 {
		if err := w.comp.RunOnce(t.Context()); err != nil {
			require.ErrorIs(t, err, failpoint.ErrInjected)
			failed = true
			break
		}
		time.Sleep(time.Minute)
	}
	require.True(t, failed, "the point was never passed")
	disable()
	require.NoError(t, w.deletes.Refresh(t.Context()))
	w.restart()
	visible := func() int {
		n := 0
		for _, l := range w.lines("acme") {
			if !strings.Contains(l, "of old") {
				n++
			}
		}
		return n
	}
	require.Equal(t, want, visible())
	for range 30 {
		time.Sleep(time.Second) // no two passes start at the same instant
		w.run()
		require.Equal(t, want, visible())
		time.Sleep(time.Minute)
	}
	w.settle()
	w.run()
	w.run()
	require.Len(t, w.lines("acme"), want)
	require.NotContains(t, w.status("acme"), "received")
	w.openReaders()
	require.Len(t, linesOf(t, w.store, "acme"), want)
	w.check()
	require.Empty(t, w.keys(marksPrefix))
	require.Empty(t, w.keys(manifestPrefix))
}
