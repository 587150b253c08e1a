package rpc

import (
	"net"
	"sync/atomic"
	"testing"
	"time"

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
			return sendMessage(stream, pingAnswer, maxFrame)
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
		isOlder bool
		trusted bool
	}{
		{name: "a member", trusted: true, prove: func(addr, challenge string) (string, error) {
			return keys.Prove(proveName, addr, challenge), nil
		}},
		{name: "an older member", prove: failWith(ErrSecret), isOlder: true, trusted: true},
		{name: "a store without a secret", prove: failWith(nil)},
		{name: "an older store that the ring has not admitted", prove: failWith(ErrSecret)},
		{name: "an older store without a secret, at a member's address", prove: failWith(ErrUnknown), isOlder: true},
		{name: "another cluster, at a member's address", prove: failWith(ErrCluster), isOlder: true},
		{name: "the proof for an earlier challenge", prove: func(addr, _ string) (string, error) {
			return keys.Prove(proveName, addr, "earlier"), nil
		}},
		{name: "the proof of another member", prove: func(_, challenge string) (string, error) {
			return keys.Prove(proveName, "127.0.0.1:1", challenge), nil
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			addr, hasSecret := startPeer(t, c.prove)
			cfg := configWithSecret()
			cfg.IsOlder = func(at string) bool { return c.isOlder && at == addr }
			_, err := startPool(t, cfg, nil).Call(t.Context(), addr, pingName, nil)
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

func TestOlderCalledFrom(t *testing.T) {
	cfg, began := configWithSecret(), time.Now()
	m, p := startMember(t, cfg), startPool(t, cfg, nil)
	callAsOlder := func(secret string) error {
		conn, err := grpc.NewClient("passthrough:///"+m.addr, p.dialOptions(p.dial)...)
		require.NoError(t, err)
		defer func() { require.NoError(t, conn.Close()) }()
		ctx := metadata.AppendToOutgoingContext(t.Context(), headerSecret, secret)
		stream, err := conn.NewStream(ctx, &oneFrameDesc, service+pingName)
		require.NoError(t, err)
		_ = sendMessage(stream, nil, maxFrame) // Receiving returns the cause of an error.
		_, err = receiveMessage(stream, maxFrame, nil)
		return err
	}
	called := func(host string, since time.Time) bool {
		return m.OlderCalledFrom(t.Context(), net.JoinHostPort(host, "9095"), since)
	}

	_, err := p.Call(t.Context(), m.addr, pingName, nil)
	require.NoError(t, err)
	require.Error(t, callAsOlder("wrong"))
	require.False(t, called("127.0.0.1", began), "neither this release nor a wrong secret vouches for a host")

	require.NoError(t, callAsOlder(cfg.Secret))
	require.True(t, called("127.0.0.1", began))
	require.True(t, called("localhost", began))
	require.False(t, called("127.0.0.2", began))
	require.False(t, called("127.0.0.1", time.Now().Add(time.Second)))
}
