package cache_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness/testservers"
	"logstore/pkg/cache"
	"logstore/pkg/cache/cachetest"
)

func newRedis(t *testing.T, cfg cache.RedisConfig) *cache.Redis {
	t.Helper()
	r, err := cache.NewRedis(cache.Config{Name: "test", Prefix: "t:", Redis: cfg}, cache.Deps{Logger: slog.New(slog.NewTextHandler(t.Output(), nil))})
	require.NoError(t, err)
	return r
}

// start runs the cache until the test ends.
func start(t *testing.T, c cache.Cache) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- c.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-done)
	})
}

func TestRedisSingle(t *testing.T) {
	s := testservers.StartRedis(t)
	cachetest.Run(t, newRedis(t, cache.RedisConfig{Endpoint: s.Address, DB: 3, PoolSize: 4, IdleTimeout: time.Minute, MaxConnectionAge: time.Minute, Expiration: time.Hour}))
	require.Equal(t, "0", s.CLI(t, "dbsize"), "database 3 was asked for")
	require.NotEqual(t, "0", s.CLI(t, "-n", "3", "dbsize"))
	left := s.CLI(t, "-n", "3", "ttl", "t:found")
	require.NotContains(t, []string{"-1", "-2", "0"}, left, "values expire")
}

func TestRedisPasswordAndURL(t *testing.T) {
	s := testservers.StartRedis(t, "--requirepass", testservers.RedisPassword)
	cachetest.Run(t, newRedis(t, cache.RedisConfig{Endpoint: s.Address, Password: testservers.RedisPassword}))
	u := url.URL{Scheme: "redis", User: url.UserPassword("default", testservers.RedisPassword), Host: s.Address, Path: "/2"}
	cachetest.Run(t, newRedis(t, cache.RedisConfig{Endpoint: u.String()}))
}

func TestRedisTLS(t *testing.T) {
	s := testservers.StartRedisTLS(t)
	cachetest.Run(t, newRedis(t, cache.RedisConfig{Endpoint: "rediss://" + s.Address, TLSInsecureSkipVerify: true}))
	strict := newRedis(t, cache.RedisConfig{Endpoint: s.Address, TLS: true})
	start(t, strict)
	strict.Put("a", []byte("b"))
	require.Nil(t, strict.Get(t.Context(), "a")[0], "nobody signed the certificate")
}

func TestRedisCluster(t *testing.T) {
	t.Parallel()
	nodes := testservers.StartRedisCluster(t)
	cachetest.Run(t, newRedis(t, cache.RedisConfig{Endpoint: testservers.Addresses(nodes)}))
	for _, n := range nodes {
		require.NotEqual(t, "0", n.CLI(t, "dbsize"), "the keys are spread")
	}
}

// TestRedisClusterByOneName configures one endpoint of a cluster, as hosted clusters have it.
func TestRedisClusterByOneName(t *testing.T) {
	t.Parallel()
	nodes := testservers.StartRedisCluster(t)
	var log logBuffer
	c := newRedisLogging(t, nodes[0].Address, &log)
	cachetest.Run(t, c)
	for _, n := range nodes {
		require.NotEqual(t, "0", n.CLI(t, "dbsize"), "the keys are spread")
	}
	require.Equal(t, 1, strings.Count(log.String(), "cache endpoint is a Redis cluster"), log.String())
	var commands []string
	require.NoError(t, cache.Probe(t.Context(), cache.RedisConfig{Endpoint: nodes[1].Address, DB: 2}, "probe", func(command string, _ time.Duration, err error) {
		require.NoError(t, err)
		commands = append(commands, command)
	}))
	require.Equal(t, []string{"SET", "GET", "DEL"}, commands)
}

// TestRedisClusterLosesAShard pauses one of three masters, and checks that only its values are missing until it resumes.
func TestRedisClusterLosesAShard(t *testing.T) {
	t.Parallel()
	nodes := testservers.StartRedisCluster(t)
	var log logBuffer
	c := newRedisLogging(t, testservers.Addresses(nodes), &log)
	start(t, c)
	var keys []string
	for i := range 300 {
		keys = append(keys, fmt.Sprint("key ", i))
	}
	cachetest.Fill(t, c, keys)
	lost, err := strconv.Atoi(nodes[1].CLI(t, "dbsize"))
	require.NoError(t, err)
	require.Greater(t, lost, 50)
	require.NoError(t, nodes[1].Pause())
	cachetest.Find(t, c, keys, 300-lost)
	require.Contains(t, log.String(), nodes[1].Address)
	require.NoError(t, nodes[1].Resume())
	cachetest.Find(t, c, keys, 300)
}

// TestRedisSharedByCaches has several caches in one Redis: when it fails, only one of them waits for it, and the failure is
// logged once.
func TestRedisSharedByCaches(t *testing.T) {
	s := testservers.StartRedis(t)
	var log logBuffer
	reg := prometheus.NewRegistry()
	deps := cache.Deps{Logger: slog.New(slog.NewTextHandler(&log, nil)), Clients: &cache.Clients{}, Registerer: reg}
	var caches []cache.Cache
	for i, name := range []string{"chunks", "results", "labels"} {
		c, err := cache.New(cache.Config{Name: name, Prefix: name, Redis: cache.RedisConfig{Endpoint: s.Address, Expiration: time.Duration(i) * time.Hour}}, deps)
		require.NoError(t, err)
		start(t, c)
		c.Put("a", []byte(name))
		cachetest.Eventually(t, c, "a", []byte(name))
		caches = append(caches, c)
	}
	s.Kill()
	require.Eventually(t, func() bool { return caches[0].Get(t.Context(), "a")[0] == nil && log.away() == 1 }, cachetest.LongestWait, time.Millisecond)
	before := failures(t, reg)
	for _, c := range caches {
		require.Nil(t, c.Get(t.Context(), "a")[0])
	}
	require.Equal(t, before, failures(t, reg), "the others did not ask")
	require.Equal(t, 1, log.away(), log.String())
	require.Contains(t, log.String(), "chunks, results, labels")
	s.Restart(t)
	for _, c := range caches {
		cachetest.Eventually(t, c, "b", []byte("b"))
	}
}

// failures returns the number of failed requests of all caches.
func failures(t *testing.T, reg *prometheus.Registry) float64 {
	t.Helper()
	found, err := reg.Gather()
	require.NoError(t, err)
	sum := 0.0
	for _, family := range found {
		if family.GetName() == "logstore_cache_failures_total" {
			for _, m := range family.GetMetric() {
				sum += m.GetCounter().GetValue()
			}
		}
	}
	return sum
}

func TestRedisSentinel(t *testing.T) {
	t.Parallel()
	master, _, sentinels := testservers.StartRedisSentinels(t)
	c := newRedis(t, cache.RedisConfig{Endpoint: testservers.Addresses(sentinels), MasterName: testservers.SentinelMaster})
	cachetest.Run(t, c)
	if testing.Short() {
		return
	}
	again := newRedis(t, cache.RedisConfig{Endpoint: testservers.Addresses(sentinels), MasterName: testservers.SentinelMaster})
	start(t, again)
	again.Put("before", []byte("1"))
	cachetest.Eventually(t, again, "before", []byte("1"))
	master.Kill()
	// The replica takes over, and the cache works again without a restart.
	require.Eventually(t, func() bool {
		again.Put("after", []byte("2"))
		return string(again.Get(t.Context(), "after")[0]) == "2"
	}, cachetest.LongestWait, 50*time.Millisecond)
}

// Both the server and the sentinel require a user and a password: the same ones, as with Loki's keys, or different ones.
func TestRedisSentinelPassword(t *testing.T) {
	t.Parallel()
	f := func(c cache.RedisConfig, sentinelPassword string, works bool) {
		t.Helper()
		c.Endpoint = testservers.StartRedisGuarded(t, "hush", sentinelPassword)
		c.MasterName, c.Username, c.Password = testservers.SentinelMaster, "logs", "hush"
		one := newRedis(t, c)
		start(t, one)
		if !works {
			one.Put("key", []byte("1"))
			require.Nil(t, one.Get(t.Context(), "key")[0])
			return
		}
		require.Eventually(t, func() bool {
			one.Put("key", []byte("1"))
			return string(one.Get(t.Context(), "key")[0]) == "1"
		}, cachetest.LongestWait, 20*time.Millisecond)
	}
	f(cache.RedisConfig{}, "hush", true)
	f(cache.RedisConfig{SentinelUsername: "logs", SentinelPassword: "other"}, "other", true)
	f(cache.RedisConfig{SentinelUsername: "logs", SentinelPassword: "wrong"}, "other", false)
}

// TestRedisForeignValues stores values in Redis that the cache did not write, and checks that they are misses.
func TestRedisForeignValues(t *testing.T) {
	s := testservers.StartRedis(t)
	c := newRedis(t, cache.RedisConfig{Endpoint: s.Address})
	start(t, c)
	c.Put("mine", []byte("value"))
	cachetest.Eventually(t, c, "mine", []byte("value"))
	s.CLI(t, "set", "t:text", "somebody else's")
	s.CLI(t, "lpush", "t:list", "a", "b")
	s.CLI(t, "copy", "t:mine", "t:moved")
	s.CLI(t, "setrange", "t:mine", "13", "X")
	for _, key := range []string{"text", "list", "moved", "mine"} {
		require.Nil(t, c.Get(t.Context(), key)[0], key)
	}
	c.Put("mine", []byte("again"))
	cachetest.Eventually(t, c, "mine", []byte("again"))
}

// TestRedisDiesAndComesBack kills and pauses the server: each change is logged once, and reads are misses.
func TestRedisDiesAndComesBack(t *testing.T) {
	s := testservers.StartRedis(t)
	var refused, log logBuffer
	r, err := cache.NewRedis(cache.Config{Name: "chunks", Redis: cache.RedisConfig{Endpoint: "redis://u:" + url.QueryEscape(testservers.RedisPassword) + "@" + s.Address}},
		cache.Deps{Logger: slog.New(slog.NewTextHandler(&refused, nil))})
	require.NoError(t, err)
	// The credentials are wrong: the failure is logged without them.
	start(t, r)
	require.Eventually(t, func() bool { return strings.Contains(refused.String(), "cache unavailable") }, cachetest.LongestWait, 10*time.Millisecond)
	require.NotContains(t, refused.String(), testservers.RedisPassword)

	c := newRedisLogging(t, s.Address, &log)
	start(t, c)
	c.Put("a", []byte("1"))
	cachetest.Eventually(t, c, "a", []byte("1"))
	for name, step := range map[string]struct{ fail, heal func() }{
		"killed": {s.Kill, func() { s.Restart(t) }},
		"paused": {func() { require.NoError(t, s.Pause()) }, func() { require.NoError(t, s.Resume()) }},
	} {
		step.fail()
		slow := 0
		for range 200 {
			begin := time.Now()
			require.Nil(t, c.Get(t.Context(), "a")[0], name)
			if time.Since(begin) > cache.ReadBudget/2 {
				slow++
			}
		}
		require.LessOrEqual(t, slow, 3, "%s: only the first read may wait", name)
		require.Equal(t, 1, log.away(), log.String())
		step.heal()
		require.Eventually(t, func() bool {
			c.Put("a", []byte("1"))
			return string(c.Get(t.Context(), "a")[0]) == "1"
		}, cachetest.LongestWait, 20*time.Millisecond, name)
		// On a busy machine it may be late once more, and is logged as available only when it is stable.
		require.Eventually(t, func() bool { return log.away() == 0 }, cachetest.LongestWait, 20*time.Millisecond, name)
	}
	away := false
	for line := range strings.Lines(log.String()) {
		gone, back := strings.Contains(line, "cache unavailable"), strings.Contains(line, "available again")
		if gone || back {
			require.Equal(t, away, back, log.String())
			away = gone
		}
	}
}

func newRedisLogging(t *testing.T, address string, log *logBuffer) *cache.Redis {
	t.Helper()
	r, err := cache.NewRedis(cache.Config{Name: "chunks", Redis: cache.RedisConfig{Endpoint: address}}, cache.Deps{Logger: slog.New(slog.NewTextHandler(log, nil))})
	require.NoError(t, err)
	return r
}

// logBuffer is a buffer for log lines that is safe for concurrent use.
type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// away returns how many servers are unavailable according to the log. On a busy machine one may have been late before the
// test does anything to it.
func (l *logBuffer) away() int {
	text := l.String()
	return strings.Count(text, "cache unavailable") - strings.Count(text, "available again")
}

// TestRedisRefusesWrites checks that a server that rejects writes is logged once, with its error, and stays available.
func TestRedisRefusesWrites(t *testing.T) {
	s := testservers.StartRedis(t, "--maxmemory", "1", "--maxmemory-policy", "noeviction")
	var log logBuffer
	logger := slog.New(slog.NewTextHandler(&log, nil))
	r, err := cache.NewRedis(cache.Config{Name: "test", Redis: cache.RedisConfig{Endpoint: s.Address, Timeout: 5 * time.Second}}, cache.Deps{Logger: logger})
	require.NoError(t, err)
	start(t, r)
	text := log.String
	n := 0
	require.Eventually(t, func() bool {
		n++
		r.Put(fmt.Sprint(n), []byte("value"))
		return strings.Contains(text(), "OOM command not allowed")
	}, cachetest.LongestWait, 10*time.Millisecond)
	for range 20 {
		r.Put("more", []byte("value"))
		time.Sleep(time.Millisecond)
	}
	require.Equal(t, 1, strings.Count(text(), "rejects writes"), text())
	for line := range strings.Lines(text()) { // the server may have been late for another reason
		if strings.Contains(line, "cache unavailable") {
			require.NotContains(t, line, "OOM")
		}
	}
}
