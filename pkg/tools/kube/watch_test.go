package kube

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// answers is an API server that answers the requests for Events in turn, and has no pods.
type answers struct {
	bodies  []string
	queries []string
}

func (a *answers) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if strings.HasSuffix(req.URL.Path, "/pods") || len(a.bodies) == 0 {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	query, body := req.URL.Query(), a.bodies[0]
	a.bodies, a.queries = a.bodies[1:], append(a.queries, query.Get("continue")+"@"+query.Get("resourceVersion"))
	var code int
	if _, err := fmt.Sscanf(body, "status %d", &code); err == nil {
		w.WriteHeader(code)
	}
	_, _ = w.WriteString(body)
	return w.Result(), nil
}

// watchFor runs a Watcher for two minutes, and returns the messages of its lines.
func watchFor(t *testing.T, server *answers) (messages []string, err error) {
	t.Helper()
	w, err := NewWatcher("http://127.0.0.1:8001", nil)
	require.NoError(t, err)
	w.client.Transport = server
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var mu sync.Mutex
	err = w.Run(ctx, func(line Line) {
		mu.Lock()
		defer mu.Unlock()
		messages = append(messages, strings.Split(line.Text, "msg=")[1])
	}, func(error) {})
	return messages, err
}

func TestWatcherPagesResumesAndListsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		event := func(version string, age time.Duration) string {
			return fmt.Sprintf(`{"type": "Warning", "message": %q, "metadata": {"resourceVersion": %[1]q},
				"lastTimestamp": %q}`, version, time.Now().Add(-age).Format(time.RFC3339))
		}
		server := &answers{bodies: []string{
			"status 503",
			`{"metadata": {"continue": "next"}, "items": [` + event("1", 25*time.Hour) + "," + event("2", 0) + "]}",
			`{"metadata": {"resourceVersion": "3"}, "items": [` + event("3", 0) + "]}",
			`{"type": "ADDED", "object": ` + event("4", 0) + `} {"type": "ADDED", "object": {"meta`,
			"status 403",
			`{"type": "BOOKMARK", "object": {"metadata": {"resourceVersion": "5"}}}`,
			`{"type": "ERROR", "object": {"status": "Failure", "code": 410}}`,
			`{"metadata": {"resourceVersion": "6"}, "items": [` + event("6", 0) + "]}",
			"status 410",
			`{"metadata": {"resourceVersion": "7"}}`,
		}}
		messages, err := watchFor(t, server)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, []string{`"2"`, `"3"`, `"4"`, `"6"`}, messages)
		require.Equal(t, []string{"@", "@", "next@", "@3", "@4", "@4", "@5", "@", "@6", "@"}, server.queries)
	})
}

func TestWatcherEndsWithoutRights(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := watchFor(t, &answers{bodies: []string{"status 403"}})
		require.ErrorContains(t, err, "cannot list events: status 403")
	})
}

func TestWatcherOutsideACluster(t *testing.T) {
	_, err := NewWatcher("", func(string) (string, bool) { return "", false })
	require.ErrorContains(t, err, "kubectl proxy")
}
