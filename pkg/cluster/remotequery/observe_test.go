package remotequery

import (
	"context"
	"sync"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// TestObserve checks that an observer gets the pushes of its tenant's matching streams, until its context ends.
func TestObserve(t *testing.T) {
	m := startMember(t)
	var mu sync.Mutex
	var watching func(string, []writeapi.Stream)
	ServeObserve(m.server, func(fn func(string, []writeapi.Stream)) func() {
		mu.Lock()
		defer mu.Unlock()
		watching = fn
		return func() {
			mu.Lock()
			defer mu.Unlock()
			watching = nil
		}
	})
	watched := func() func(string, []writeapi.Stream) {
		mu.Lock()
		defer mu.Unlock()
		return watching
	}
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "acme"))
	got, done := make(chan string, 100), make(chan error, 1)
	go func() {
		done <- Observe(ctx, m.pool, m.addr, []*labels.Matcher{labels.MustNewMatcher(labels.MatchRegexp, "app", "c|d")}, func(streams []writeapi.Stream) {
			for i := range streams {
				got <- streams[i].Labels.Get("app") + string(streams[i].Entries[0].Line)
			}
		})
	}()
	require.Eventually(t, func() bool { return watched() != nil }, eventually, tick)
	stream := func(app, line string) writeapi.Stream {
		lbls, entries := labels.FromStrings("app", app), []wire.PushEntry{{Timestamp: 1, Line: []byte(line)}}
		return writeapi.Stream{Labels: lbls, Text: lbls.String(), Hash: labels.StableHash(lbls), Entries: entries}
	}
	streams := []writeapi.Stream{stream("b", "x"), stream("c", "plain")}
	watched()("other", streams)
	watched()("acme", streams)
	require.Equal(t, "cplain", <-got)
	cancel()
	require.Error(t, <-done)
	require.Eventually(t, func() bool { return watched() == nil }, eventually, tick)
	require.Empty(t, got)
}
