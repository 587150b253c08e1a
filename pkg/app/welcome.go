package app

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
)

// address returns the URL of a path for a user on this machine.
func (a *App) address(httpAddr, path string) string {
	scheme := "http://"
	if a.set.Server.HTTP.TLS != nil {
		scheme = "https://"
	}
	host, port, err := net.SplitHostPort(httpAddr)
	if ip := net.ParseIP(host); err != nil || ip == nil || ip.IsUnspecified() || a.cfg.ChoseLoopback() {
		host = "localhost"
	}
	return scheme + net.JoinHostPort(host, port) + strings.TrimSuffix(a.set.API.PathPrefix, "/") + path
}

// readyURL returns the URL of /ready for the image's health check. It has no name that a resolver must know.
func (a *App) readyURL(httpAddr string) string {
	if host, port, _ := net.SplitHostPort(httpAddr); net.ParseIP(host).IsUnspecified() {
		httpAddr = "127.0.0.1:" + port
		if a.cfg.Server.HTTPListenNetwork == "tcp6" {
			httpAddr = "[::1]:" + port
		}
	}
	return a.address(httpAddr, "/ready")
}

// The log says in these words who can use a port.
const (
	openToMachine      = "everybody on this machine"
	openToNetwork      = "everybody on the network"
	openToCertificates = "the holders of a client certificate"
)

// logHowToOpen explains why other machines cannot connect, if the HTTP port listens on loopback alone.
func (a *App) logHowToOpen(httpAddrs []string) {
	if !slices.ContainsFunc(httpAddrs, reachableFromNetwork) {
		a.logger.Info("only this machine can connect to the HTTP port", "addresses", strings.Join(httpAddrs, ","),
			"to_open", "add passwords (logstore.auth.file), and set server.http_listen_address or "+
				"-server.http-listen-address=0.0.0.0")
	}
}

// logPorts logs who can use each port. The line of the HTTP port comes last, where people look for the address of the
// page.
func (a *App) logPorts(httpAddr, grpcAddr string) {
	if a.set.Clustered {
		addrs := a.gossipAddresses()
		a.logger.Info("listening for gossip", "gossip", strings.Join(addrs, ","), "open_to", a.gossipOpenTo(addrs))
	}
	httpOpenTo := a.httpOpenTo(httpAddr)
	if !a.readOnly() {
		level, openTo := slog.LevelInfo, a.grpcOpenTo(grpcAddr)
		if httpOpenTo == openToMachine && strings.HasPrefix(openTo, openToNetwork) {
			// The operator has restricted the HTTP port, and may believe that this protects the lines.
			level = slog.LevelWarn
			httpOpenTo += ", but the gRPC port gives the network access to all lines"
		}
		a.logger.Log(context.Background(), level, "listening for gRPC", "grpc", grpcAddr, "open_to", openTo)
	}
	a.logger.Info("listening", "api", a.address(httpAddr, "/loki/api/v1/"), "page", a.address(httpAddr, "/ui/"), "open_to", httpOpenTo)
}

func (a *App) httpOpenTo(addr string) string {
	switch {
	case a.auth != nil:
		return "the users of logstore.auth.file"
	case a.cfg.Server.HTTPTLSConfig.VerifiesClients():
		return openToCertificates
	case !reachableFromNetwork(addr):
		return openToMachine
	}
	return openToNetwork + ", since no users are set (logstore.auth.file)"
}

func (a *App) grpcOpenTo(addr string) string {
	switch {
	case !a.set.Clustered:
		return "health checks only, since the store has no cluster"
	case a.set.RPC.Secret != "":
		return "the holders of logstore.auth.cluster_secret"
	case a.cfg.Server.GRPCTLSConfig.VerifiesClients():
		return openToCertificates
	case !reachableFromNetwork(addr):
		return openToMachine
	}
	return openToNetwork + ", since no secret is set (logstore.auth.cluster_secret)"
}

func (a *App) gossipOpenTo(addrs []string) string {
	switch t := a.set.GossipTLS; {
	case t != nil && t.CAFile != "" && !t.Insecure:
		return openToCertificates
	case !slices.ContainsFunc(addrs, reachableFromNetwork):
		return openToMachine
	}
	return openToNetwork + ", since gossip verifies no certificates (memberlist.tls_enabled, memberlist.tls_ca_path)"
}

// gossipAddresses returns the addresses on which a member of a cluster listens for gossip.
func (a *App) gossipAddresses() (addrs []string) {
	gossip := a.set.Ring.Gossip
	for _, host := range gossip.BindHosts() {
		addrs = append(addrs, net.JoinHostPort(host, strconv.Itoa(gossip.BindPort)))
	}
	return addrs
}

// reachableFromNetwork reports whether a listen address is not known to be a loopback address.
func reachableFromNetwork(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	return host != "localhost" && !net.ParseIP(host).IsLoopback()
}
