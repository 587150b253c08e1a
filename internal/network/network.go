package network

import (
	"context"
	"net"
	"syscall"
)

// Network opens listeners and connections. Its methods have the contracts of net.ListenConfig.Listen and
// net.Dialer.DialContext. In particular, the error of a refused connection wraps syscall.ECONNREFUSED.
type Network interface {
	Listen(ctx context.Context, network, address string) (net.Listener, error)
	DialContext(ctx context.Context, network, address string) (net.Conn, error)
}

// System is the Network of the operating system.
type System struct {
	// Control sets the options of each new socket. It may be nil.
	Control func(network, address string, c syscall.RawConn) error
}

// Listen implements Network.
func (s System) Listen(ctx context.Context, network, address string) (net.Listener, error) {
	return (&net.ListenConfig{Control: s.Control}).Listen(ctx, network, address)
}

// DialContext implements Network.
func (s System) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return (&net.Dialer{Control: s.Control}).DialContext(ctx, network, address)
}

// Or returns n, or the system's network if n is nil.
func (s System) Or(n Network) Network {
	if n == nil {
		return s
	}
	return n
}
