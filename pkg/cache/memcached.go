package cache

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/bradfitz/gomemcache/memcache"
	"github.com/cespare/xxhash/v2"

	"logstore/internal/backoff"
	"logstore/internal/certs"
)

// MemcachedConfig describes memcached servers.
type MemcachedConfig struct {
	// Addresses are host:port, dns+host:port (all addresses of a name), dnssrv+name or dnssrvnoa+name, separated by
	// commas. Host and Service name an SRV record instead, _service._tcp.host; without such a record the addresses of
	// the host are used.
	Addresses string `loki:"addresses"`
	Host      string `loki:"host"`
	Service   string `loki:"service" default:"memcached"`
	// Timeout bounds a write; a read is bounded by it and by ReadBudget.
	Timeout time.Duration `loki:"timeout" default:"100ms"`
	// MaxIdle is the most idle connections to a server; zero leaves it to the client.
	MaxIdle int `loki:"max_idle_conns" default:"16"`
	// MaxItemSize is the size from which on values are not kept; zero leaves it to the servers.
	MaxItemSize int `loki:"max_item_size"`
	// ConsistentHash moves only a server's share of the keys when it is added or removed; otherwise a key's server is
	// its hash modulo their number.
	ConsistentHash bool `loki:"consistent_hash" default:"true"`
	// Update is the interval between look-ups of the names; zero means never.
	Update time.Duration `loki:"update_interval" default:"1m"`
	// BatchSize is the most keys of one read, and Parallelism how many reads of one server there are at a time; zero
	// leaves it to the read queue.
	BatchSize, Parallelism int
	// Expiration is how long servers keep a value; zero means until there is no room.
	Expiration time.Duration
	// TLS is nil for plain text.
	TLS *tls.Config
}

// Enabled reports whether servers are configured.
func (c MemcachedConfig) Enabled() bool { return c.Addresses != "" || c.Host != "" }

// longestExpiration is the longest relative expiration: memcached takes a larger number for a Unix timestamp.
const longestExpiration = 30 * 24 * time.Hour

// Memcached is a cache in memcached servers.
type Memcached struct {
	remote
	cfg   MemcachedConfig
	guard *breakerRegistry
	// wrong is the last error of a look-up of names. It is not logged again.
	wrong string

	mu    sync.RWMutex
	nodes []*node // by address
}

// NewMemcached returns a cache in memcached. It does not connect yet: names are looked up when it runs, and until then
// nothing is stored.
func NewMemcached(cfg Config, deps Deps) *Memcached {
	c := cfg.Memcached
	if c.Timeout <= 0 {
		c.Timeout = defaultTimeout
	}
	m := &Memcached{cfg: c, guard: newBreakerRegistry(deps.Logger), remote: remote{
		name: cfg.Name, prefix: cfg.Prefix, timeout: c.Timeout, expiration: min(c.Expiration, longestExpiration),
		metrics: newMetrics(cfg.Name, "memcached", deps.Registerer),
	}}
	m.reachable = func() bool { return m.pick("") != nil }
	m.locate = func(_ context.Context, key string) (server, *breaker, string) {
		name := m.keyOf(key)
		if n := m.pick(name); n != nil {
			return n, n.breaker, name
		}
		return nil, nil, ""
	}
	m.guard.join(cfg.Name, m.metrics.open)
	m.reads = newReadQueues(c.Parallelism, c.BatchSize, m.metrics)
	m.writes = newWriteBehind(cfg.Write, m.metrics, m.write)
	return m
}

// keyOf returns the name of a key in memcached, which allows at most 250 bytes and no blanks. The envelope's checksum
// covers the key itself.
func (m *Memcached) keyOf(key string) string {
	sum := sha256.Sum256([]byte(key))
	return m.prefix + base64.RawURLEncoding.EncodeToString(sum[:])
}

// pick returns the server of a key, or nil if there is none. ConsistentHash selects rendezvous hashing.
func (m *Memcached) pick(key string) *node {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if len(m.nodes) == 0 {
		return nil
	}
	if !m.cfg.ConsistentHash {
		return m.nodes[crc32.ChecksumIEEE([]byte(key))%uint32(len(m.nodes))]
	}
	var best *node
	most := uint64(0)
	for _, n := range m.nodes {
		if v := xxhash.Sum64String(n.addr + "\x00" + key); best == nil || v > most {
			best, most = n, v
		}
	}
	return best
}

// Put implements Cache. Values that are too large for the servers are dropped at once.
func (m *Memcached) Put(key string, value []byte) {
	if m.cfg.MaxItemSize > 0 && len(value) > m.cfg.MaxItemSize {
		m.metrics.dropped.Inc()
		return
	}
	m.remote.Put(key, value)
}

// Run implements Cache.
func (m *Memcached) Run(ctx context.Context) error {
	m.update(ctx)
	if m.cfg.Update > 0 {
		m.guard.tasks.Go(func(ctx context.Context) {
			for backoff.Sleep(ctx, m.cfg.Update) == nil {
				m.update(ctx)
			}
		})
	}
	m.writes.run(ctx)
	m.guard.tasks.End()
	m.mu.Lock()
	defer m.mu.Unlock()
	var errs []error
	for _, n := range m.nodes {
		errs = append(errs, n.client.Close())
	}
	m.nodes = nil
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("cannot close the client of cache %s: %w", m.name, err)
	}
	return nil
}

// node is one server.
type node struct {
	addr    string
	client  *memcache.Client
	breaker *breaker
}

// connect returns a server.
func (m *Memcached) connect(addr string) *node {
	n := &node{addr: addr, client: memcache.New(addr)}
	n.client.Timeout, n.client.MaxIdleConns = m.cfg.Timeout, m.cfg.MaxIdle
	if m.cfg.TLS != nil {
		n.client.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			return (&tls.Dialer{NetDialer: &net.Dialer{Timeout: m.cfg.Timeout}, Config: certs.Current(m.cfg.TLS)}).DialContext(ctx, network, address)
		}
	}
	n.breaker = newBreaker(m.guard, addr, func(ctx context.Context, key string) error {
		return probeServer(ctx, n, key, 2*m.cfg.Timeout) // The first read may include the time to connect.
	})
	return n
}

// errLate is the error of a server that did not respond in time.
var errLate = fmt.Errorf("the memcached server did not respond in time: %w", context.DeadlineExceeded)

// get implements server. The client does not support contexts: reads that are late end in the background.
func (n *node) get(ctx context.Context, names []string) (values [][]byte, missing string, err error) {
	type answer struct {
		items map[string]*memcache.Item
		err   error
	}
	answered := make(chan answer, 1)
	go func() {
		items, err := n.client.GetMulti(names)
		answered <- answer{items, err}
	}()
	values = make([][]byte, len(names))
	select {
	case a := <-answered:
		for i, name := range names {
			if item := a.items[name]; item != nil {
				values[i] = item.Value
			}
		}
		return values, names[0], a.err
	case <-ctx.Done():
		return values, names[0], errLate
	}
}

// set implements server. Most values that a server refuses are too large for it.
func (n *node) set(ctx context.Context, names []string, values [][]byte, expiration time.Duration) (refused bool, err error) {
	taken := false
	for i, name := range names {
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
		failed := n.client.Set(&memcache.Item{Key: name, Value: values[i], Expiration: int32(expiration / time.Second)})
		switch {
		case failed == nil:
			taken = true
		case strings.HasPrefix(failed.Error(), "memcache: "):
			err = failed
		default:
			return false, failed
		}
	}
	if taken {
		return false, nil
	}
	return true, err
}
