package pushtool

import (
	"bytes"
	"context"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/truncate"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// The store alone knows how large an entry may be. So an entry is sent whole until the store has refused it. Then it
// is sent again in parts, which are cut at line ends. A single line that is too long stays refused, unless it is of
// a container or of the journal: there it may consist of several parts, each of which the store would have taken.

// maxContainerLine is the default limit of the store. A longer line of a container is cut before it is sent, since a
// store that truncates lines would drop its end without a refusal.
const maxContainerLine = 256 << 10

// withRoomForMasks returns the size of a line that stays within a limit when the store's masks lengthen it.
func withRoomForMasks(limit int) int { return limit - limit/16 }

// inParts returns the parts of an item that is too long. Only the last part has the position in the file.
func (p *pusher) inParts(item pushItem) []pushItem {
	whole := wire.PushStream{Labels: item.labels, Entries: []wire.PushEntry{item.entry}}
	_, parts := p.cutOversize(whole, withRoomForMasks(maxContainerLine), true)
	items := make([]pushItem, len(parts.Entries))
	for i, part := range parts.Entries {
		items[i] = pushItem{labels: item.labels, entry: part}
	}
	items[len(items)-1].file, items[len(items)-1].end = item.file, item.end
	return items
}

// partIdentity is what the store tells the parts apart by.
type partIdentity struct {
	labels string
	time   int64
	hash   uint64
}

// partsRemembered bounds the memory of pusher.parts to about 4 MB.
const partsRemembered = 1 << 16

// sizeLimit returns the size to which the entries of a refused request must be cut, if their size is the reason.
func sizeLimit(request []wire.PushStream, refused *client.StatusError) (limit int, ok bool) {
	if lines, _ := size(request); refused.IsTooLarge() && lines == 1 {
		return 0, true // A proxy does not name its limit, so each line becomes a part.
	}
	limit, ok = refused.MaxLineSize()
	for _, stream := range request {
		if slices.ContainsFunc(stream.Entries, func(e wire.PushEntry) bool { return len(e.Line) > limit }) {
			return limit, ok
		}
	}
	return withRoomForMasks(limit), ok
}

// cutOversize separates the entries of a stream that have several lines and more than limit bytes from the others, and
// returns them as parts. ofJournal is set for a stream of the followed journal.
//
// The parts of an entry are one nanosecond apart, so that every client shows them in their order, but they stay before
// the next entry. Only equal parts, as those of a recursion, must have different times, since the store keeps one of
// equal entries.
func (p *pusher) cutOversize(stream wire.PushStream, limit int, ofJournal bool) (others, parts wire.PushStream) {
	if p.parts == nil || len(p.parts) >= partsRemembered {
		p.parts = map[partIdentity]bool{}
	}
	others.Labels, parts.Labels = stream.Labels, stream.Labels
	for i, e := range stream.Entries {
		mayHaveParts := ofJournal || slices.ContainsFunc(e.Metadata, isContainer)
		cutsLines := mayHaveParts && limit >= utf8.UTFMax
		canBeCut := cutsLines || bytes.IndexByte(bytes.Trim(e.Line, "\n"), '\n') >= 0
		if len(e.Line) <= limit || !canBeCut {
			others.Entries = append(others.Entries, e)
			continue
		}

		next := int64(math.MaxInt64)
		if i+1 < len(stream.Entries) && stream.Entries[i+1].Timestamp >= e.Timestamp {
			next = stream.Entries[i+1].Timestamp
		}
		for rest := e.Line; len(rest) > 0; {
			e.Line, rest = cutAtLineEnd(rest, limit, cutsLines)
			part := partIdentity{labels: stream.Labels, time: e.Timestamp, hash: xxhash.Sum64(e.Line)}
			for p.parts[part] {
				part.time++
			}
			p.parts[part], e.Timestamp = true, part.time
			parts.Entries = append(parts.Entries, e)
			if e.Timestamp+1 < next {
				e.Timestamp++
			}
		}
	}
	return others, parts
}

// isContainer reports whether metadata are those of a runtime's file, or of a container in a saved journal.
func isContainer(p model.Pair) bool { return p.Name == "stream" || p.Name == "container" }

// cutAtLineEnd returns as many lines of a text as fit into limit bytes. If none does, it returns one line, or with
// cutsLines as many characters as fit.
func cutAtLineEnd(text []byte, limit int, cutsLines bool) (part, rest []byte) {
	if len(text) <= limit {
		return text, nil
	}
	if end := bytes.LastIndexByte(text[:limit+1], '\n'); end >= 0 {
		return text[:end], text[end+1:]
	}
	if cutsLines {
		end := len(truncate.Prefix(text, limit))
		return text[:end], text[end:]
	}
	part, rest, _ = bytes.Cut(text, []byte{'\n'})
	return part, rest
}

// hasStoredAll reports whether a refusal shows that the store has these other entries of the request. Loki does not
// tell, and gets them again.
func hasStoredAll(refused *client.StatusError, others []wire.PushStream) bool {
	lines, _ := size(others)
	return lines == 0 || lines == refused.Stored
}

// sendInParts sends the entries of a request again that were refused for their size. It reports whether there were any.
func (p *pusher) sendInParts(ctx context.Context, sent []wire.PushStream, refused *client.StatusError) (bool, error) {
	limit, ok := sizeLimit(sent, refused)
	if !ok {
		return false, nil
	}
	var others, parts []wire.PushStream
	for _, stream := range sent {
		kept, cut := p.cutOversize(stream, limit, false)
		if len(kept.Entries) > 0 {
			others = append(others, kept)
		}
		if len(cut.Entries) > 0 {
			parts = append(parts, cut)
		}
	}
	if parts == nil {
		return false, nil
	}

	p.tellCutting()
	if hasStoredAll(refused, others) {
		_ = p.count(others, nil) // It returns only the error that it was given.
	} else if err := p.send(ctx, others); err != nil {
		return true, err
	}
	return true, p.send(ctx, parts)
}

// queueParts is sendInParts for the outbox. The parts become parcels of their own.
func (s *shipper) queueParts(parcels []*parcel, refused *client.StatusError) (queued bool) {
	limit, ok := sizeLimit(requestOf(parcels), refused)
	if !ok {
		return false
	}
	var others []*parcel
	for _, p := range parcels {
		kept, cut := s.cutOversize(p.PushStream, limit, p.log == logfile.JournalLog)
		if len(cut.Entries) == 0 {
			others = append(others, p)
			continue
		}
		s.outbox.remove([]*parcel{p})
		if len(kept.Entries) > 0 {
			others = append(others, s.outbox.addParcel(kept, p.log, p.live))
		}
		s.outbox.addParcel(cut, p.log, p.live)
		queued = true
	}
	if !queued {
		return false
	}

	s.tellCutting()
	if request := requestOf(others); hasStoredAll(refused, request) {
		_ = s.count(request, nil) // It returns only the error that it was given.
		s.acknowledge(others)
	}
	return true
}

func (p *pusher) tellCutting() {
	if !p.toldCutting && !p.flags.quiet {
		p.progress.End()
		p.io.Notef("entries that were joined from several lines and are too large for the store are sent in parts")
	}
	p.toldCutting = true
}
