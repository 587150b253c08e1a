package api

import (
	"context"
	"crypto/sha512"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// smallChunks make a few hundred lines fill several chunks, and let a flushed stream leave memory soon.
var smallChunks = []string{
	"-ingester.chunks-block-size=4KB", "-ingester.chunk-target-size=16KB", "-ingester.flush-check-period=100ms",
}

// ties pushes numbered lines of two levels to one stream, all with one timestamp.
type ties struct {
	at     int64
	pushed []int
}

func (s *ties) push(t *testing.T, p *harness.Process, pushes int) {
	for range pushes {
		stream := wire.PushStream{Labels: `{app="ties"}`}
		for range 20 {
			n := len(s.pushed)
			line := fmt.Appendf(nil, "%d level=%s ", n, []string{"info", "error"}[n%2])
			line = fmt.Appendf(line, "%x", sha512.Sum512(line))
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: s.at, Line: line})
			s.pushed = append(s.pushed, n)
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	}
}

type numberedStreams []struct{ Values [][2]string }

func (streams numberedStreams) numbers(t *testing.T) (numbers []int) {
	for _, s := range streams {
		for _, v := range s.Values {
			var n int
			_, err := fmt.Sscan(v[1], &n)
			require.NoError(t, err)
			numbers = append(numbers, n)
		}
	}
	return numbers
}

func (s *ties) check(t *testing.T, p *harness.Process) {
	want := slices.Clone(s.pushed)
	for _, direction := range []string{"forward", "backward"} {
		for _, limit := range []int{7, len(want)} {
			var answer struct {
				Data struct{ Result numberedStreams }
			}
			harness.GetJSON(t, p.URL, "/loki/api/v1/query_range", url.Values{
				"query":     {`{app="ties"} | keep app`},
				"direction": {direction},
				"limit":     {fmt.Sprint(limit)},
			}, &answer)
			require.Equal(t, want[:limit], answer.Data.Result.numbers(t), direction)
		}
		slices.Reverse(want)
	}
}

// TestTiesKeepTheirOrder adds lines of one timestamp to a store in each of its states.
func TestTiesKeepTheirOrder(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(), smallChunks...)
	p.Start()
	s := &ties{at: time.Now().Add(-time.Minute).UnixNano()}
	flush := func(t *testing.T) {
		harness.PostFlush(p.URL)
		harness.Eventually(t, time.Minute, "the stream leaves memory", func() bool {
			return p.Metric("loki_ingester_memory_streams") == 0
		})
	}

	for _, step := range []struct {
		name   string
		before func(t *testing.T)
	}{
		{"in a new store", func(*testing.T) {}},
		{"after a flush", flush},
		{"after a crash", func(t *testing.T) { flush(t); s.push(t, p, 2); p.Kill(); p.Start() }},
		{"after a stop", func(t *testing.T) { flush(t); require.NoError(t, p.Stop()); p.Start() }},
	} {
		t.Run(step.name, func(t *testing.T) {
			step.before(t)
			s.push(t, p, 45)
			s.check(t, p)
		})
	}

	t.Run("in a tail", func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		conn := harness.DialTail(ctx, t, p, "fake", url.Values{"query": {`{app="ties"} | logfmt`}, "limit": {"150"}})
		var got []int
		for len(got) < 150 {
			_, message, err := conn.Read(ctx)
			require.NoError(t, err)
			var frame struct{ Streams numberedStreams }
			require.NoError(t, json.Unmarshal(message, &frame))
			got = append(got, frame.Streams.numbers(t)...)
		}
		require.Equal(t, s.pushed[len(s.pushed)-150:], got)
	})
}
