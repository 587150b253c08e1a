package cache

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// fakeRedis responds to GET with a value, over a link that all connections share, and to anything else at once. It runs in a
// synctest bubble.
type fakeRedis struct {
	link chan struct{}
	lc   time.Duration // time to send 64 KB over the link
	gets atomic.Int64
	wg   sync.WaitGroup

	mu    sync.Mutex
	late  time.Duration // delay of the response to a pipeline of GETs
	value []byte
}

// change sets the delay and the value of later responses.
func (f *fakeRedis) change(late time.Duration, value []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.late, f.value = late, value
}

func (f *fakeRedis) dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	f.wg.Go(func() {
		defer func() { _ = server.Close() }()
		r := bufio.NewReader(server)
		for {
			first := r.Buffered() == 0
			command, err := readCommand(r)
			if err != nil || f.answer(server, command, first) != nil {
				return
			}
		}
	})
	return client, nil
}

func readCommand(r *bufio.Reader) (string, error) {
	var args, size int
	if _, err := fmt.Fscanf(r, "*%d\r\n", &args); err != nil {
		return "", err
	}
	name := ""
	for i := range args {
		if _, err := fmt.Fscanf(r, "$%d\r\n", &size); err != nil {
			return "", err
		}
		word := make([]byte, size+2)
		if _, err := io.ReadFull(r, word); err != nil {
			return "", err
		}
		if i == 0 {
			name = strings.ToLower(string(word[:size]))
		}
	}
	return name, nil
}

// answer responds to a command, which may be the first of its pipeline.
func (f *fakeRedis) answer(w io.Writer, command string, first bool) error {
	switch command {
	case "get":
	case "hello":
		_, err := io.WriteString(w, "-ERR unknown command\r\n") // as old servers do
		return err
	default:
		_, err := io.WriteString(w, "+OK\r\n")
		return err
	}
	f.gets.Add(1)
	f.mu.Lock()
	late, value := f.late, f.value
	f.mu.Unlock()
	if first {
		time.Sleep(late)
	}
	answer := fmt.Appendf(nil, "$%d\r\n%s\r\n", len(value), value)
	for len(answer) > 0 {
		n := min(len(answer), 64<<10)
		f.link <- struct{}{}
		time.Sleep(f.lc)
		<-f.link
		if _, err := w.Write(answer[:n]); err != nil {
			return err
		}
		answer = answer[n:]
	}
	return nil
}

// runFake runs a cache on a fake Redis, and test with it.
func runFake(t *testing.T, f *fakeRedis, log io.Writer, test func(t *testing.T, r *Redis)) {
	synctest.Test(t, func(t *testing.T) {
		f.link = make(chan struct{}, 1)
		r, err := NewRedis(Config{Name: "chunks", Redis: RedisConfig{Endpoint: "fake"}}, Deps{Logger: slog.New(slog.NewTextHandler(log, nil))})
		require.NoError(t, err)
		require.NoError(t, r.client.client.Close())
		r.client.options.Dialer = f.dial
		r.client.client = redis.NewUniversalClient(r.client.options)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- r.Run(ctx) }()
		time.Sleep(2 * f.late) // The cache probes the server when it starts.
		synctest.Wait()
		test(t, r)
		cancel()
		require.NoError(t, <-done)
		f.wg.Wait()
	})
}

// TestRedisSlowWithValues has a server that is slow only when it returns values: after the first reads nobody waits for it.
func TestRedisSlowWithValues(t *testing.T) {
	var log lockedLog
	f := &fakeRedis{late: 100 * time.Millisecond, value: []byte("x")}
	runFake(t, f, &log, func(t *testing.T, r *Redis) {
		waited := time.Duration(0)
		for range 10_000 {
			begin := time.Now()
			require.Nil(t, r.Get(t.Context(), "key")[0])
			waited += time.Since(begin)
			time.Sleep(10 * time.Millisecond)
		}
		require.LessOrEqual(t, waited, maxSlowFor)
		require.Equal(t, 1, strings.Count(log.String(), "\n"), log.String())
	})
	require.Greater(t, f.gets.Load(), int64(2))
	require.Less(t, f.gets.Load(), int64(50), "it is asked less and less often")
}

// TestRedisLargeValuesSideBySide reads many values of a megabyte concurrently over a link of one gigabit. If all were
// requested at once, all would be late.
func TestRedisLargeValuesSideBySide(t *testing.T) {
	testshort.SkipMeasurement(t)
	var log lockedLog
	f := &fakeRedis{value: seal("key", make([]byte, 1<<20)), lc: time.Second / 120 / 16}
	runFake(t, f, &log, func(t *testing.T, r *Redis) {
		// The first batches do not know the size of the values. One of them may use up its time, and its remaining keys
		// then share the link with the reads of all callers.
		longest := ReadBudget + transferTime(maxBatchBytes) + 16*16*f.lc
		var hits atomic.Int64
		start := time.Now()
		var wg sync.WaitGroup
		for range 16 {
			wg.Go(func() {
				for range 50 {
					begin := time.Now()
					if r.Get(t.Context(), "key")[0] != nil {
						hits.Add(1)
					}
					require.LessOrEqual(t, time.Since(begin), longest)
				}
			})
		}
		wg.Wait()
		require.Empty(t, log.String(), "the server is well")
		possible := time.Since(start) / (16 * f.lc)
		require.Greater(t, hits.Load(), int64(possible)*8/10, "the link is used")
	})
}
