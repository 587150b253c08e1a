package rpc

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"logstore/integration/harness/testservers"
)

func configWithSecret() Config {
	cfg := testConfig()
	cfg.Secret = "s3cret"
	return cfg
}

// startPeer starts a server that answers challenges as it likes. It returns the address, and whether the server has
// been sent a secret.
func startPeer(t *testing.T, prove func(addr, challenge string) (string, error)) (string, *atomic.Bool) {
	t.Helper()
	l, hasSecret := listen(t, testservers.FreeAddress(t)), &atomic.Bool{}
	serve := func(_ any, stream grpc.ServerStream) error {
		md, _ := metadata.FromIncomingContext(stream.Context())
		if first(md, headerSecret) != "" {
			hasSecret.Store(true)
			return sendMessage(stream, nil, maxFrame)
		}
		proof, err := prove(l.Addr().String(), first(md, headerChallenge))
		if err != nil {
			trailer, status := toStatus(err)
			stream.SetTrailer(trailer)
			return status
		}
		return sendMessage(stream, []byte(proof), maxFrame)
	}
	s := grpc.NewServer(grpc.ForceServerCodecV2(codec{}), grpc.UnknownServiceHandler(serve))
	go func() { _ = s.Serve(l) }()
	t.Cleanup(s.Stop)
	return l.Addr().String(), hasSecret
}

func TestSecretGoesOnlyToPeersThatProveIt(t *testing.T) {
	keys := configWithSecret().keys()
	failWith := func(err error) func(string, string) (string, error) {
		return func(string, string) (string, error) { return "", err }
	}
	for _, c := range []struct {
		name    string
		prove   func(addr, challenge string) (string, error)
		trusted bool
	}{
		{name: "a member", trusted: true, prove: func(addr, challenge string) (string, error) {
			return keys.Prove(proveName, addr, challenge), nil
		}},
		{name: "a store without a secret", prove: failWith(nil)},
		{name: "a store that asks for the secret first", prove: failWith(ErrSecret)},
		{name: "a store that does not know the call", prove: failWith(ErrUnknown)},
		{name: "another cluster, at a member's address", prove: failWith(ErrCluster)},
		{name: "the proof for an earlier challenge", prove: func(addr, _ string) (string, error) {
			return keys.Prove(proveName, addr, "earlier"), nil
		}},
		{name: "the proof of another member", prove: func(_, challenge string) (string, error) {
			return keys.Prove(proveName, "127.0.0.1:1", challenge), nil
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			addr, hasSecret := startPeer(t, c.prove)
			_, err := startPool(t, configWithSecret(), nil).Call(t.Context(), addr, pingName, nil)
			require.Equal(t, c.trusted, err == nil, "%v", err)
			require.Equal(t, c.trusted, hasSecret.Load())
		})
	}
}

// A proof holds for one connection, so a store that takes the address of a member is not called in its place.
func TestAddressChangesHands(t *testing.T) {
	cfg := configWithSecret()
	m, p := startMember(t, cfg), startPool(t, cfg, nil)
	answers := func() bool {
		_, err := p.Call(t.Context(), m.addr, pingName, nil)
		return err == nil
	}
	require.True(t, answers())

	m.stop()
	stranger := serveMember(t, testConfig(), listen(t, m.addr))
	require.Eventually(t, func() bool {
		require.False(t, answers())
		return p.Refuses(m.addr)
	}, eventually, tick)

	stranger.stop()
	serveMember(t, cfg, listen(t, m.addr))
	require.Eventually(t, answers, eventually, tick)
	require.False(t, p.Refuses(m.addr))
}
