package lokiwal

import (
	"fmt"
	"io"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/encoding/protowire"

	"logstore/internal/decbuf"
	"logstore/pkg/model"
)

// The types of records.
const (
	recordLabels     = 1
	recordPlain      = 2
	recordCheckpoint = 3
	recordCounted    = 4
	recordEntries    = 5
)

// StreamID identifies a stream as the keys of its chunks do.
type StreamID struct {
	Tenant      string
	Fingerprint uint64
}

// End is the end of a stream in the log. Timestamps are in nanoseconds.
type End struct {
	// Newest is the greatest timestamp.
	Newest int64
	// Last is the timestamp of the entry that was pushed last, and LastLine the xxHash64 of its line.
	Last     int64
	LastLine uint64
	// Order is greater for a stream whose last entry is later in the log.
	Order int
}

// Log has the ends of the streams of the segments that were read. Its zero value is empty.
type Log struct {
	Streams map[StreamID]End
	added   int
}

// ReadSegment adds a segment, which must be newer than those that were read before.
func (l *Log) ReadSegment(segment io.Reader) error { return eachRecord(segment, l.readRecord) }

func (l *Log) readRecord(record []byte) error {
	d := decbuf.Buf{B: record}
	switch kind := d.Byte(); kind {
	case recordLabels:
	case recordPlain, recordCounted, recordEntries:
		eachEntry(&d, kind, func(id StreamID, e entry) error {
			l.add(id, e.timestamp, e.timestamp, e.line)
			return nil
		})
	case recordCheckpoint:
		l.readCheckpoint(&d)
	default:
		return fmt.Errorf("%w: unknown record type %d", ErrUnreadable, kind)
	}
	return d.Err(ErrUnreadable)
}

func (l *Log) add(id StreamID, newest, last int64, lastLine []byte) {
	if l.Streams == nil {
		l.Streams = map[StreamID]End{}
	}
	l.added++
	l.Streams[id] = End{
		Newest:   max(newest, l.Streams[id].Newest),
		Last:     last,
		LastLine: xxhash.Sum64(lastLine),
		Order:    l.added,
	}
}

// entry is an entry of a record. It refers to the bytes of the record.
type entry struct {
	timestamp int64
	line      []byte
	metadata  []model.Pair
}

// eachEntry reads a record of pushed entries. A plain record has no counters, and only the newest kind has metadata.
func eachEntry(d *decbuf.Buf, kind byte, fn func(StreamID, entry) error) {
	tenant := d.Text()
	base := int64(d.Be64())
	var pairs []model.Pair
	for len(d.B) > 0 && !d.Failed() {
		id := StreamID{Tenant: tenant, Fingerprint: d.Be64()}
		if kind != recordPlain {
			d.Be64() // the counter of entries
		}
		for range d.Count(2) {
			timestamp, line := base+d.Varint(), d.Section()
			if pairs = pairs[:0]; kind == recordEntries {
				for range d.Count(2) {
					pairs = append(pairs, model.Pair{Name: d.Text(), Value: d.Text()})
				}
			}
			if d.Failed() {
				return
			}
			if err := fn(id, entry{timestamp, line, pairs}); err != nil {
				d.Fail(err.Error())
			}
		}
	}
}

func (l *Log) readCheckpoint(d *decbuf.Buf) {
	stream := readMessage(d)
	if _, hasChunks := stream[4]; !hasChunks {
		return
	}
	id := StreamID{Tenant: string(stream[1].bytes), Fingerprint: stream[2].number}
	last := readTime(d, stream[5].bytes)
	l.add(id, max(last, readTime(d, stream[8].bytes)), last, stream[6].bytes)
}

// readTime returns a timestamp of protobuf in nanoseconds.
func readTime(outer *decbuf.Buf, message []byte) int64 {
	t := readInner(outer, message)
	return time.Unix(int64(t[1].number), int64(t[2].number)).UnixNano()
}

// field is the value of a field of protobuf.
type field struct {
	number uint64
	bytes  []byte
}

// readInner is readMessage for the value of a field. A fault is noted in outer.
func readInner(outer *decbuf.Buf, message []byte) map[protowire.Number]field {
	inner := decbuf.Buf{B: message}
	fields := readMessage(&inner)
	if inner.Failed() {
		outer.Fail("malformed message in a checkpoint")
	}
	return fields
}

// readMessage returns the last value of each field of a message of protobuf.
func readMessage(d *decbuf.Buf) map[protowire.Number]field {
	fields := map[protowire.Number]field{}
	eachField(d, func(number protowire.Number, f field) { fields[number] = f })
	return fields
}

func eachField(d *decbuf.Buf, fn func(protowire.Number, field)) {
	for len(d.B) > 0 && !d.Failed() {
		switch number, kind := protowire.DecodeTag(d.Uvarint()); kind {
		case protowire.VarintType:
			fn(number, field{number: d.Uvarint()})
		case protowire.BytesType:
			fn(number, field{bytes: d.Section()})
		default:
			d.Fail("unexpected protobuf field type in a checkpoint")
		}
	}
}
