package rpc

import (
	"context"
	"crypto/rand"
	"errors"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"logstore/internal/secretproof"
)

// Each call carries the secret, and any process may take the address of a member that has stopped. So before each
// connection, the pool has the process at the address prove the secret. The proof is bound to a random challenge and to
// the address, so that it can be neither replayed nor fetched from another member.

const (
	// proveName is the only call that needs no secret.
	proveName       = "prove"
	headerChallenge = "logstore-challenge"
	maxProof        = 256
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
	case err == nil:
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
