package dnsname

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// lookupTimeout bounds the resolution of one name.
const lookupTimeout = 5 * time.Second

// Resolve returns the addresses ip:port of names, sorted and without duplicates, and the errors of those that failed.
func Resolve(ctx context.Context, names []string, port int) (addrs []string, failed map[string]error) {
	var (
		wg sync.WaitGroup
		mu sync.Mutex
	)
	failed = map[string]error{}
	for _, name := range names {
		wg.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
			defer cancel()
			found, err := resolve(ctx, name, port)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed[name] = err
			}
			addrs = append(addrs, found...)
		})
	}
	wg.Wait()
	slices.Sort(addrs)
	return slices.Compact(addrs), failed
}

// resolve returns the addresses of one name: host or host:port, dns+host:port (all addresses of the host), dnssrv+name
// (the targets of an SRV record, looked up) or dnssrvnoa+name (its targets, as they are).
func resolve(ctx context.Context, name string, port int) ([]string, error) {
	if srv, ok := strings.CutPrefix(name, "dnssrvnoa+"); ok {
		return SRV(ctx, "", "", srv)
	}
	if srv, ok := strings.CutPrefix(name, "dnssrv+"); ok {
		return SRV(ctx, "", "", srv)
	}
	name = strings.TrimPrefix(name, "dns+")
	host, p := splitPort(name, port)
	return resolveHost(ctx, host, p)
}

// SRV returns the addresses of the targets of an SRV record: _service._proto.name, or name alone if both are empty.
func SRV(ctx context.Context, service, proto, name string) ([]string, error) {
	_, records, err := net.DefaultResolver.LookupSRV(ctx, service, proto, name)
	if err != nil {
		return nil, fmt.Errorf("cannot resolve the SRV record %s: %w", name, err)
	}
	var out []string
	var errs []error
	for _, r := range records {
		found, err := resolveHost(ctx, strings.TrimSuffix(r.Target, "."), int(r.Port))
		out, errs = append(out, found...), append(errs, err)
	}
	if len(out) == 0 {
		return nil, errors.Join(errs...)
	}
	return out, nil
}

func resolveHost(ctx context.Context, host string, port int) ([]string, error) {
	if ip := net.ParseIP(host); ip != nil {
		return []string{net.JoinHostPort(ip.String(), strconv.Itoa(port))}, nil
	}
	ips, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return nil, fmt.Errorf("cannot resolve %s: %w", host, err)
	}
	out := make([]string, len(ips))
	for i, ip := range ips {
		out[i] = net.JoinHostPort(ip.String(), strconv.Itoa(port))
	}
	return out, nil
}

// splitPort splits host:port; the given port is the default. An IPv6 address needs no brackets.
func splitPort(name string, port int) (string, int) {
	if net.ParseIP(name) != nil {
		return name, port
	}
	host, text, err := net.SplitHostPort(name)
	if err != nil {
		return strings.Trim(name, "[]"), port
	}
	if p, err := strconv.Atoi(text); err == nil {
		port = p
	}
	return host, port
}
