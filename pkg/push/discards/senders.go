package discards

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/push/wire"
)

const (
	// SendersPerKey is the number of senders that a Count names at most.
	SendersPerKey = 20
	// maxStreamBytes bounds the text of a stream. In a longer one, names and values are cut to maxLabelBytes.
	maxStreamBytes = 1024
	maxLabelBytes  = 64
)

// Sender says where discarded lines came from.
type Sender struct {
	// Stream has the labels in canonical form. It is empty if the push was refused before they were known.
	Stream string `json:"stream,omitempty"`
	// Shortened is set if Stream lacks labels or parts of them. A label policy cannot judge such a stream.
	Shortened bool `json:"shortened,omitempty"`
	wire.Client
}

// SenderCount is the part of a Count that one sender has caused since the Counter began to track the sender.
type SenderCount struct {
	Sender
	Tally
}

// bounded returns the sender with a stream of at most maxStreamBytes. The service survives any cut.
func (s Sender) bounded() Sender {
	if len(s.Stream) <= maxStreamBytes {
		return s
	}
	set, _ := wire.ParseLabels(s.Stream) // Without labels, the client is still named.
	cut := func(text string) string {
		if len(text) <= maxLabelBytes {
			return text
		}
		return truncate.Prefix(text, maxLabelBytes) + "..."
	}
	if i := slices.IndexFunc(set, func(l labels.Label) bool { return l.Name == "service_name" }); i > 0 {
		set = slices.Concat(set[i:i+1], set[:i], set[i+1:])
	}

	s.Stream, s.Shortened = "", true
	for i, l := range set {
		// A name gets no dots, so that the text can still be parsed.
		set[i] = labels.Label{Name: truncate.Prefix(l.Name, maxLabelBytes), Value: cut(l.Value)}
		text := wire.AppendLabels(nil, set[:i+1])
		if len(text) > maxStreamBytes {
			break
		}
		s.Stream = string(text)
	}
	return s
}

// senderState has the discards of one sender for one key.
type senderState struct {
	Sender
	series
	// own counts the sender's lines and pushes. inherited is the weight of the sender that it has replaced.
	own       int64
	inherited int64
	logged    time.Time
}

func (s *senderState) weight() int64 { return s.own + s.inherited }

// sender returns the state of a sender, and begins to track a new one.
//
// A full key keeps the largest quarter of its senders, and replaces the lightest of the others. The new sender inherits
// that weight, as in the Space-Saving algorithm. So a flood of streams that each come once can neither push out a large
// sender, nor keep out one that comes again and again. A sender that was not seen recently has no weight.
func (k *keyState) sender(s Sender, now time.Time) *senderState {
	if i := slices.IndexFunc(k.senders, func(known *senderState) bool { return known.Sender == s }); i >= 0 {
		return k.senders[i]
	}
	s.Stream, s.User = strings.Clone(s.Stream), strings.Clone(s.User) // The texts may point into a request.
	added := &senderState{Sender: s}
	if len(k.senders) < SendersPerKey {
		k.senders = append(k.senders, added)
		return added
	}

	for _, known := range k.senders {
		if now.Sub(known.last()) >= Recent {
			known.own, known.inherited = 0, 0
		}
	}
	slices.SortStableFunc(k.senders, func(a, b *senderState) int { return cmp.Compare(b.own, a.own) })
	smaller := k.senders[SendersPerKey/4:]
	lightest := slices.MinFunc(smaller, func(a, b *senderState) int { return cmp.Compare(a.weight(), b.weight()) })
	added.inherited = lightest.weight()
	smaller[slices.Index(smaller, lightest)] = added
	return added
}
