package componentconfig

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/config"
)

// lookupTimeout bounds the resolution of a name to listen on.
const lookupTimeout = 5 * time.Second

var (
	hostName = regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_.])?$`)
	// numeric matches a mistyped IPv4 address, which has the syntax of a name.
	numeric = regexp.MustCompile(`^[0-9]*\.[0-9.]*$`)
)

func isAddress(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

func isName(host string) bool { return hostName.MatchString(host) && !numeric.MatchString(host) }

// hostOf returns an error if addr is no valid host, with or without a port. It does not resolve the name.
func hostOf(addr string) error {
	host := strings.Trim(addr, "[]")
	if h, port, err := net.SplitHostPort(addr); err == nil {
		if _, err := strconv.ParseUint(port, 10, 16); err == nil {
			host = h
		}
	}
	if addr == "" || isAddress(host) || isName(host) {
		return nil
	}
	return fmt.Errorf("%q is neither a host name nor an IP address", addr)
}

// socket is a host and a port on which the process listens, with the keys that set them.
type socket struct {
	hostKey string
	host    string
	portKey string
	port    int
	// udp is set if the socket does not listen for TCP.
	udp bool
}

// sockets returns the sockets on which the process listens.
func (s *Settings) sockets() []socket {
	c := &s.cfg.Server
	sockets := []socket{
		{"server.http_listen_address", c.HTTPListenAddress, "server.http_listen_port", c.HTTPListenPort, false},
		{"server.grpc_listen_address", c.GRPCListenAddress, "server.grpc_listen_port", c.GRPCListenPort, false},
	}
	if s.Clustered {
		sockets = append(sockets, s.gossipSockets()...)
	}
	if s.Syslog != nil {
		sockets = append(sockets, s.Syslog.sockets...)
	}
	return sockets
}

// gossipSockets returns the sockets of the block memberlist, whether or not the process gossips.
func (s *Settings) gossipSockets() (sockets []socket) {
	members := &s.cfg.Memberlist
	for _, host := range members.BindHosts() {
		sockets = append(sockets, socket{"memberlist.bind_addr", host, "memberlist.bind_port", members.BindPort, false})
	}
	return sockets
}

// overlaps reports whether two sockets cannot both be bound.
func (s socket) overlaps(other socket) bool {
	isAll := func(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
	return s.port != 0 && s.port == other.port && s.udp == other.udp &&
		(s.host == other.host || isAll(s.host) || isAll(other.host))
}

// checkSockets returns the mistakes that Check leaves out: sockets that overlap, which the start finds by binding them,
// and hosts of gossip in a process that does not gossip.
func (s *Settings) checkSockets(machine Host) error {
	var errs config.Errors
	if !s.Clustered {
		for _, one := range s.gossipSockets() {
			if err := listenable(one.host, machine.lookup); err != nil {
				errs.Add(s.cfg.Errorf(one.hostKey, err))
			}
		}
	}
	sockets := s.sockets()
	for i, one := range sockets {
		switch j := slices.IndexFunc(sockets[:i], one.overlaps); {
		case j < 0:
		case sockets[j].hostKey == one.hostKey:
			errs.Add(s.cfg.Errorf(one.hostKey, fmt.Errorf("%q and %q overlap: keep one", sockets[j].host, one.host)))
		default:
			err := fmt.Errorf("port %d is already used by %s: choose another one", one.port, sockets[j].portKey)
			errs.Add(s.cfg.Errorf(one.portKey, err))
		}
	}
	if len(errs) > 0 {
		return errs.Sorted()
	}
	return nil
}

// listenable returns an error unless a host to listen on is an IP address, or a name that has one.
func listenable(host string, lookup func(ctx context.Context, name string) ([]string, error)) error {
	if host == "" || isAddress(host) {
		return nil
	}
	if err := hostOf(host); err != nil {
		return err
	}
	if !isName(host) {
		return fmt.Errorf("%q is not an IP address: write the address without port and brackets", host)
	}
	if lookup == nil {
		lookup = net.DefaultResolver.LookupHost
	}
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	if _, err := lookup(ctx, host); err != nil {
		return fmt.Errorf("%q is not an IP address or a resolvable host name: use an address of this machine, or "+
			"0.0.0.0 for all of them (%w)", host, err)
	}
	return nil
}

// listenAddress returns the address at which others reach a server. Its host is the configured one, or the one that it
// listens on, or empty if it listens on all.
func listenAddress(host, listen string, port, listenPort int) string {
	if ip := net.ParseIP(listen); host == "" && listen != "" && (ip == nil || !ip.IsUnspecified()) {
		host = listen
	}
	if port == 0 {
		port = listenPort
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}
