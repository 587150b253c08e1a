package ring

import (
	"bytes"
	"io"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/stretchr/testify/require"
)

// fakeLoki is a node of memberlist whose connections begin as those of Loki do. It drops all packets.
type fakeLoki struct {
	*memberlist.Memberlist
	listener net.Listener
	streams  chan net.Conn
	stopped  chan struct{}
	// strangers counts the connections in another protocol, for each of which Loki logs an error.
	strangers atomic.Int64
	pings     atomic.Int64
}

func startFakeLoki(t *testing.T, label string, compress bool) *fakeLoki {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	l := &fakeLoki{listener: listener, streams: make(chan net.Conn), stopped: make(chan struct{})}
	go l.accept()

	cfg := memberlist.DefaultLANConfig()
	cfg.Name = "loki-" + l.addr()
	cfg.Transport = l
	cfg.Label = label
	cfg.EnableCompression = compress
	cfg.LogOutput = io.Discard
	l.Memberlist, err = memberlist.Create(cfg)
	require.NoError(t, err)
	t.Cleanup(l.stop)
	return l
}

func (l *fakeLoki) addr() string { return l.listener.Addr().String() }
func (l *fakeLoki) stop()        { _ = l.Memberlist.Shutdown() }

func (l *fakeLoki) accept() {
	for {
		conn, err := l.listener.Accept()
		if err != nil {
			return
		}
		var kind [1]byte
		if _, err := io.ReadFull(conn, kind[:]); err != nil || kind[0] != 2 {
			l.strangers.Add(1)
			_ = conn.Close()
			continue
		}
		select {
		case l.streams <- conn:
			l.pings.Add(1)
		case <-l.stopped:
			_ = conn.Close()
		}
	}
}

func (l *fakeLoki) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	addr := l.listener.Addr().(*net.TCPAddr)
	return addr.IP, addr.Port, nil
}

func (l *fakeLoki) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	conn, err := net.DialTimeout("tcp", addr, timeout)
	if err == nil {
		_, err = conn.Write([]byte{2})
	}
	return conn, err
}

func (*fakeLoki) WriteTo([]byte, string) (time.Time, error) { return time.Now(), nil }
func (*fakeLoki) PacketCh() <-chan *memberlist.Packet       { return nil }
func (l *fakeLoki) StreamCh() <-chan net.Conn               { return l.streams }

func (l *fakeLoki) Shutdown() error {
	close(l.stopped)
	return l.listener.Close()
}

// onSockets returns the configuration of a member on a free port of the loopback address, with quick retries.
func onSockets(label string, join ...string) Config {
	cfg := testConfig(nil, 1)
	g := cfg.Gossip
	g.BindAddrs, g.BindPort, g.AdvertisePort = []string{"127.0.0.1"}, 0, 0
	g.MinBackoff, g.MaxBackoff = 10*time.Millisecond, 20*time.Millisecond
	g.StreamTimeout = time.Minute
	g.Join = join
	g.Label = label
	if label == "" {
		g.Label, g.LabelFromBucket = "logstore/bucket", true
	}
	return cfg
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	require.Eventually(t, holds, time.Minute, 5*time.Millisecond, what)
}

// gossipAddr waits until a member is active, and returns its address for gossip.
func (n *node) gossipAddr(t *testing.T) string {
	t.Helper()
	eventually(t, "the member is active", func() bool { return n.Self().State == Active })
	return n.GossipStatus().Address
}

func TestLokiAtJoinAddress(t *testing.T) {
	for name, tc := range map[string]struct {
		own, ofLoki string
		compress    bool
	}{
		"no labels":          {compress: true},
		"no compression":     {},
		"the same label":     {own: "logs", ofLoki: "logs", compress: true},
		"Loki without label": {own: "logs", compress: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			loki := startFakeLoki(t, tc.ofLoki, tc.compress)
			member := launch(t, onSockets(tc.own, loki.addr()))
			member.gossipAddr(t)
			require.Equal(t, []string{loki.addr()}, member.Lokis(), "Loki is known before the member is active")

			strangers, pings := loki.strangers.Load(), loki.pings.Load()
			eventually(t, "the member keeps asking", func() bool { return loki.pings.Load() > pings+10 })
			require.LessOrEqual(t, loki.strangers.Load(), strangers+1, "the member has stopped joining Loki")
			require.Equal(t, 1, loki.NumMembers())
			require.Equal(t, 1, strings.Count(member.log.String(), "Loki runs in this cluster"))
			require.Zero(t, member.losses.Load())

			loki.stop()
			eventually(t, "Loki is forgotten", func() bool { return member.Lokis() == nil })
			require.EqualValues(t, 1, member.losses.Load(), "the index is listed again")
		})
	}
}

// The member does not have the addresses of these Lokis among its own join addresses.
func TestLokiJoinsLater(t *testing.T) {
	for _, label := range []string{"", "logs"} {
		t.Run("label "+strconv.Quote(label), func(t *testing.T) {
			t.Parallel()
			member := launch(t, onSockets(label))
			first, second := startFakeLoki(t, label, true), startFakeLoki(t, label, true)
			_, err := second.Join([]string{first.addr()})
			require.NoError(t, err)

			_, err = second.Join([]string{member.gossipAddr(t)})
			require.Error(t, err)
			require.ElementsMatch(t, []string{first.addr(), second.addr()}, member.Lokis())
			require.Equal(t, 2, second.NumMembers())

			first.stop()
			second.stop()
			eventually(t, "both are forgotten", func() bool { return member.Lokis() == nil })
		})
	}
}

func TestOthersAreNotLoki(t *testing.T) {
	t.Parallel()
	otherLoki := startFakeLoki(t, "traces", true)
	otherMember := launch(t, onSockets("metrics"))
	member := launch(t, onSockets("logs", otherLoki.addr(), otherMember.gossipAddr(t)))

	_, err := otherLoki.Join([]string{member.gossipAddr(t)})
	require.Error(t, err)
	require.Empty(t, member.Lokis())
	require.Empty(t, otherMember.Lokis())
	require.Contains(t, member.log.String(), "other_label=traces")
}

func TestSilentLokiIsRemembered(t *testing.T) {
	inBubble(t, func(t *testing.T, n *fakeNetwork) {
		n.cut = func(a, b string) bool { return a != b }
		silent := launch(t, testConfig(n, 2))
		member := launch(t, testConfig(n, 1))
		time.Sleep(time.Minute)

		member.gossip.noteLoki(silent.GossipStatus().Address)
		time.Sleep(lokiMemory - time.Second)
		require.Len(t, member.Lokis(), 1)
		time.Sleep(3 * maxRejoin)
		require.Empty(t, member.Lokis())
		endAll(member, silent)
	})
}

// joinOfLoki is a request to join with one node, at 127.0.0.1:7946.
const joinOfLoki = "\x06\x82\xa5Nodes\x01\xa4Join\xc3\x83\xa4Addr\xa4\x7f\x00\x00\x01\xa4Port\xcd\x1f\x0a\xa5State\x00"

func TestReadJoin(t *testing.T) {
	for name, tc := range map[string]struct {
		old, new string
		want     []string
	}{
		"a join":              {want: []string{"127.0.0.1:7946"}},
		"a periodic exchange": {old: "Join\xc3", new: "Join\xc2"},
		"a dead node":         {old: "State\x00", new: "State\x02"},
	} {
		addrs, err := readJoin(strings.NewReader(strings.Replace(joinOfLoki, tc.old, tc.new, 1)))
		require.NoError(t, err, name)
		require.Equal(t, tc.want, addrs, name)
	}
}

func FuzzLokiGossip(f *testing.F) {
	f.Add([]byte(joinOfLoki))
	f.Add([]byte("\x02\x81\xa5SeqNo\x01"))
	f.Add([]byte("\x09\x81\xa3Buf\xdb\x7f\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, b []byte) {
		_ = readAck(bytes.NewReader(b))
		addrs, _ := readJoin(bytes.NewReader(b))
		require.LessOrEqual(t, len(addrs), maxLokis)
	})
}
