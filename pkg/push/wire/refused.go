package wire

import (
	"errors"
	"fmt"
	"slices"

	"logstore/internal/truncate"
)

// The reasons for which a part of a push is refused before the limits are checked.
const (
	// RefusedLabels are streams whose labels cannot be parsed.
	RefusedLabels = "invalid_labels"
	// RefusedStream are streams that violate the format, RefusedEntry such entries.
	RefusedStream = "invalid_stream"
	RefusedEntry  = "invalid_entry"
	// RefusedDocument is a JSON document with a syntax error, and all that follows it.
	RefusedDocument = "invalid_json"
)

// Refused is a part of a push that is not among its streams, because it could not be decoded.
type Refused struct {
	// Reason is one of the constants above. A push has one Refused for each.
	Reason string
	// Text is the error text for the client, about the first of them.
	Text string
	// Count is the number of entries, streams or documents, Lines and Bytes how much of the push is lost with them.
	Count, Lines, Bytes int
}

// LostEntries counts the entries of one stream that could not be decoded.
type LostEntries struct {
	// Stream is the index in PushRequest.Streams.
	Stream int
	Lines  int
	Bytes  int
}

// maxLostStreams bounds PushRequest.LostEntries, which the memory budget does not count.
const maxLostStreams = 100

// refuse records a refused part. text is called only for the first one of each reason.
func (r *PushRequest) refuse(one Refused, text func() string) {
	for i := range r.Refused {
		if have := &r.Refused[i]; have.Reason == one.Reason {
			have.Count += one.Count
			have.Lines += one.Lines
			have.Bytes += one.Bytes
			return
		}
	}
	one.Text = text()
	r.Refused = append(r.Refused, one)
}

// lostEntries are the refused entries of the current stream.
type lostEntries struct {
	count, bytes int
	// first is the error of the first one.
	first error
}

// lose refuses an entry of the current stream.
func (r *PushRequest) lose(e *PushEntry, err error) {
	if r.lost.count == 0 {
		r.lost.first = err
	}
	r.lost.count++
	r.lost.bytes += e.Size()
}

// refuseLost records the lost entries of a stream, after its labels were decoded.
func (r *PushRequest) refuseLost(labels string) {
	lost := r.lost
	r.lost = lostEntries{}
	if len(r.LostEntries) < maxLostStreams {
		r.LostEntries = append(r.LostEntries, LostEntries{Stream: len(r.Streams), Lines: lost.count, Bytes: lost.bytes})
	}
	r.refuse(Refused{Reason: RefusedEntry, Count: lost.count, Lines: lost.count, Bytes: lost.bytes}, func() string {
		return fmt.Sprintf("%v, in an entry of stream '%s'", lost.first, truncate.Short(labels))
	})
}

// refuseStream refuses a whole stream or more, whose entries begin at first.
func (r *PushRequest) refuseStream(reason string, first int, err error) {
	one := Refused{Reason: reason, Count: 1, Lines: len(r.entries) - first + r.lost.count, Bytes: r.lost.bytes}
	for i := range r.entries[first:] {
		one.Bytes += r.entries[first+i].Size()
	}
	r.lost = lostEntries{}
	r.refuse(one, err.Error)
}

// eachDocument reads the JSON documents of a body, which follow each other. One with a syntax error is refused as a
// whole, and so is what follows: the beginning of the next one is unknown.
func (r *PushRequest) eachDocument(s *scanner, read func() error) error {
	if s.peek() == 0 && s.i == len(s.b) {
		return errors.New("EOF")
	}
	for s.peek(); s.i < len(s.b); s.peek() {
		streams, entries := len(r.Streams), len(r.entries)
		err := read()
		if _, bad := errors.AsType[*SyntaxError](err); bad {
			clear(r.Streams[streams:])
			r.Streams = r.Streams[:streams]
			r.LostEntries = slices.DeleteFunc(r.LostEntries, func(l LostEntries) bool { return l.Stream >= streams })
			r.lost.count++ // at least the entry in which it breaks off
			r.refuseStream(RefusedDocument, entries, err)
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}
