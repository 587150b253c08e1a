package syslog

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/netip"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/push/discards"
)

const (
	maxDatagram = 64 << 10
	// socketBuffer is the receive buffer that the server asks for. Linux grants at most net.core.rmem_max.
	socketBuffer = 4 << 20
	// dropPoll is how often the kernel is asked for the datagrams that it has dropped.
	dropPoll = time.Second
	// errorPause is the pause after an error of a listening socket, such as a lack of file descriptors.
	errorPause = 100 * time.Millisecond
)

// serveUDP reads datagrams until the socket is drained. A datagram is one message, whatever line feeds it has.
func (s *Server) serveUDP(stop, abort context.Context) {
	defer func() { _ = s.udp.Close() }() // Nothing was written.
	d := newDrainer(stop, abort, s.udp.SetReadDeadline)
	defer d.release()
	received := s.metrics.received.WithLabelValues("udp")
	buf := make([]byte, maxDatagram)
	for {
		var n int
		var from netip.AddrPort
		err := d.do(func() (err error) {
			n, from, err = s.udp.ReadFromUDPAddrPort(buf)
			return err
		})
		switch {
		case errors.Is(err, io.EOF):
			return
		case errors.Is(err, errSilence):
			continue
		case err != nil:
			s.warnings.warn("cannot read syslog datagram", "err", err)
			_ = backoff.Sleep(abort, errorPause) // The drainer looks at abort.
			continue
		}
		data := buf[:n]
		if count, prefix, _ := octetCount(data); prefix > 0 && prefix+count >= len(trimFrame(data)) {
			data = data[prefix:]
		}
		if data = trimFrame(data); len(data) == 0 {
			continue
		}
		received.Inc()
		f := frame{data: bytes.Clone(data), sender: from.Addr().Unmap(), arrival: time.Now(), datagram: true}
		if !s.queue.put(abort, f) {
			s.metrics.queueFull.Inc()
			s.countLost(discards.SyslogQueueFull, senderAt(f.sender), 1)
			s.warnings.warn("syslog queue is full, dropping datagrams", "udp_queue_size", s.cfg.UDPQueueSize)
		}
	}
}

// countSocketDrops counts the datagrams that the kernel drops because the receive buffer is full, until ctx ends.
func (s *Server) countSocketDrops(ctx context.Context) {
	var counted uint32
	for backoff.Sleep(ctx, dropPoll) == nil {
		if total, ok := socketDrops(s.udp); ok && total != counted {
			s.metrics.socketFull.Add(float64(total - counted))
			s.countLost(discards.SyslogSocketFull, discards.Sender{}, int(total-counted)) // The kernel names none.
			s.warnings.warn("kernel dropped syslog datagrams, raise net.core.rmem_max", "datagrams", total-counted)
			counted = total
		}
	}
}
