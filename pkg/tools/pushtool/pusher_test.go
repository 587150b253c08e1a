package pushtool

import (
	"context"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// The third line starts the request of the first two, and the command is interrupted during that request.
func TestInterruptedPushSendsWhatItHasRead(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	bodies := make(chan string, 2)
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		interrupt()
		body, _ := io.ReadAll(r.Body)
		bodies <- string(body)
		w.WriteHeader(http.StatusNoContent)
	}))
	defer store.Close()
	open, input := io.Pipe()
	defer input.Close()
	var stderr strings.Builder
	in := &cli.IO{
		Stdin:  io.MultiReader(strings.NewReader("first line\nsecond line\nthird line\n"), open),
		Stdout: io.Discard,
		Stderr: &stderr,
	}
	args := []string{"-addr", store.URL, "-label", "app=a", "-compression=none", "-batch-lines=2", "-batch-wait=1h"}
	require.Equal(t, cli.ExitFailure, Command().Main(ctx, in, args))
	require.Equal(t, "push: interrupted after 3 lines in 2 requests\n", stderr.String())
	require.Contains(t, <-bodies, "second line")
	require.Contains(t, <-bodies, "third line")
}

// Each entry is complete only when the next one arrives, whose further lines are then in the buffer.
func TestEntriesOfAPipeAreSentWhileTracesArrive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		flags, set := &pushFlags{}, flag.NewFlagSet("push", flag.ContinueOnError)
		flags.register(set)
		require.NoError(t, set.Parse([]string{"-input=log", "-label=app=a"}))
		cl, err := client.New(client.DefaultConfig())
		require.NoError(t, err)
		store := &memoryStore{entries: map[storedEntry]bool{}}
		output, input := io.Pipe()
		p := newPusher(flags, cl, &cli.IO{Stdin: output, Stderr: store})
		p.push = store.push
		ended := make(chan error)
		go func() { ended <- p.run(t.Context(), []string{"-"}) }()

		for range 40 {
			_, _ = io.WriteString(input, "2025-03-14 08:15:01 ERROR failed\n\tat a.Shop.run(Shop.java:7)\n")
			time.Sleep(500 * time.Millisecond)
		}
		sent := len(store.lines())
		require.NoError(t, input.Close())
		require.NoError(t, <-ended)
		require.Greater(t, sent, 30)
	})
}
