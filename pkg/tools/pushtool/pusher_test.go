package pushtool

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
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
