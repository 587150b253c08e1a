package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// tailFrameJSON is a message of a tail.
type tailFrameJSON struct {
	Streams []struct {
		Stream map[string]string `json:"stream"`
		Values [][2]string       `json:"values"`
	} `json:"streams"`
	Dropped []any `json:"dropped_entries"`
}

// TestTailUnderLoad opens a tail while several clients push, some of them thousands of lines at once. It checks that
// every line is sent once: those from before, during and after the start of the tail.
func TestTailUnderLoad(t *testing.T) {
	t.Parallel()
	p := startMultiTenant(t)
	const writers, pushes, small, large = 4, 60, 20, 3000
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	client := &http.Client{Transport: harness.WithTenant("tail")}
	// A tail drops lines if it holds over 8 MiB, about 28,000 of these, so the writers wait for the reader. A batch is
	// freed only after its last line is sent, so the tail may hold twice the unread lines.
	unread := semaphore.NewWeighted(writers * large)
	push := func(writer, n int) {
		size := small
		if n%20 == 10 {
			size = large
		}
		if unread.Acquire(ctx, int64(size)) != nil {
			return
		}
		s := wire.PushStream{Labels: fmt.Sprintf(`{app="load", writer="%d"}`, writer)}
		for i := range size {
			s.Entries = append(s.Entries, wire.PushEntry{Timestamp: time.Now().UnixNano(), Line: fmt.Appendf(nil, "%d/%d/%d %s", writer, n, i, strings.Repeat("x", 100))})
		}
		if err := harness.PushProto(ctx, client, p.URL, []wire.PushStream{s}); err != nil {
			t.Errorf("cannot push: %v", err)
		}
	}
	opened, read := make(chan struct{}), make(chan struct{})
	var wg sync.WaitGroup
	defer func() { cancel(); wg.Wait() }()
	for writer := range writers {
		wg.Go(func() {
			for n := range pushes {
				// The initial query of the tail has room for one large push, which is the first one of writer 0.
				if n == 10 && writer > 0 || n == 30 {
					select {
					case <-read:
					case <-ctx.Done():
						return
					}
				}
				push(writer, n)
				if n == 2 && writer == 0 {
					close(opened) // the tail is opened while all others push
				}
			}
		})
	}
	<-opened
	start := strconv.FormatInt(time.Now().Add(-time.Minute).UnixNano(), 10)
	conn := harness.DialTail(ctx, t, p, "tail", url.Values{"query": {`{app="load"}`}, "start": {start}, "limit": {"5000"}})
	defer conn.CloseNow()

	const sent = writers * pushes / 20 * (19*small + large)
	seen := map[string]int{}
	for len(seen) < sent {
		_, text, err := conn.Read(ctx)
		require.NoError(t, err, "%d lines of %d", len(seen), sent)
		if len(seen) == 0 {
			close(read)
		}
		var frame tailFrameJSON
		require.NoError(t, json.Unmarshal(text, &frame))
		require.Empty(t, frame.Dropped)
		for _, s := range frame.Streams {
			for _, v := range s.Values {
				if seen[v[1]]++; seen[v[1]] == 1 {
					unread.Release(1)
				}
			}
		}
	}
	require.NoError(t, conn.Close(websocket.StatusNormalClosure, ""))
	for line, n := range seen {
		require.Equal(t, 1, n, "%.20s was sent %d times", line, n)
	}
	require.Len(t, seen, sent)
}
