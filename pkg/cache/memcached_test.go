package cache_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bradfitz/gomemcache/memcache"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness/testservers"
	"logstore/pkg/cache"
	"logstore/pkg/cache/cachetest"
)

func newMemcached(t *testing.T, log io.Writer, c cache.MemcachedConfig) *cache.Memcached {
	t.Helper()
	require.NoError(t, c.Validate())
	return cache.NewMemcached(cache.Config{Name: "test", Prefix: "t:", Memcached: c}, cache.Deps{Logger: slog.New(slog.NewTextHandler(log, nil))})
}

func TestMemcached(t *testing.T) {
	s := testservers.StartMemcached(t, "-I", "8m")
	cachetest.Run(t, newMemcached(t, t.Output(), cache.MemcachedConfig{
		Addresses: "dns+" + s.Address, Timeout: time.Second, MaxIdle: 16, BatchSize: 20, Parallelism: 10, Expiration: time.Hour, Update: time.Minute,
	}))
}

// onThree returns a cache on the servers with breakers of its own.
func onThree(t *testing.T, log io.Writer, servers []*testservers.Memcached, consistent bool) *cache.Memcached {
	t.Helper()
	var addrs []string
	for _, s := range servers {
		addrs = append(addrs, s.Address)
	}
	return newMemcached(t, log, cache.MemcachedConfig{Addresses: strings.Join(addrs, ", "), ConsistentHash: consistent, Timeout: time.Second})
}

// put stores a key with itself as the value, and waits until it is found.
func put(t *testing.T, c cache.Cache, key string) {
	t.Helper()
	c.Put(key, []byte(key))
	cachetest.Eventually(t, c, key, []byte(key))
}

func hits(t *testing.T, c cache.Cache, keys []string) int {
	n := 0
	for i, v := range c.Get(t.Context(), keys...) {
		if v != nil {
			require.Equal(t, keys[i], string(v))
			n++
		}
	}
	return n
}

// TestMemcachedLosesAServer checks that without one of three servers only its third of the values is lost, and that a server
// that hangs delays only the first read.
func TestMemcachedLosesAServer(t *testing.T) {
	var keys []string
	for i := range 300 {
		keys = append(keys, fmt.Sprint("key ", i))
	}
	for _, consistent := range []bool{true, false} {
		servers := []*testservers.Memcached{testservers.StartMemcached(t), testservers.StartMemcached(t), testservers.StartMemcached(t)}
		for tries := 0; !losesOne(t, servers, consistent, keys); tries++ {
			require.Less(t, tries, 100)
		}
		c := onThree(t, t.Output(), servers, consistent)
		start(t, c)
		cachetest.Fill(t, c, keys)
		servers[1].Kill()
		require.Eventually(t, func() bool { n := hits(t, c, keys); return n > 150 && n < 250 }, cachetest.LongestWait, 10*time.Millisecond)
	}
}

// losesOne pauses the first server for a while. It returns false if the round proves nothing because the machine is busy:
// another server was late, too, or this one was late before the pause or still responded during it.
func losesOne(t *testing.T, servers []*testservers.Memcached, consistent bool, keys []string) bool {
	t.Helper()
	var log logBuffer
	c := onThree(t, &log, servers, consistent)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- c.Run(ctx) }()
	defer func() { cancel(); require.NoError(t, <-done) }()
	cachetest.Fill(t, c, keys)
	if log.String() != "" {
		return false
	}
	require.NoError(t, servers[0].Pause())
	begin := time.Now()
	left := []int{hits(t, c, keys)}
	took := time.Since(begin)
	for range 20 {
		left = append(left, hits(t, c, keys))
	}
	require.NoError(t, servers[0].Resume())
	text := log.String()
	// The keys of a server are read in several batches, so it may have responded to some of them before it stopped.
	responded := left[0] == 300 || left[0] > left[1]
	if responded || took > time.Second || strings.Contains(text, servers[1].Address) || strings.Contains(text, servers[2].Address) {
		return false
	}
	require.Greater(t, left[0], 150)
	require.Less(t, left[0], 250)
	require.GreaterOrEqual(t, took, 40*time.Millisecond, "it was waited for")
	require.Len(t, slices.Compact(left), 1, "the server is not asked any more, and the others are")
	require.Equal(t, 1, strings.Count(text, "continuing without it"), text)
	return true
}

func TestMemcachedForeignAndLargeValues(t *testing.T) {
	s := testservers.StartMemcached(t)
	c := newMemcached(t, t.Output(), cache.MemcachedConfig{Addresses: s.Address, MaxItemSize: 4 << 20, Timeout: time.Second})
	start(t, c)
	put(t, c, "good")
	c.Put("larger than the server takes", bytes.Repeat([]byte("x"), 3<<20))
	c.Put("larger than is wanted", bytes.Repeat([]byte("x"), 5<<20))
	put(t, c, "after")
	require.Nil(t, c.Get(t.Context(), "larger than the server takes")[0])
	require.Nil(t, c.Get(t.Context(), "larger than is wanted")[0])

	client := memcache.New(s.Address)
	defer client.Close()
	// A damaged value under our key is a miss.
	sum := sha256.Sum256([]byte("good"))
	name := "t:" + base64.RawURLEncoding.EncodeToString(sum[:])
	item, err := client.Get(name)
	require.NoError(t, err)
	item.Value[len(item.Value)-1] ^= 1
	require.NoError(t, client.Set(item))
	require.Nil(t, c.Get(t.Context(), "good")[0])
}

// TestMemcachedTLS connects to a server through a TLS proxy.
func TestMemcachedTLS(t *testing.T) {
	s := testservers.StartMemcached(t)
	https := httptest.NewTLSServer(nil)
	defer https.Close()
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: https.TLS.Certificates})
	require.NoError(t, err)
	var wg sync.WaitGroup
	t.Cleanup(func() { _ = l.Close(); wg.Wait() })
	wg.Go(func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", s.Address)
			if err != nil {
				_ = in.Close()
				return
			}
			wg.Go(func() { _, _ = io.Copy(out, in); _ = out.Close() })
			wg.Go(func() { _, _ = io.Copy(in, out); _ = in.Close() })
		}
	})
	trusting := newMemcached(t, t.Output(), cache.MemcachedConfig{Addresses: l.Addr().String(), Timeout: time.Second, TLS: &tls.Config{InsecureSkipVerify: true}})
	strict := newMemcached(t, t.Output(), cache.MemcachedConfig{Addresses: l.Addr().String(), Timeout: time.Second, TLS: &tls.Config{ServerName: "example.com"}})
	start(t, trusting)
	start(t, strict)
	put(t, trusting, "a")
	require.Nil(t, strict.Get(t.Context(), "a")[0], "nobody signed the certificate")
}

func TestMemcachedConfig(t *testing.T) {
	require.NoError(t, cache.MemcachedConfig{}.Validate())
	require.NoError(t, cache.MemcachedConfig{Host: "memcached", Service: "memcache"}.Validate())
	require.ErrorContains(t, cache.MemcachedConfig{Host: "memcached", Addresses: "a:1"}.Validate(), "both")
	require.ErrorContains(t, cache.MemcachedConfig{Addresses: " , "}.Validate(), "no address")
	// A name that cannot be resolved is logged, and every read is a miss.
	resolver := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = resolver })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("there is no DNS server")
	}}
	var log logBuffer
	c := newMemcached(t, &log, cache.MemcachedConfig{Host: "nowhere.invalid", Service: "memcached", Update: 10 * time.Millisecond})
	start(t, c)
	require.Eventually(t, func() bool { return strings.Contains(log.String(), "cannot resolve cache servers") }, cachetest.LongestWait, 5*time.Millisecond)
	c.Put("a", []byte("b"))
	require.Nil(t, c.Get(t.Context(), "a")[0])
}
