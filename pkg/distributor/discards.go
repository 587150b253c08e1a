package distributor

import (
	"slices"
	"strings"

	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

// part is some of the entries of a push.
type part struct {
	// stream is the text of their labels. It is empty if the labels could not be read.
	stream string
	lines  int
	bytes  int
}

// refusedPart has the entries of the current stream that were refused for one reason.
type refusedPart struct {
	reason string
	part
}

// discard counts entries that are refused with a status.
func (c *validator) discard(reason string, status int, parts ...part) {
	lines := c.metrics.discarded.WithLabelValues(reason, c.tenant)
	bytes := c.metrics.discardedBytes.WithLabelValues(reason, c.tenant)
	for _, p := range parts {
		lines.Add(float64(p.lines))
		bytes.Add(float64(p.bytes))
	}
	c.remember(reason, discards.ForStatus(status), parts...)
}

// remember counts discarded entries for the usage report, with their sender.
func (c *validator) remember(reason string, outcome discards.Outcome, parts ...part) {
	key := discards.Key{Tenant: c.tenant, Reason: reason, Outcome: outcome}
	for _, p := range parts {
		amount := discards.Amount{Lines: int64(p.lines), Bytes: int64(p.bytes)}
		if p.lines == 0 && p.bytes > 0 { // The lines of a malformed part cannot be counted.
			amount.Pushes = 1
		}
		c.metrics.recent.Add(key, discards.Sender{Stream: p.stream, Client: c.client}, amount)
	}
}

// noteRefused notes a refused entry of the current stream. Naming the sender costs too much to do it for each entry.
func (c *validator) noteRefused(reason string, bytes int) {
	i := slices.IndexFunc(c.refused, func(r refusedPart) bool { return r.reason == reason })
	if i < 0 {
		i = len(c.refused)
		c.refused = append(c.refused, refusedPart{reason: reason})
	}
	c.refused[i].lines++
	c.refused[i].bytes += bytes
}

// discardRefused counts the entries of noteRefused, at the end of their stream.
func (c *validator) discardRefused(info *streamInfo) {
	for _, r := range c.refused {
		r.stream = info.text
		c.discard(r.reason, statusBadRequest, r.part)
	}
	c.refused = c.refused[:0]
}

// discardUnread counts the parts of the request that could not be decoded. It names their streams, so it must run after
// labels have been masked.
func (c *validator) discardUnread(req *wire.PushRequest) {
	for i := range req.Refused {
		r := &req.Refused[i]
		c.discard(r.Reason, statusBadRequest, c.unreadParts(req, r)...)
	}
}

// unreadParts splits what could not be decoded into the entries whose stream is known, and the rest.
func (c *validator) unreadParts(req *wire.PushRequest, r *wire.Refused) []part {
	parts := []part{{lines: r.Lines, bytes: r.Bytes}}
	if r.Reason != wire.RefusedEntry {
		return parts
	}
	for _, lost := range req.LostEntries {
		parts[0].lines -= lost.Lines
		parts[0].bytes -= lost.Bytes
		parts = append(parts, part{stream: c.infos[lost.Stream].text, lines: lost.Lines, bytes: lost.Bytes})
	}
	return parts
}

// unavailableReason says why no ingester has stored a push. It reads the text, because a peer sends no more of the
// cause. Members of other releases send and read the same texts, so these must not change.
func unavailableReason(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, wal.ErrNoSpace.Error()):
		return discards.DiskFull
	case strings.Contains(text, writeapi.MemoryLimitMark):
		return discards.MemoryLimit
	}
	return discards.Unavailable
}
