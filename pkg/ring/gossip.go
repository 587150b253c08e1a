package ring

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"logstore/internal/backoff"
)

// gossip is this member's memberlist node: it propagates the ring's state and detects failures. memberlist calls it
// with locks of its own held, so it calls memberlist only from its own goroutines, and holds mu only briefly.
type gossip struct {
	cfg    Gossip
	ring   *Ring
	log    *slog.Logger
	list   *memberlist.Memberlist
	queue  *broadcastQueue
	host   net.IP // advertised to the others
	self   string // the advertised ip:port of this node; set by start
	nodes  atomic.Int64
	stats  gossipStats
	labels labels
	// alsoLabel is a second label that members of this cluster may have.
	alsoLabel string
	again     chan struct{} // receives a value when unreachable members may be back
	tcp       *tcpTransport // set by start; nil with the transport of a test
	lokis     lokis
	// loopback is the loopback address that this member advertises for gossip or calls, if any. It is set by start.
	loopback       string
	loopbackLogged sync.Once

	mu    sync.Mutex
	alive map[uint64]memberlist.Node // by incarnation
	dead  map[uint64]deadNode
}

type deadNode struct {
	addr  string
	since time.Time
}

// maxPacket bounds a packet of gossip. Packets go over TCP, so that they need not fit into a datagram.
const maxPacket = 64 << 10

func newGossip(cfg Gossip, r *Ring) *gossip {
	g := &gossip{cfg: cfg, ring: r, log: r.log.With("component", "gossip"), alive: map[uint64]memberlist.Node{}, dead: map[uint64]deadNode{}, labels: labels{own: map[string]bool{}}, again: make(chan struct{}, 1)}
	g.queue = newBroadcastQueue(func() int { return max(1, int(g.nodes.Load())) }, max(1, cfg.RetransmitFactor))
	return g
}

// start opens the port and creates the node, which has not joined any other yet.
func (g *gossip) start() error {
	listen := g.cfg.transport
	if listen == nil {
		listen = listenTCP
	}
	g.loopback = g.advertisedLoopback()
	transport, port, err := listen(g)
	if err != nil {
		return err
	}
	g.tcp, _ = transport.(*tcpTransport)
	if g.cfg.AdvertisePort != 0 {
		port = g.cfg.AdvertisePort
	}
	g.self = net.JoinHostPort(g.host.String(), strconv.Itoa(port))
	list, err := memberlist.Create(g.config(transport, g.host, port))
	if err != nil {
		return errors.Join(fmt.Errorf("cannot start gossip at %s: %w", g.self, err), transport.Shutdown())
	}
	g.mu.Lock()
	g.list = list
	g.mu.Unlock()
	g.log.Info("gossip started", "node", g.list.LocalNode().Name, "advertised", g.self, "label", g.cfg.Label, "join", strings.Join(g.cfg.Join, ","))
	return nil
}

func (g *gossip) config(transport memberlist.Transport, ip net.IP, port int) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = g.cfg.NodeName
	if c.Name == "" {
		c.Name = g.ring.cfg.ID
	}
	if g.cfg.RandomizeNodeName || g.ring.isTokenless() { // A dead node would keep the name from its successor.
		c.Name += "-" + strconv.FormatUint(g.ring.incarnation, 36)
	}
	c.Transport = transport
	c.Label, c.SkipInboundLabelCheck = g.cfg.Label, true // the transport checks it
	c.AdvertiseAddr, c.AdvertisePort, c.BindPort = ip.String(), port, port
	c.TCPTimeout, c.RetransmitMult = g.cfg.StreamTimeout, max(1, g.cfg.RetransmitFactor)
	c.PushPullInterval, c.GossipInterval, c.GossipNodes = g.cfg.PushPullInterval, g.cfg.GossipInterval, g.cfg.GossipNodes
	c.GossipToTheDeadTime, c.DeadNodeReclaimTime = g.cfg.GossipToDead, g.cfg.DeadReclaim
	c.ProbeInterval, c.ProbeTimeout = g.cfg.ProbeInterval, g.cfg.ProbeTimeout
	// An isolated member counts itself as degraded and is slow to declare others dead, and in the smaller part of a
	// network partition no other member confirms its suspicions. With the defaults that takes half a minute, for which
	// reads would wait.
	c.AwarenessMaxMultiplier, c.SuspicionMaxTimeoutMult = 3, 2
	c.DisableTcpPings = true    // packets go over TCP already
	c.EnableCompression = false // the state is compressed as a whole
	c.UDPBufferSize = maxPacket // of packets over TCP
	c.Delegate, c.Events, c.Alive = g, g, g
	c.LogOutput = logWriter{g.log}
	return c
}

// NotifyAlive rejects nodes of other programs, which could join if labels are not checked.
func (g *gossip) NotifyAlive(n *memberlist.Node) error {
	if _, ok := incarnationOf(n.Meta); !ok {
		return fmt.Errorf("the node %s at %s does not belong to this ring", n.Name, n.Address())
	}
	return nil
}

// NotifyJoin implements memberlist.EventDelegate.
func (g *gossip) NotifyJoin(n *memberlist.Node) {
	incarnation, _ := incarnationOf(n.Meta)
	now := time.Now()
	g.mu.Lock()
	for i, o := range g.alive {
		if o.Name == n.Name && i != incarnation {
			delete(g.alive, i) // the previous run of a process whose node keeps its name
			g.dead[i] = deadNode{o.Address(), now}
		}
	}
	g.alive[incarnation] = *n
	delete(g.dead, incarnation)
	g.nodes.Store(int64(len(g.alive)))
	g.mu.Unlock()
	g.forgetLoki(n.Address(), 0) // A member has taken Loki's place.
	g.ring.touch()
}

// NotifyLeave implements memberlist.EventDelegate.
func (g *gossip) NotifyLeave(n *memberlist.Node) {
	incarnation, _ := incarnationOf(n.Meta)
	now := time.Now()
	g.mu.Lock()
	delete(g.alive, incarnation)
	g.dead[incarnation] = deadNode{n.Address(), now}
	for i, d := range g.dead {
		if now.Sub(d.since) > time.Hour {
			delete(g.dead, i) // its heartbeats are old as well
		}
	}
	g.nodes.Store(int64(len(g.alive)))
	g.mu.Unlock()
	g.ring.touch()
}

// NotifyUpdate implements memberlist.EventDelegate. A node that restarts under its name before it was found dead is
// another run of its process.
func (g *gossip) NotifyUpdate(n *memberlist.Node) { g.NotifyJoin(n) }

// NotifyMsg merges a part of the state and broadcasts what was new.
func (g *gossip) NotifyMsg(b []byte) {
	g.stats.messages.Add(1)
	g.stats.messageBytes.Add(int64(len(b)))
	for _, e := range g.ring.receive(g.decode(b)) {
		g.broadcast(e)
	}
}

func (g *gossip) decode(b []byte) []memberEntry {
	entries, err := decodeState(b)
	if err != nil {
		g.stats.invalid.Add(1)
		g.log.Warn("invalid gossip message, ignoring", "err", err, "bytes", len(b))
		return nil
	}
	return entries
}

// GetBroadcasts implements memberlist.Delegate.
func (g *gossip) GetBroadcasts(overhead, limit int) [][]byte {
	return g.queue.GetBroadcasts(overhead, limit)
}

// LocalState returns the whole state of this member.
func (g *gossip) LocalState(bool) []byte {
	g.ring.mu.Lock()
	entries := g.ring.state.entries()
	g.ring.mu.Unlock()
	b, err := encodeState(entries, g.cfg.Compress)
	if err != nil {
		g.log.Error("cannot encode ring state, so this gossip update is not sent to peers", "err", err)
		return nil
	}
	g.stats.pushes.Add(1)
	g.stats.pushBytes.Add(int64(len(b)))
	return b
}

// MergeRemoteState merges the whole state of another member.
func (g *gossip) MergeRemoteState(b []byte, _ bool) {
	g.stats.pulls.Add(1)
	g.stats.pullBytes.Add(int64(len(b)))
	if len(b) == 0 {
		return // it could not encode its state
	}
	for _, e := range g.ring.receive(g.decode(b)) {
		g.broadcast(e)
	}
}

// message is an entry that is being broadcast. A later one of the same kind replaces it.
type message struct {
	name string
	b    []byte
}

func (m message) Name() string    { return m.name }
func (m message) Message() []byte { return m.b }
func (m message) Finished()       {}
func (m message) Invalidates(o memberlist.Broadcast) bool {
	other, ok := o.(message)
	return ok && other.name == m.name
}

// broadcast sends an entry to all members by gossip.
func (g *gossip) broadcast(e memberEntry) {
	if g == nil {
		return
	}
	b, err := encodeState([]memberEntry{e}, false)
	if err != nil {
		g.log.Error("cannot encode member state, so this gossip update is not sent to peers", "err", err)
		return
	}
	name := "beat " + e.ID
	if e.Body.Version > 0 {
		name = "body " + e.ID
	}
	g.queue.QueueBroadcast(message{name, b})
}

// isAlive reports whether gossip counts a run of a process as alive, isDead whether as dead.
func (g *gossip) isAlive(incarnation uint64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, ok := g.alive[incarnation]
	return ok
}

func (g *gossip) isDead(incarnation uint64) bool {
	if g == nil {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	_, ok := g.dead[incarnation]
	return ok
}

// node returns the node, nil before it has started.
func (g *gossip) node() *memberlist.Memberlist {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.list
}

// alone reports whether there is no other node.
func (g *gossip) alone() bool { return g.nodes.Load() <= 1 }

// answers pings a run of another process, and returns its address if it answers, else "".
func (g *gossip) answers(ctx context.Context, incarnation uint64) string {
	g.mu.Lock()
	n, ok := g.alive[incarnation]
	g.mu.Unlock()
	if !ok || n.Address() == g.self {
		return "" // no other process can listen at this address
	}
	addr := &net.TCPAddr{IP: n.Addr, Port: int(n.Port)}
	for range 3 {
		if _, err := g.list.Ping(n.Name, addr); err == nil {
			return addr.String()
		}
		if backoff.Sleep(ctx, g.cfg.ProbeTimeout/2) != nil {
			break
		}
	}
	return ""
}

// drain waits until the last changes are sent, if there are other nodes.
func (g *gossip) drain() {
	end := time.Now().Add(g.cfg.LastWordsTimeout)
	for !g.alone() && g.queue.NumQueued() > 0 && time.Now().Before(end) {
		time.Sleep(g.cfg.GossipInterval / 4)
	}
}

// leave announces to the other nodes that this one leaves. memberlist waits until one of them has received that, even
// if the last of them has left meanwhile, as when all members are stopped at once. leave does not wait then.
func (g *gossip) leave() {
	left := make(chan error, 1)
	go func() { left <- g.list.Leave(g.cfg.LeaveTimeout) }()
	look := time.NewTicker(100 * time.Millisecond)
	defer look.Stop()
	for {
		select {
		case err := <-left:
			if err != nil && !g.alone() {
				g.log.Warn("cannot announce that this member is leaving the cluster; peers will detect its absence "+
					"on their own", "err", err)
			}
			return
		case <-look.C:
			if g.nodes.Load() == 0 { // the own node is no longer counted
				return
			}
		}
	}
}

// close stops gossip and closes the port.
func (g *gossip) close() {
	if err := g.list.Shutdown(); err != nil {
		g.log.Warn("cannot stop gossip cleanly during shutdown", "err", err)
	}
}

// logWriter forwards memberlist's log to the process's logger.
type logWriter struct{ log *slog.Logger }

func (w logWriter) Write(p []byte) (int, error) {
	line := strings.TrimSpace(string(p))
	level := slog.LevelDebug
	if strings.Contains(line, "[ERR]") {
		level = slog.LevelWarn
	}
	if _, text, ok := strings.Cut(line, "memberlist: "); ok {
		line = text
	}
	w.log.Log(context.Background(), level, line)
	return len(p), nil
}
