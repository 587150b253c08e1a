package cache

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"

	"logstore/internal/blocks"
	"logstore/internal/dnsname"
)

const defaultMemcachedPort = 11211

// Validate reports the first impossible setting.
func (c MemcachedConfig) Validate() error {
	if c.Addresses != "" && c.Host != "" {
		return errors.New("memcached: both addresses and host are set; use only one of them")
	}
	if c.Enabled() && len(c.names()) == 0 {
		return errors.New("memcached: addresses is set, but contains no address: list the servers as host:port")
	}
	return nil
}

// names returns the servers' names in the configuration.
func (c MemcachedConfig) names() []string {
	if c.Host != "" {
		return []string{c.Host}
	}
	return blocks.ParseList(c.Addresses)
}

// lookUp returns the addresses of the names, sorted and each once, and the errors of names that have none.
func (c MemcachedConfig) lookUp(ctx context.Context) ([]string, error) {
	if c.Host != "" {
		if found, err := dnsname.SRV(ctx, c.Service, "tcp", c.Host); err == nil && len(found) > 0 {
			return found, nil
		}
	}
	addrs, failed := dnsname.Resolve(ctx, c.names(), defaultMemcachedPort)
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		errs = append(errs, failed[name])
	}
	return addrs, errors.Join(errs...)
}

// update looks the names up, adds new servers and removes those that have no address any more. All servers stay if no
// name can be looked up.
func (m *Memcached) update(ctx context.Context) {
	addrs, err := m.cfg.lookUp(ctx)
	if err != nil && ctx.Err() == nil && err.Error() != m.wrong {
		m.wrong = err.Error()
		m.guard.logger.Warn("cannot resolve cache servers; check the memcached addresses and DNS",
			"cache", m.name, slog.Any("err", err))
	}
	if err == nil {
		m.wrong = ""
	}
	if len(addrs) == 0 {
		return
	}
	m.mu.Lock()
	old := m.nodes
	m.mu.Unlock()
	var nodes []*node
	for _, addr := range addrs {
		if i := slices.IndexFunc(old, func(n *node) bool { return n.addr == addr }); i >= 0 {
			nodes = append(nodes, old[i])
			continue
		}
		n := m.connect(addr)
		n.breaker.check(m.keyOf("probe"))
		nodes = append(nodes, n)
	}
	m.mu.Lock()
	m.nodes = nodes
	m.mu.Unlock()
	for _, n := range old {
		if !slices.Contains(nodes, n) {
			n.breaker.leave()
			_ = n.client.Close() // its idle connections; calls under way end by themselves
		}
	}
}
