package ring

import (
	"errors"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

// Loki and logstore cannot share a ring, so neither reads the lines that the other has not flushed. A member notices
// Loki in two ways: an address that it cannot join answers a ping in Loki's protocol, or Loki asks to join the member.
// From then on the rejoin loop pings that address, until Loki has gone. The member sends Loki no state and answers none
// of its messages, so it never appears in Loki's ring.

const (
	// lokiMemory is how long a Loki counts as running after its last answer, unless its address refuses connections.
	lokiMemory = time.Minute
	// maxLokis bounds the number of addresses that are remembered.
	maxLokis = 64
)

var errLoki = errors.New("the address belongs to Loki, which cannot share a ring with logstore")

// lokis has the addresses at which Loki runs.
type lokis struct {
	mu       sync.Mutex
	answered map[string]time.Time
}

// Lokis returns the sorted gossip addresses of the Loki processes that run in this member's cluster.
func (r *Ring) Lokis() []string {
	if r.gossip == nil {
		return nil
	}
	l := &r.gossip.lokis
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.answered) == 0 {
		return nil // Every read asks, so this case allocates nothing.
	}
	return slices.Sorted(maps.Keys(l.answered))
}

// lokiLabels returns the cluster labels that a Loki of this cluster may have. The label of a bucket is not among them.
func (g *gossip) lokiLabels() []string {
	if g.cfg.LabelFromBucket || g.cfg.Label == "" {
		return []string{""}
	}
	return []string{g.cfg.Label, ""}
}

// joinUnlessLoki exchanges the state with the node at an address. It returns errLoki if Loki runs there.
func (g *gossip) joinUnlessLoki(addr string) error {
	known := slices.Contains(g.ring.Lokis(), addr)
	if known && g.pingLoki(addr) {
		return errLoki // Loki would log an error for each attempt to join it.
	}

	_, err := g.list.Join([]string{addr})
	switch {
	case err == nil || failedWith(err, syscall.ECONNREFUSED):
		g.forgetLoki(addr, 0)
	case known:
		g.forgetLoki(addr, lokiMemory)
	case failedWith(err, io.EOF, syscall.ECONNRESET, syscall.EPIPE):
		// Loki closes a connection in our protocol at once, but so does a member of another cluster.
		if g.pingLoki(addr) {
			return errLoki
		}
	}
	return err
}

// pingLoki reports whether Loki answers at an address, and records that.
func (g *gossip) pingLoki(addr string) bool {
	if g.tcp == nil {
		return false
	}
	answers := slices.ContainsFunc(g.lokiLabels(), func(label string) bool { return g.tcp.ping(addr, label) == nil })
	if answers {
		g.noteLoki(addr)
	}
	return answers
}

// ping sends a ping in Loki's protocol, and waits for the answer.
func (t *tcpTransport) ping(addr, label string) error {
	conn, err := t.dial(addr, t.cfg.DialTimeout, kindLokiStream)
	if err != nil {
		return err
	}
	defer t.untrack(conn)
	defer func() { _ = conn.Close() }() // The answer has been read.

	if err := conn.SetDeadline(time.Now().Add(t.cfg.StreamTimeout)); err != nil {
		return err
	}
	if err := memberlist.AddLabelHeaderToStream(conn, label); err != nil {
		return err
	}
	if err := writePing(conn); err != nil {
		return err
	}
	return readAck(conn)
}

// readLokiStream records the nodes of a Loki that asks to join this member.
func (g *gossip) readLokiStream(conn net.Conn) error {
	plain, label, err := memberlist.RemoveLabelHeaderFromStream(conn)
	if err != nil {
		return err
	}
	addrs, err := readJoin(plain)
	if len(addrs) == 0 {
		return err
	}
	if !g.cfg.SkipLabelCheck && !slices.Contains(g.lokiLabels(), label) {
		g.labels.other.add(g.log, label, hostOf(conn.RemoteAddr()))
		return errNotAdmitted
	}

	for _, addr := range addrs {
		g.noteLoki(addr)
	}
	g.ring.Rejoin() // The pings show which of these nodes still run.
	return nil
}

// noteLoki records that Loki runs at an address, and logs that if it is new.
func (g *gossip) noteLoki(addr string) {
	l := &g.lokis
	l.mu.Lock()
	defer l.mu.Unlock()
	_, known := l.answered[addr]
	if !known && len(l.answered) >= maxLokis {
		return
	}
	if l.answered == nil {
		l.answered = map[string]time.Time{}
	}
	l.answered[addr] = time.Now()
	if !known {
		g.log.Warn("Loki runs in this cluster, and neither store sees the other's unflushed lines: "+
			"flush and stop all Loki processes, or change memberlist.join_members", "addr", addr)
	}
}

// forgetLoki removes an address at which Loki has not answered for at least the given time.
func (g *gossip) forgetLoki(addr string, silence time.Duration) {
	l := &g.lokis
	l.mu.Lock()
	defer l.mu.Unlock()
	answered, known := l.answered[addr]
	if !known || time.Since(answered) < silence {
		return
	}
	if g.ring.lost != nil {
		g.ring.lost() // Loki has not announced its last index files, and the next read must find them.
	}
	delete(l.answered, addr)
	g.log.Info("Loki has stopped", "addr", addr, "still_running", len(l.answered))
}
