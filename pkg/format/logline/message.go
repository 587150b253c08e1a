package logline

import "slices"

// MessageNames are the names of the fields that hold a line's message, the best first. Runtimes and shippers wrap the
// lines of programs under these names.
var MessageNames = []string{
	"msg", "message", "_message", "Message", "MESSAGE", "_msg", "msg_", "log", "_entry", "event", "short_message",
	"textPayload", "text", "body",
}

// bestMessage finds the message among the fields of a line.
type bestMessage struct {
	text []byte
	// rank is higher for a better name, and 0 if there is no message.
	rank int
}

// offer looks at one field, and reports whether it is the best message so far.
func (m *bestMessage) offer(name, value []byte) bool {
	i := slices.Index(MessageNames[:len(MessageNames)-m.rank], string(name))
	if i >= 0 {
		m.text, m.rank = value, len(MessageNames)-i
	}
	return i >= 0
}
