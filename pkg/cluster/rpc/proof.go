package rpc

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	grpcpeer "google.golang.org/grpc/peer"

	"logstore/internal/secretproof"
)

// Each call carries the secret, and any process may take the address of a member that has stopped. So before each
// connection, the pool has the process at the address prove the secret. The proof is bound to a random challenge and to
// the address, so that it can be neither replayed nor fetched from another member.

const (
	// proveName is the only call that needs no secret.
	proveName       = "prove"
	headerChallenge = "logstore-challenge"
	// headerProves marks the calls of the releases that prove the secret.
	headerProves = "logstore-proves"
	maxProof     = 256
)

var errUnproved = errors.New("the peer has not proved the secret of the cluster (logstore.auth.cluster_secret)")

func (c Config) keys() secretproof.Keys {
	return secretproof.Keys{Secret: c.Secret, OldSecret: c.OldSecret}
}

// dialProved opens a connection to a member that has proved the secret.
func (p *Pool) dialProved(ctx context.Context, addr string) (net.Conn, error) {
	if p.cfg.Secret == "" {
		return p.dial(ctx, addr)
	}
	challenge := rand.Text()
	proof, err := p.askProof(ctx, addr, challenge)
	switch {
	case err == nil && p.cfg.keys().Verify(string(proof), proveName, addr, challenge):
		return p.dial(ctx, addr)
	case errors.Is(err, ErrSecret) && p.cfg.IsOlder != nil && p.cfg.IsOlder(addr):
		return p.dial(ctx, addr) // Release 0.15.0 asks for the secret in every call.
	case err == nil || errors.Is(err, ErrUnknown):
		err = errUnproved
	case !errors.Is(err, ErrCluster):
		return nil, err
	}
	if m := p.known(addr); m != nil {
		p.refusedBy(m, err)
	}
	return nil, err
}

// askProof sends a challenge on a connection of its own, without the secret.
func (p *Pool) askProof(ctx context.Context, addr, challenge string) ([]byte, error) {
	conn, err := grpc.NewClient("passthrough:///"+addr, p.dialOptions(p.dial)...)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // The only error is that it was closed before.
	ctx = metadata.AppendToOutgoingContext(ctx, append(p.clusterNames(), headerChallenge, challenge)...)
	stream, err := conn.NewStream(ctx, &oneFrameDesc, service+proveName)
	if err != nil {
		return nil, fromStatus(ctx, addr, err, nil)
	}
	proof, err := receiveMessage(stream, maxProof, nil)
	if err != nil {
		return nil, fromStatus(ctx, addr, err, stream.Trailer())
	}
	return proof, nil
}

// noteOlderCaller records the source of a call with the secret, if the caller is of release 0.15.0.
func (s *Server) noteOlderCaller(ctx context.Context, md metadata.MD) {
	if s.cfg.Secret == "" || first(md, headerProves) != "" {
		return
	}
	if caller, ok := grpcpeer.FromContext(ctx); ok {
		if source, err := netip.ParseAddrPort(caller.Addr.String()); err == nil {
			s.olderCallers.Store(source.Addr().Unmap(), time.Now())
		}
	}
}

// OlderCalledFrom reports whether a member of release 0.15.0 has sent a call with the secret from the host of an
// address since a time.
func (s *Server) OlderCalledFrom(ctx context.Context, addr string, since time.Time) bool {
	var callers []netip.Addr
	for ip, last := range s.olderCallers.Range {
		if !last.(time.Time).Before(since) {
			callers = append(callers, ip.(netip.Addr))
		}
	}
	if len(callers) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Client.PingTimeout)
	defer cancel()
	host, _, _ := net.SplitHostPort(addr)
	ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // After an error there are none.
	return slices.ContainsFunc(ips, func(ip netip.Addr) bool { return slices.Contains(callers, ip.Unmap()) })
}
