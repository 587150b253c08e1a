package cache

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"logstore/internal/leaktest"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

func get(c Cache, key string) string { return string(c.Get(context.Background(), key)[0]) }

func TestLocalForgets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLocal("test", LocalConfig{MaxBytes: 10 * (itemBytes + 20), MaxItems: 3, TTL: time.Minute}, Deps{})
		for i := range 3 {
			l.Put(fmt.Sprint(i), []byte("value"))
		}
		require.Equal(t, "value", get(l, "0"))
		l.Put("3", []byte("value"))
		require.Empty(t, get(l, "1"), "1 was not asked for the longest")
		require.Equal(t, "value", get(l, "0"))
		l.Put("large", bytes.Repeat([]byte("x"), 500))
		require.Empty(t, get(l, "large"), "it would drive out the others")
		time.Sleep(time.Minute)
		require.Empty(t, get(l, "0"), "its time is over")
		require.Less(t, l.items.Len(), 3, "what is over goes when it is asked for")
	})
}

func TestLocalBytes(t *testing.T) {
	l := NewLocal("test", LocalConfig{MaxBytes: 100_000}, Deps{})
	for i := range 1000 {
		l.Put(fmt.Sprint(i%300), make([]byte, 1+i%5000))
		require.LessOrEqual(t, l.items.Bytes(), int64(100_000))
	}
	var sum int64
	for key, it := range l.items.All() {
		sum += int64(len(key) + len(it.value) + itemBytes)
	}
	require.Equal(t, sum, l.items.Bytes())
}

func TestShared(t *testing.T) {
	local := NewLocal("a", LocalConfig{MaxBytes: 100}, Deps{})
	require.False(t, Shared(nil))
	require.False(t, Shared(Noop{}))
	require.False(t, Shared(local))
	require.True(t, Shared(NewTiered(local, local)))
}

func TestTieredFillsTheNearCache(t *testing.T) {
	near, far := NewLocal("near", LocalConfig{MaxBytes: 1 << 20}, Deps{}), NewLocal("far", LocalConfig{MaxBytes: 1 << 20}, Deps{})
	c := NewTiered(near, far)
	far.Put("b", []byte("far"))
	near.Put("a", []byte("near"))
	got := c.Get(t.Context(), "a", "x", "b")
	require.Equal(t, []string{"near", "", "far"}, []string{string(got[0]), string(got[1]), string(got[2])})
	require.Equal(t, "far", get(near, "b"))
}

func TestEnvelope(t *testing.T) {
	sealed := seal("key", []byte("value"))
	require.Equal(t, "4c535601710243b4fb44bb7f76616c7565", hex.EncodeToString(sealed))
	value, ok := open("key", sealed)
	require.True(t, ok)
	require.Equal(t, "value", string(value))
	_, ok = open("other", sealed)
	require.False(t, ok, "written under another key")
	for i := range sealed {
		damaged := bytes.Clone(sealed)
		damaged[i] ^= 1
		_, ok := open("key", damaged)
		require.False(t, ok, "byte %d", i)
		_, ok = open("key", sealed[:i])
		require.False(t, ok, "cut to %d bytes", i)
	}
}

func FuzzOpen(f *testing.F) {
	f.Add([]byte("LSV\x01"))
	f.Add(seal("key", []byte("value")))
	f.Fuzz(func(t *testing.T, data []byte) {
		if value, ok := open("key", data); ok && !bytes.Equal(seal("key", value), data) {
			t.Fatalf("%x is taken for an envelope", data)
		}
	})
}

func TestWriteBehindIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMetrics("test", "redis", nil)
		var mu sync.Mutex
		written := 0
		block := make(chan struct{})
		release := sync.OnceFunc(func() { close(block) })
		defer release() // also when an assertion fails, so that no writer outlives the test
		w := newWriteBehind(WriteConfig{Goroutines: 2, MaxItems: 100, MaxBytes: 1 << 20}, m, func(_ context.Context, batch []pair) {
			<-block
			mu.Lock()
			defer mu.Unlock()
			written += len(batch)
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		for range 50 {
			w.put(pair{key: "a", value: []byte("b")})
		}
		go w.run(ctx)
		synctest.Wait() // the first writer holds all 50: they are one batch
		w.put(pair{key: "a", value: []byte("b")})
		synctest.Wait() // the second writer holds one
		require.Empty(t, w.queue)
		for range 1000 { // both writers are blocked: the queue fills up, and then values are dropped
			w.put(pair{key: "a", value: []byte("b")})
		}
		synctest.Wait()
		require.Len(t, w.queue, 100)
		require.EqualValues(t, 900, testutil.ToFloat64(m.dropped))
		release()
		synctest.Wait()
		require.Equal(t, 151, written)
		require.Zero(t, w.bytes)
	})
}

func TestBreakerSaysEachChangeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log lockedLog
		var dead atomic.Bool
		dead.Store(true)
		g := newBreakerRegistry(slog.New(slog.NewTextHandler(&log, nil)))
		b := newBreaker(g, "", func(context.Context, string) error {
			if dead.Load() {
				return context.DeadlineExceeded
			}
			return nil
		})
		defer g.tasks.End()
		for round := range 2 {
			dead.Store(true)
			require.True(t, b.allow())
			for range 10 {
				b.failed("key", context.DeadlineExceeded)
			}
			require.False(t, b.allow())
			time.Sleep(time.Minute)
			require.False(t, b.allow(), "it is still dead")
			dead.Store(false)
			time.Sleep(lastProbe + time.Second)
			require.True(t, b.allow())
			require.Equal(t, 2*(round+1), strings.Count(log.String(), "\n"), log.String())
		}
	})
}

// TestBreakerOfAnUnsteadyServer has a server that responds to every probe and then fails: it gets fewer and fewer
// requests, and the number of log lines is bounded.
func TestBreakerOfAnUnsteadyServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log lockedLog
		g := newBreakerRegistry(slog.New(slog.NewTextHandler(&log, nil)))
		gauge := prometheus.NewGauge(prometheus.GaugeOpts{})
		g.join("chunks", gauge)
		b := newBreaker(g, "", func(context.Context, string) error { return nil })
		defer g.tasks.End()
		failures := 0
		for range 6000 { // ten minutes
			if b.allow() {
				failures++
				b.failed("key", context.DeadlineExceeded)
				require.EqualValues(t, 1, testutil.ToFloat64(gauge))
			}
			time.Sleep(100 * time.Millisecond)
			synctest.Wait() // A probe that is due at the same time has ended.
		}
		require.Less(t, failures, 75)
		require.Equal(t, 2*maxUps+1, strings.Count(log.String(), "\n"), log.String())
		time.Sleep(2 * steady * lastProbe)
		require.Contains(t, log.String()[strings.LastIndex(log.String(), "time="):], "available again")
		require.Zero(t, testutil.ToFloat64(gauge))
		b.failed("key", context.DeadlineExceeded)
		time.Sleep(firstProbe + time.Millisecond)
		require.True(t, b.allow(), "it was well for long, and is asked again soon")
	})
}

// TestGoneServerIsNotOpen removes a server that did not respond from the addresses of a cache, and checks that its breaker
// is no longer counted as open.
func TestGoneServerIsNotOpen(t *testing.T) {
	a, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = a.Close() }()
	b, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = b.Close() }()
	m := NewMemcached(Config{Name: "test", Memcached: MemcachedConfig{Addresses: a.Addr().String() + "," + b.Addr().String()}}, Deps{})
	defer m.guard.tasks.End()
	m.update(t.Context())
	for _, n := range m.nodes {
		n.breaker.failed("key", errLate)
	}
	require.EqualValues(t, 2, testutil.ToFloat64(m.metrics.open))
	m.cfg.Addresses = a.Addr().String()
	m.update(t.Context())
	require.Len(t, m.nodes, 1)
	require.EqualValues(t, 1, testutil.ToFloat64(m.metrics.open))
}

// lockedLog is a buffer for log lines that is safe for concurrent use.
type lockedLog struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// TestSilentRedisCostsOnce uses a server that accepts connections and never responds: only the first read waits for it.
func TestSilentRedisCostsOnce(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { _ = listener.Close() }()
	r, err := NewRedis(Config{Name: "test", Redis: RedisConfig{Endpoint: listener.Addr().String()}},
		Deps{Logger: slog.New(slog.DiscardHandler), Registerer: prometheus.NewRegistry()})
	require.NoError(t, err)
	defer func() { require.NoError(t, r.client.leave()) }()
	start := time.Now()
	require.Nil(t, r.Get(t.Context(), "a", "b")[0])
	require.GreaterOrEqual(t, time.Since(start), ReadBudget)
	for range 1000 {
		require.Nil(t, r.Get(t.Context(), "a")[0])
		r.Put("a", []byte("b"))
	}
	require.EqualValues(t, 2, testutil.ToFloat64(r.metrics.fetched), "a thousand reads must not ask again")
	require.EqualValues(t, 1, testutil.ToFloat64(r.metrics.failures))
	require.Empty(t, r.writes.queue)
}

// TestSentinelsWantAPassword checks that one call can detect that the sentinels require the server's password while another
// one is in progress.
func TestSentinelsWantAPassword(t *testing.T) {
	c, err := newRedisClient(RedisConfig{Endpoint: "127.0.0.1:1", MasterName: "logs", Password: "hush"}, newBreakerRegistry(nil))
	require.NoError(t, err)
	defer func() { require.NoError(t, c.leave()) }()
	errSlow := errors.New("no answer")
	begun, ended := make(chan struct{}), make(chan error, 1)
	go func() {
		ended <- c.do(func(redis.UniversalClient) error {
			close(begun)
			time.Sleep(20 * time.Millisecond) // no channel, which would hide a data race
			return errSlow
		})
	}()
	<-begun
	before := c.current()
	require.NoError(t, c.do(func(client redis.UniversalClient) error {
		if client == before {
			return errors.New("NOAUTH Authentication required")
		}
		return nil
	}))
	require.NotSame(t, before, c.current())
	require.ErrorIs(t, <-ended, errSlow)
}

func TestRedisConfig(t *testing.T) {
	for _, tc := range []struct {
		cfg   RedisConfig
		addrs []string
		tls   bool
		err   string
	}{
		{cfg: RedisConfig{Endpoint: "redis"}, addrs: []string{"redis:6379"}},
		{cfg: RedisConfig{Endpoint: "[::1]"}, addrs: []string{"[::1]:6379"}},
		{cfg: RedisConfig{Endpoint: "a:1, b:2,"}, addrs: []string{"a:1", "b:2"}},
		{cfg: RedisConfig{Endpoint: "rediss://me:hush@host:7/3"}, addrs: []string{"host:7"}, tls: true},
		{cfg: RedisConfig{Endpoint: "redis://host", TLS: true}, addrs: []string{"host:6379"}, tls: true},
		{cfg: RedisConfig{Endpoint: "http://me:hush@host:7/3"}, err: "cannot read the URL"},
		{cfg: RedisConfig{Endpoint: " , "}, err: "no address"},
		{cfg: RedisConfig{Endpoint: "unix:///run/redis.sock"}, err: "cannot read the URL"},
		{cfg: RedisConfig{Endpoint: "a,b", DB: 2}, addrs: []string{"a:6379", "b:6379"}},
		{cfg: RedisConfig{Endpoint: "a,b", DB: 2, MasterName: "mine"}, addrs: []string{"a:6379", "b:6379"}},
	} {
		err := tc.cfg.Validate()
		if tc.err != "" {
			require.ErrorContains(t, err, tc.err)
			require.NotContains(t, err.Error(), "hush")
			continue
		}
		require.NoError(t, err)
		o, err := tc.cfg.options()
		require.NoError(t, err)
		require.Equal(t, tc.addrs, o.Addrs)
		require.Equal(t, tc.tls, o.TLSConfig != nil)
	}
	o, err := RedisConfig{Endpoint: "redis://me:hush@host:7/3", Username: "you"}.options()
	require.NoError(t, err)
	require.Equal(t, []any{"you", "hush", 3}, []any{o.Username, o.Password, o.DB})
	require.Negative(t, o.ConnMaxIdleTime, "idle connections are never closed")
}
