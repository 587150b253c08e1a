package usage

import (
	"cmp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
)

// Sender is the part of a Discard that one stream or client has caused. Members track only the largest senders, so the
// amounts are lower bounds.
type Sender struct {
	discards.SenderCount
	// Service is that of the stream, if the stream is shown.
	Service string `json:"service,omitempty"`
}

// parseStream returns the labels of a sender, and whether they are all labels of its stream, each with one value.
func parseStream(s discards.Sender) (stream labels.Labels, exact bool) {
	set, err := wire.ParseLabels(s.Stream)
	stream = labels.New(set...)
	_, ambiguous := stream.HasDuplicateLabelNames()
	return stream, err == nil && !s.Shortened && !ambiguous
}

// allowedBy returns the part of a count that a label policy allows. In a restricted tenant that is only what the
// allowed streams have caused, since the totals and the pushes without a stream may be anybody's.
func allowedBy(policy *labelpolicy.Policy, c discards.Count) discards.Count {
	if !policy.Restricts(c.Tenant) {
		return c
	}
	allowed := discards.Count{Key: c.Key}
	for _, s := range c.Senders {
		if stream, exact := parseStream(s.Sender); exact && policy.Allows(c.Tenant, stream) {
			allowed.Senders = append(allowed.Senders, s)
			allowed.Merge(s.Tally)
		}
	}
	return allowed
}

// withoutStreams returns a count whose senders are only clients.
func withoutStreams(c discards.Count) discards.Count {
	senders := c.Senders
	c.Senders = nil
	for _, s := range senders {
		s.Sender = discards.Sender{Client: s.Client}
		if s.Sender != (discards.Sender{}) {
			c.Senders = append(c.Senders, s)
		}
	}
	return c
}

// mergeSenders adds up the counts of equal senders, and returns the largest ones, those of the last hour first.
func mergeSenders(counts []discards.SenderCount) []Sender {
	var senders []Sender
	for _, c := range counts {
		if i := slices.IndexFunc(senders, func(s Sender) bool { return s.Sender == c.Sender }); i >= 0 {
			senders[i].Merge(c.Tally)
		} else {
			senders = append(senders, Sender{SenderCount: c})
		}
	}
	slices.SortFunc(senders, func(a, b Sender) int {
		return cmp.Or(
			cmp.Compare(b.Recent.Lines+b.Recent.Pushes, a.Recent.Lines+a.Recent.Pushes),
			cmp.Compare(b.Lines+b.Pushes, a.Lines+a.Pushes),
			cmp.Compare(a.Stream, b.Stream),
			cmp.Compare(a.Client.String(), b.Client.String()),
		)
	})

	senders = senders[:min(len(senders), discards.SendersPerKey)]
	for i := range senders {
		stream, _ := parseStream(senders[i].Sender)
		senders[i].Service = searchexpr.ServiceOf(stream)
	}
	return senders
}
