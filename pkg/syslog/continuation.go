package syslog

import (
	"bytes"
	"time"
)

// lastHeader describes the last message of a connection that had a header. A sender that ends its messages with line
// feeds cannot mark the line feeds within a message, so the further lines of a stack trace arrive as frames without a
// header. Only the converter reads and writes a lastHeader.
type lastHeader struct {
	key streamKey
	// inherited has the fields that the further lines get as metadata.
	inherited message
	timestamp time.Time
	arrival   time.Time
}

// remember notes the header of a message. It copies the fields, so that an idle connection does not retain a frame.
func (h *lastHeader) remember(f *frame, m *message, key streamKey, timestamp time.Time) {
	if h == nil || !m.hasHeader() {
		return
	}
	*h = lastHeader{
		key: key,
		inherited: message{
			priority: m.priority,
			host:     bytes.Clone(m.host),
			app:      bytes.Clone(m.app),
			procID:   bytes.Clone(m.procID),
			unparsed: true,
		},
		timestamp: timestamp,
		arrival:   f.arrival,
	}
}

// isContinuedBy reports whether a message is a further line. The labels are not passed on for longer than the guard
// counts their stream.
func (h *lastHeader) isContinuedBy(f *frame, m *message) bool {
	if h == nil || m.priority != noPriority || f.arrival.Sub(h.arrival) > namePeriod {
		return false
	}
	// If the sender writes priorities, a line that only begins with a time and a tag is a part of its text.
	return !m.hasHeader() || h.inherited.priority != noPriority && (m.host == nil || !isSyslogTime(m.time))
}

// timestampOf returns the time of a further line. The lines that were sent together stay together.
func (h *lastHeader) timestampOf(f *frame) time.Time {
	if f.arrival.Sub(h.arrival) < silence {
		return h.timestamp
	}
	return later(h.timestamp, f.arrival)
}
