package app

import (
	"net"
	"strings"

	"logstore/internal/server"
)

// address returns the URL of a path for a user on this machine.
func (a *App) address(srv *server.Server, path string) string {
	scheme := "http://"
	if a.set.Server.HTTP.TLS != nil {
		scheme = "https://"
	}
	host, port, err := net.SplitHostPort(srv.Addr())
	if ip := net.ParseIP(host); err != nil || ip == nil || ip.IsUnspecified() {
		host = "localhost"
	}
	return scheme + net.JoinHostPort(host, port) + strings.TrimSuffix(a.set.API.PathPrefix, "/") + path
}

// openTo returns who can reach the port.
func (a *App) openTo(srv *server.Server) string {
	host, _, _ := net.SplitHostPort(srv.Addr())
	ip := net.ParseIP(host)
	switch {
	case a.auth != nil:
		return "the users of logstore.auth.file"
	case ip != nil && ip.IsLoopback():
		return "everybody on this machine"
	}
	return "everybody on the network, since no users are set (logstore.auth.file)"
}
