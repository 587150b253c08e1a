package rpc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"
)

// ErrNotRunning is wrapped by the error of Ping if the member refuses connections.
var ErrNotRunning = errors.New("member refuses connections")

// Witness is told what pings and connections show of other members, and it has the payloads that pings carry. This
// package draws no conclusion from them. The methods are called concurrently, and must not block.
type Witness interface {
	// Question returns the payload of a ping.
	Question() []byte
	// Answer returns the payload of the answer to a ping. The question of an earlier release is empty.
	Answer(question []byte) []byte
	// Answered is called with the answer to a ping that was sent at the time asked, and with the number of streams
	// that have one replica in the member's hints. The answer of an earlier release is empty.
	Answered(addr string, asked time.Time, hints uint64, answer []byte)
	// Refused is called if a connection, which was opened at the time asked, is refused.
	Refused(addr string, asked time.Time)
}

// SetWitness sets the witness of the pool's pings. It must be called before the pool is used.
func (p *Pool) SetWitness(w Witness) { p.witness = w }

// HandlePings makes the answers to pings carry the payload of the witness. singles returns the number of streams that
// have one replica in this member's hints, which is all that earlier releases read.
func (s *Server) HandlePings(singles func() int64, w Witness) {
	s.Handle(pingName, func(_ context.Context, question []byte) ([]byte, error) {
		answer := binary.AppendUvarint([]byte{formatVersion}, uint64(max(0, singles())))
		return append(answer, w.Answer(question)...), nil
	})
}

// Ping pings a member now, even if it is down. It waits for the time-out of a ping at most.
func (p *Pool) Ping(ctx context.Context, addr string) error {
	m, err := p.peer(addr)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, p.cfg.Client.PingTimeout)
	defer cancel()
	connectNow(m.conns[connPush])
	err = p.pingOnce(ctx, m)
	if errors.Is(err, ErrUnreachable) && errors.Is(p.probeTCP(ctx, m), syscall.ECONNREFUSED) {
		return fmt.Errorf("ping of %s: %w", addr, ErrNotRunning)
	}
	return err
}

// exchangePing sends a ping, and tells the witness of the answer.
func (p *Pool) exchangePing(ctx context.Context, m *peer) error {
	if p.witness == nil {
		_, err := p.exchange(ctx, m, connPush, pingName, nil)
		return err
	}
	asked := time.Now()
	answer, err := p.exchange(ctx, m, connPush, pingName, p.witness.Question())
	if err != nil {
		return err
	}
	d := newDecoder(answer)
	hints := d.Uvarint()
	if d.Failed() {
		d.B = nil
	}
	p.witness.Answered(m.addr, asked, hints, d.B)
	return nil
}

// inform pings a member for the witness alone, where health checks are disabled: no answer is no failure.
func (p *Pool) inform(m *peer) {
	p.spawn(func() { _ = p.Ping(context.Background(), m.addr) }) // the witness learns what there is to learn
}

// connect opens a connection to a member, and tells the witness if it is refused.
func (p *Pool) connect(ctx context.Context, addr string) (net.Conn, error) {
	asked := time.Now()
	conn, err := p.cfg.dial(ctx, addr)
	if p.witness != nil && errors.Is(err, syscall.ECONNREFUSED) {
		p.witness.Refused(addr, asked)
	}
	return conn, err
}
