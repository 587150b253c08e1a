package compactor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// newRecordedWorld returns a world with index store tsdb, and the recorder of its requests, which never freezes.
func newRecordedWorld(t *testing.T) (*world, *freezer) {
	t.Helper()
	time.Sleep(time.Until(time.Date(2030, 3, 10, 12, 0, 0, 0, time.UTC)))
	p := schema.DefaultPeriod
	p.Store = schema.StoreTSDB
	recorder := newFreezer(objstoretest.NewMemory(), func(string) bool { return false })
	return newWorldOn(t, objstore.Guarded(recorder), schema.Periods{p}, func(cfg *Config, _ *limits.Limits) {
		cfg.MergeAfter, cfg.RetentionEnabled = time.Hour, true
	}), recorder
}

func (f *freezer) requestsWith(text string) []string {
	return slices.DeleteFunc(slices.Clone(f.requests), func(r string) bool { return !strings.Contains(r, text) })
}

// TestLateLineCostsOnlyItsTenant adds a line to a day whose chunks are merged. No request touches another tenant.
func TestLateLineCostsOnlyItsTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, recorder := newRecordedWorld(t)
		at, app := time.Now().Add(-72*time.Hour), labels.FromStrings("app", "a")
		for _, id := range []string{"bystander", "late"} {
			w.put(id, app, line(at, "one"))
			w.put(id, app, line(at.Add(time.Second), "two"))
		}
		w.flush()
		w.settle()
		w.put("late", app, line(at.Add(time.Minute), "three"))
		w.flush()
		w.restart()
		recorder.requests = nil
		w.settle()
		require.NotEmpty(t, recorder.requestsWith("late/"))
		require.Empty(t, recorder.requestsWith("bystander"))
		require.Len(t, w.chunkKeys(), 2)
		w.openReaders()
		require.Len(t, w.lines("late"), 3)
		require.Len(t, w.lines("bystander"), 2)
	})
}

// TestIdlePassDoesNotGrowWithDays counts the requests for the index of a pass that has nothing to do.
func TestIdlePassDoesNotGrowWithDays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, recorder := newRecordedWorld(t)
		for day := range 12 {
			at := time.Now().Add(time.Duration(-day) * 24 * time.Hour)
			w.put("acme", labels.FromStrings("app", "a"), line(at, fmt.Sprint(day)))
		}
		w.flush()
		w.settle()
		recorder.requests = nil
		w.run()
		require.Len(t, recorder.requestsWith(" index/index_"), 1)
		require.Len(t, recorder.requestsWith("short-index/"), 1)
		require.Zero(t, w.comp.compaction.backlog.Len())
	})
}

// TestLagGrowsWhileWorkWaits freezes a pass at its first read of an index file.
func TestLagGrowsWhileWorkWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, recorder := newRecordedWorld(t)
		w.put("acme", labels.FromStrings("app", "a"), line(time.Now(), "one"))
		w.flush()
		recorder.at = func(request string) bool { return strings.HasPrefix(request, "get index/index_") }
		done := make(chan error)
		go func() { done <- w.comp.RunOnce(t.Context()) }()
		<-recorder.frozen
		time.Sleep(time.Minute)
		require.Equal(t, time.Minute, w.comp.compaction.backlog.Lag())
		close(recorder.thawed)
		require.NoError(t, <-done)
		require.Zero(t, w.comp.compaction.backlog.Lag())
	})
}

// TestWritesOnBehalfOfTheLeader checks that a helper writes only while the leader's lease runs.
func TestWritesOnBehalfOfTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _ := newRecordedWorld(t)
		w.run()
		fence := w.comp.Status().Fence
		w.cfg.ID = "helper"
		w.restart()
		write := func(fence uint64) error { return w.bucket.Put(w.comp.OnBehalfOf(t.Context(), fence), "key", nil) }
		require.NoError(t, write(fence))
		require.ErrorIs(t, write(fence+1), leader.ErrLost)
		time.Sleep(w.cfg.LockTTL)
		require.ErrorIs(t, write(fence), leader.ErrLost, "the lease has ended")
		time.Sleep(w.cfg.LockTTL)
		w.run()
		require.ErrorIs(t, write(fence), leader.ErrLost, "there is a successor")
		require.NoError(t, write(fence+1))
	})
}
