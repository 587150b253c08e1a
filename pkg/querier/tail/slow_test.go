package tail_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier/tail"
)

// TestSlowTailHoldsNoPush pushes a line for which the filter of a tail needs many minutes. The push does not wait for
// the filter, and the tail ends in the middle of the line when its client has gone.
func TestSlowTailHoldsNoPush(t *testing.T) {
	hub := &pushes{}
	server := newServer(t, hub, nil, enginetest.New(enginetest.Options{}))
	e, err := syntax.Parse("{app=`a`} !~ `" + strings.Repeat(`(?:\w+\s*){1000}`, 20) + "[x-z]`")
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "x"))
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		request := tail.Request{Text: e.String(), Expr: e, Start: time.Now().UnixNano(), Limit: 1}
		ended <- server.Tail(ctx, request, func(*tail.Frame) error {
			t.Error("the tail has sent a line that its filter has not read to the end")
			return nil
		})
	}()
	require.Eventually(t, func() bool {
		hub.mu.Lock()
		defer hub.mu.Unlock()
		return hub.missed != nil
	}, time.Minute, time.Millisecond)

	go func() {
		hub.push("x", labels.FromStrings("app", "a"), time.Now().UnixNano(), strings.Repeat("a", 1<<20))
		time.Sleep(200 * time.Millisecond) // The filter begins meanwhile.
		cancel()
	}()
	select {
	case err := <-ended:
		require.ErrorIs(t, err, context.Canceled)
	case <-time.After(time.Minute):
		t.Fatal("the push or the tail still waits for the filter")
	}
}
