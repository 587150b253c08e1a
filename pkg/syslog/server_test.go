package syslog

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/internal/certs/certstest"
	"logstore/pkg/distributor"
	"logstore/pkg/limits"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/writeapi"
)

// memoryIngester keeps each entry once, as the store does.
type memoryIngester struct {
	mu      sync.Mutex
	entries map[storedEntry]bool
	down    bool
	// refuse has the kinds of rejections by the name of a service.
	refuse map[string]writeapi.RejectionKind
}

type storedEntry struct {
	nanos int64
	line  string
}

func (m *memoryIngester) Healthy() int { return 1 }

func (m *memoryIngester) Push(_ context.Context, _ string, streams []writeapi.Stream) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.down {
		return writeapi.ErrUnavailable
	}
	var refused writeapi.RejectedError
	for i, s := range streams {
		if kind := m.refuse[s.Labels.Get("service_name")]; kind != 0 {
			refused.Rejections = append(refused.Rejections, writeapi.Rejection{
				Stream:  i,
				Kind:    kind,
				Labels:  s.Text,
				Entries: len(s.Entries),
				First:   []writeapi.RejectedEntry{{}},
			})
			continue
		}
		for _, e := range s.Entries {
			m.entries[storedEntry{e.Timestamp, string(e.Line)}] = true
		}
	}
	if len(refused.Rejections) > 0 {
		return &refused
	}
	return nil
}

func (m *memoryIngester) change(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do()
}

// lines returns the lines in the order of their timestamps.
func (m *memoryIngester) lines() (lines []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	byTime := func(a, b storedEntry) int { return cmp.Compare(a.nanos, b.nanos) }
	for _, e := range slices.SortedFunc(maps.Keys(m.entries), byTime) {
		lines = append(lines, e.line)
	}
	return lines
}

// pipeListener is an acceptor in memory, for tests on virtual time.
type pipeListener struct {
	net.Listener
	// A byte on this pipe announces each connection, so that the pipe's deadline serves for Accept.
	bell, ring net.Conn
	conns      chan net.Conn
}

func (l *pipeListener) Accept() (net.Conn, error) {
	if _, err := l.bell.Read(make([]byte, 1)); err != nil {
		return nil, err
	}
	return <-l.conns, nil
}

func (l *pipeListener) SetDeadline(t time.Time) error { return l.bell.SetReadDeadline(t) }
func (l *pipeListener) Close() error                  { return l.bell.Close() }

// rig is a server with a real distributor.
type rig struct {
	*Server
	t        *testing.T
	store    *memoryIngester
	starting atomic.Bool
	// log may be read after stop.
	log   strings.Builder
	pipes *pipeListener
	stop  func()
	// refused has the discards of the distributor.
	refused discards.Counter
}

func newRig(t *testing.T, change func(*Config, *limits.Limits)) *rig {
	cfg := Config{Tenant: "ops", MaxConnections: 10, UDPQueueSize: 1 << 20, Grace: 30 * time.Second}
	lim := limits.DefaultLimits()
	if change != nil {
		change(&cfg, &lim)
	}
	overrides, err := limits.New(lim)
	require.NoError(t, err)
	r := &rig{t: t, store: &memoryIngester{entries: map[storedEntry]bool{}}}
	d, err := distributor.New(distributor.DefaultConfig(), distributor.Deps{
		Discards:   &r.refused,
		Limits:     overrides,
		Members:    r.store,
		Ingester:   r.store,
		Registerer: prometheus.NewRegistry(),
		Log:        slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	ready := func() error {
		if r.starting.Load() {
			return errors.New("starting")
		}
		return nil
	}
	r.Server = New(cfg, Deps{
		Distributor: d,
		Limits:      overrides,
		Ready:       ready,
		Discards:    &discards.Counter{},
		Log:         slog.New(slog.NewTextHandler(&r.log, nil)),
	})
	return r
}

// run starts the server with a listener in memory, besides those that it has.
func (r *rig) run() *rig {
	r.pipes = &pipeListener{conns: make(chan net.Conn)}
	r.pipes.bell, r.pipes.ring = net.Pipe()
	r.listeners = append(r.listeners, listener{acceptor: r.pipes, transport: "tcp", tls: r.deps.TLS})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- r.Run(ctx) }()
	r.stop = sync.OnceFunc(func() {
		cancel()
		require.NoError(r.t, <-done)
	})
	r.t.Cleanup(r.stop)
	return r
}

func (r *rig) dial() net.Conn {
	client, server := net.Pipe()
	r.write(r.pipes.ring, "!")
	r.pipes.conns <- server
	return client
}

func (r *rig) write(conn net.Conn, text string) {
	r.t.Helper()
	_, err := io.WriteString(conn, text)
	require.NoError(r.t, err)
}

// after requires the lines that the store has after some virtual time.
func (r *rig) after(d time.Duration, want ...string) {
	r.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	require.Equal(r.t, want, r.store.lines())
}

func anyTenant(string) bool { return true }

// onlySender returns the sender of the only discard that the server has counted.
func (r *rig) onlySender(reason string) discards.SenderCount {
	counts := r.deps.Discards.Counts(anyTenant)
	require.Len(r.t, counts, 1)
	require.Equal(r.t, reason, counts[0].Reason)
	require.Len(r.t, counts[0].Senders, 1)
	return counts[0].Senders[0]
}

func count(c prometheus.Collector) int { return int(testutil.ToFloat64(c)) }

func TestSilenceEndsOnlyLines(t *testing.T) {
	ca := certstest.NewCA(t, "ca")
	pair, now := ca.Pair(t, "store"), time.Now()
	for _, withTLS := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, nil)
			if withTLS {
				r.deps.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, SessionTicketsDisabled: true}
			}
			conn := r.run().dial()
			if withTLS {
				conn = tls.Client(conn, &tls.Config{
					RootCAs:    ca.Pool(),
					ServerName: "127.0.0.1",
					Time:       func() time.Time { return now },
				})
			}
			r.write(conn, "<13>slow ")
			r.after(silence - time.Second)
			r.write(conn, "line")
			r.after(silence+time.Second, "slow line")
			r.write(conn, "16 <13>slow")
			r.after(time.Hour, "slow line")
			r.write(conn, " counted")
			r.after(0, "slow line", "slow counted")
			go func() { _, _ = io.Copy(io.Discard, conn) }() // A pipe has no buffer for close_notify.
		})
	}
}

func TestRejectionsCostOnlyTheirMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(_ *Config, lim *limits.Limits) { lim.MaxLineSize = 100 })
		r.store.refuse = map[string]writeapi.RejectionKind{"new": writeapi.StreamLimit}
		conn := r.run().dial()
		var want []string
		for range 5 {
			r.write(conn, "<13>before\n<13>"+strings.Repeat("x", 10_000)+"\n<13>new: stream\n<13>after\n")
			want = append(want, "before", "after")
			r.after(0, want...)
		}
		r.stop()
		require.Equal(t, 10, count(r.metrics.rejected))
		require.Equal(t, 5, count(r.metrics.truncated))
		require.Equal(t, 1, strings.Count(r.log.String(), "syslog messages rejected"))
		lost := r.onlySender(discards.SyslogStreamLimit)
		require.Contains(t, lost.Stream, `service_name="new"`)
		require.EqualValues(t, 5, lost.Lines)
	})
}

func TestRetriesStoreEachMessageOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(_ *Config, lim *limits.Limits) { lim.MaxLineSize = 10 })
		r.starting.Store(true)
		r.store.refuse = map[string]writeapi.RejectionKind{"fast": writeapi.StreamRate, "new": writeapi.StreamLimit}
		for _, text := range []string{"far too long a line", "same", "same", "fast: late", "new: stream"} {
			r.queue.put(t.Context(), frame{data: []byte("<13>" + text), sender: testSender, arrival: time.Now()})
		}
		r.run().after(time.Minute)
		r.store.change(func() { r.store.down = true })
		r.starting.Store(false)
		r.after(time.Minute)
		r.store.change(func() { r.store.down = false })
		r.after(time.Minute, "same", "same")
		r.store.change(func() { delete(r.store.refuse, "fast") })
		r.after(time.Minute, "same", "same", "late")
		require.Equal(t, 2, count(r.metrics.rejected))
	})
}

func TestFullQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(_ *Config, lim *limits.Limits) { lim.IngestionRateMB, lim.IngestionBurstSizeMB = 0.1, 0.1 })
		conn := r.run().dial()
		var want []string
		begin := time.Now()
		for i := range 500 {
			want = append(want, fmt.Sprintf("%10000d", i))
			r.write(conn, "<13>"+want[i]+"\n")
			require.Less(t, r.queue.bytes(), connectionQueueSize+20_000)
		}
		require.Greater(t, time.Since(begin), 20*time.Second, "the sender has waited")
		datagram := frame{data: []byte("<13>datagram"), arrival: time.Now().Add(time.Second), datagram: true}
		require.True(t, r.queue.put(t.Context(), datagram), "connections leave room for datagrams")
		r.after(2*time.Minute, append(want, "datagram")...)
	})
}

func TestIdleConnectionsMakeRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, func(cfg *Config, _ *limits.Limits) { cfg.MaxConnections = 2 }).run()
		busy, idle := r.dial(), r.dial()
		r.write(idle, "99 <13>unfinished")
		time.Sleep(time.Second)
		r.write(busy, "<13>busy\n")
		begin := time.Now()
		r.write(r.dial(), "<13>new\n")
		require.InDelta(t, silence-time.Second, time.Since(begin), float64(2*roomPoll))
		r.after(time.Hour, "busy", "new", "unfinished")
		r.write(busy, "<13>still open\n")
		_, err := idle.Read(make([]byte, 1))
		require.ErrorIs(t, err, io.EOF)
		require.Equal(t, 1, count(r.metrics.evicted))
		require.Equal(t, 2, count(r.metrics.connections))
	})
}

func TestBadHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plain := newRig(t, nil).run()
		require.Error(t, tls.Client(plain.dial(), &tls.Config{ServerName: "store"}).HandshakeContext(t.Context()))
		plain.after(time.Minute)
		require.Equal(t, 1, count(plain.metrics.badHandshakes))
		require.EqualValues(t, 1, plain.deps.Discards.Counts(anyTenant)[0].Pushes)

		secure := newRig(t, nil)
		secure.deps.TLS = &tls.Config{}
		conn, begin := secure.run().dial(), time.Now()
		for _, err := conn.Write([]byte{0x16, 3, 1, 1, 0}); err == nil; _, err = conn.Write([]byte{1}) {
			time.Sleep(time.Second)
		}
		require.LessOrEqual(t, time.Since(begin), handshakeTimeout+time.Second)
		require.Empty(t, secure.deps.Discards.Counts(anyTenant), "a client that times out was not refused")
	})
}

func TestShutdownEndsWithoutTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		r.store.down = true
		r.write(r.run().dial(), "<13>one\n<13>two\n<13>three")
		begin := time.Now()
		r.stop()
		require.Equal(t, r.cfg.Grace, time.Since(begin))
		require.Contains(t, r.log.String(), `msg="syslog messages lost at shutdown" messages=3`)
	})
}

func TestCloseConnectionsWaitsForThePush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		r.starting.Store(true)
		conn := r.run().dial()
		r.write(conn, "<13>one\n<13>open end")
		time.AfterFunc(time.Second, func() { r.starting.Store(false) })
		r.CloseConnections()
		require.Equal(t, []string{"one", "open end"}, r.store.lines())
		_, err := io.WriteString(conn, "<13>late\n")
		require.Error(t, err)
	})
}

func TestCloseConnectionsLeavesTheRestToRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, nil)
		r.store.down = true
		r.write(r.run().dial(), "<13>one\n")
		begin := time.Now()
		r.CloseConnections()
		r.CloseConnections()
		require.Equal(t, 2*time.Second, time.Since(begin))
		r.store.change(func() { r.store.down = false })
		r.after(time.Minute, "one")
	})
}

func TestCloseConnectionsKeepsUDP(t *testing.T) {
	r := newRig(t, listenOnLoopback)
	require.NoError(t, r.Listen())
	r.run().CloseConnections()
	<-r.closed
	_, err := new(net.Dialer).DialContext(t.Context(), "tcp", r.listeners[0].Addr().String())
	require.Error(t, err)
	r.write(r.dialSocket(r.udp.LocalAddr()), "<13>datagram")
	require.Eventually(t, func() bool { return len(r.store.lines()) == 1 }, time.Minute, 10*time.Millisecond)
}

func listenOnLoopback(cfg *Config, _ *limits.Limits) {
	cfg.ListenUDP, cfg.ListenTCP = "127.0.0.1:0", "127.0.0.1:0"
}

func (r *rig) dialSocket(addr net.Addr) net.Conn {
	conn, err := new(net.Dialer).DialContext(r.t.Context(), addr.Network(), addr.String())
	require.NoError(r.t, err)
	r.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func TestShutdownDeliversWhatTheKernelHas(t *testing.T) {
	r := newRig(t, listenOnLoopback)
	require.NoError(t, r.Listen())
	udp := r.dialSocket(r.udp.LocalAddr())
	r.write(udp, "<13>two\nlines\n\x00")
	r.write(udp, counted("<13>counted"))
	r.write(udp, "\n")
	r.write(r.dialSocket(r.listeners[0].Addr()), "<13>first\n<13>open end")
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	require.NoError(t, r.Run(stopped))
	require.ElementsMatch(t, []string{"two\nlines", "counted", "first", "open end"}, r.store.lines())
}

func TestRefusedLinesNameTheirSender(t *testing.T) {
	r := newRig(t, func(cfg *Config, lim *limits.Limits) {
		listenOnLoopback(cfg, lim)
		lim.MaxLineSize = 100
	})
	require.NoError(t, r.Listen())
	r.write(r.dialSocket(r.listeners[0].Addr()), strings.Repeat("<13>"+strings.Repeat("x", 200)+"\n", 2))
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	require.NoError(t, r.Run(stopped))
	sender := r.refused.Counts(anyTenant)[0].Senders[0]
	require.Equal(t, "127.0.0.1", sender.Client.String())
	require.EqualValues(t, 2, sender.Lines)
}

// strictEnd makes the end of a connection an error, so that only close_notify ends a session of TLS with io.EOF.
type strictEnd struct{ net.Conn }

func (c strictEnd) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if errors.Is(err, io.EOF) {
		err = errors.New("the connection has ended without close_notify")
	}
	return n, err
}

func TestTLSEndsWithCloseNotify(t *testing.T) {
	ca := certstest.NewCA(t, "ca")
	pair, now := ca.Pair(t, "store"), time.Now()
	for reason, end := range map[string]func(*rig, *tls.Conn){
		"sender":   func(r *rig, conn *tls.Conn) { require.NoError(r.t, conn.CloseWrite()) },
		"eviction": func(r *rig, _ *tls.Conn) { r.dial() },
		"shutdown": func(r *rig, _ *tls.Conn) { r.stop() },
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, func(cfg *Config, _ *limits.Limits) { cfg.MaxConnections = 1 })
			r.deps.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, SessionTicketsDisabled: true}
			conn := tls.Client(strictEnd{r.run().dial()}, &tls.Config{
				RootCAs:    ca.Pool(),
				ServerName: "127.0.0.1",
				Time:       func() time.Time { return now },
			})
			r.write(conn, "<13>open end")
			ended := make(chan error)
			go func() {
				_, err := conn.Read(make([]byte, 1))
				ended <- err
			}()

			end(r, conn)
			require.Equal(t, io.EOF, <-ended, reason)
			r.after(time.Second, "open end")
		})
	}
}

func TestLostDatagramsAreCounted(t *testing.T) {
	r := newRig(t, func(cfg *Config, _ *limits.Limits) { cfg.ListenUDP, cfg.UDPQueueSize = "127.0.0.1:0", 1 })
	require.NoError(t, r.Listen())
	if _, ok := socketDrops(r.udp); !ok {
		r.unbind()
		t.Skip("the kernel does not tell its drops")
	}
	require.NoError(t, r.udp.SetReadBuffer(16<<10))
	const sent = 500
	udp := r.dialSocket(r.udp.LocalAddr())
	for range sent {
		r.write(udp, "<13>"+strings.Repeat("x", 200))
	}
	r.starting.Store(true)
	r.run()
	require.Eventually(t, func() bool {
		return count(r.metrics.socketFull)+count(r.metrics.received.WithLabelValues("udp")) == sent
	}, time.Minute, 10*time.Millisecond)
	r.starting.Store(false)
	r.stop()
	require.Positive(t, count(r.metrics.socketFull))
	require.Positive(t, count(r.metrics.queueFull))
	require.Len(t, r.store.lines(), sent-count(r.metrics.socketFull)-count(r.metrics.queueFull))
}

func TestPortInUse(t *testing.T) {
	first := newRig(t, listenOnLoopback)
	require.NoError(t, first.Listen())
	defer first.unbind()
	taken := first.listeners[0].Addr().String()
	second := newRig(t, func(cfg *Config, _ *limits.Limits) { cfg.ListenUDP, cfg.ListenTCP = "127.0.0.1:0", taken })
	require.ErrorContains(t, second.Listen(), "cannot listen for syslog on "+taken+" (logstore.syslog.listen_tcp)")
	require.ErrorIs(t, second.udp.Close(), net.ErrClosed)
}
