package faults

import (
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestShutdownRequest stops a process with /ingester/shutdown, and checks that the next one finds all lines.
func TestShutdownRequest(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	w := harness.NewWorkload(2)
	harness.PushFor(w, p.URL, 200*time.Millisecond)
	post := func(query string) int {
		resp, err := http.Post(p.URL+"/ingester/shutdown"+query, "", nil)
		require.NoError(t, err)
		resp.Body.Close()
		return resp.StatusCode
	}
	require.Equal(t, http.StatusBadRequest, post("?flush=perhaps"))
	require.Equal(t, http.StatusNoContent, post("?terminate=false"))
	require.Equal(t, http.StatusServiceUnavailable, post(""), "it is shut down already")
	w.Check(t, p.URL)
	require.NoError(t, p.Stop())
	p.Start()
	require.Equal(t, http.StatusNoContent, post("?flush=false"))
	require.Zero(t, p.Wait(time.Minute), p.Log())
	p.Start()
	w.Check(t, p.URL)
}

// TestHangup checks that a process stops cleanly when its terminal is closed, and logs the reason.
func TestHangup(t *testing.T) {
	t.Parallel()
	if signal.Ignored(syscall.SIGHUP) {
		// Under nohup, the store would ignore the signal, too. It does not inherit a handler.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
	}
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	require.NoError(t, p.Signal(syscall.SIGHUP, time.Minute))
	require.Contains(t, p.Log(), `msg=stopping cause="hangup signal received"`)
	require.Contains(t, p.Log(), "logstore stopped")
}
