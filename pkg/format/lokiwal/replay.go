package lokiwal

import (
	"cmp"
	"fmt"
	"io"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"google.golang.org/protobuf/encoding/protowire"

	"logstore/internal/decbuf"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

const (
	// chunkSpan bounds the time range of a chunk, and chunkBytes its uncompressed size.
	chunkSpan  = int64(2 * time.Hour)
	chunkBytes = 6 << 20
	// heldBytes bounds the entries in memory.
	heldBytes = 64 << 20
)

// Replay turns the entries of a log into chunks, with the labels that Loki has logged. The same segments always give
// the same chunks. An entry that is in a checkpoint and in a segment may be in two of them.
type Replay struct {
	emit   func(*chunk.Chunk)
	labels map[StreamID]labels.Labels
	open   map[window]*chunk.Builder
	// held is the size of the entries that were added since all chunks were last emitted.
	held int
}

// window is a span of time of a stream.
type window struct {
	StreamID
	number int64
}

// NewReplay returns a replay that calls emit with each chunk. The chunks belong to emit. Their blocks are neither
// compressed nor sorted yet.
func NewReplay(emit func(*chunk.Chunk)) *Replay {
	return &Replay{emit: emit, labels: map[StreamID]labels.Labels{}, open: map[window]*chunk.Builder{}}
}

// ReadSegment adds a segment. After an error, all records that can be read have been added.
func (r *Replay) ReadSegment(segment io.Reader) error { return eachRecord(segment, r.readRecord) }

// Finish emits the last chunks. It fails if entries are left whose labels were in no record.
func (r *Replay) Finish() error {
	if r.emitAll(); len(r.open) > 0 {
		return fmt.Errorf("%w: the labels of some lines are missing", ErrUnreadable)
	}
	return nil
}

func (r *Replay) readRecord(record []byte) error {
	d := decbuf.Buf{B: record}
	switch kind := d.Byte(); kind {
	case recordLabels:
		r.readLabels(&d)
	case recordPlain, recordCounted, recordEntries:
		eachEntry(&d, kind, r.add)
	case recordCheckpoint:
		r.readCheckpoint(&d)
	default:
		return fmt.Errorf("%w: unknown record type %d", ErrUnreadable, kind)
	}
	return d.Err(ErrUnreadable)
}

func (r *Replay) readLabels(d *decbuf.Buf) {
	name := d.Text()
	if d.Byte() != recordLabels {
		d.Fail("unknown kind of labels")
	}
	for len(d.B) > 0 {
		id, pairs := StreamID{Tenant: name, Fingerprint: d.Be64()}, map[string]string{}
		for range d.Count(2) {
			label := d.Text()
			pairs[label] = d.Text()
		}
		r.define(d, id, pairs)
	}
}

func (r *Replay) define(d *decbuf.Buf, id StreamID, pairs map[string]string) {
	if !tenant.Valid(id.Tenant) || len(pairs) == 0 {
		d.Fail("a stream has an invalid tenant or no labels")
	}
	if !d.Failed() {
		r.labels[id] = labels.FromMap(pairs)
	}
}

func (r *Replay) readCheckpoint(d *decbuf.Buf) {
	var id StreamID
	var chunks [][]byte
	pairs := map[string]string{}
	eachField(d, func(number protowire.Number, f field) {
		switch number {
		case 1:
			id.Tenant = string(f.bytes)
		case 2:
			id.Fingerprint = f.number
		case 3:
			label := readInner(d, f.bytes)
			pairs[string(label[1].bytes)] = string(label[2].bytes)
		case 4:
			chunks = append(chunks, f.bytes)
		}
	})
	r.define(d, id, pairs)
	for _, message := range chunks {
		if err := r.addCheckpointed(id, readInner(d, message)); err != nil {
			d.Fail(err.Error())
		}
	}
}

// addCheckpointed adds the blocks and the head block of a chunk in a checkpoint.
func (r *Replay) addCheckpointed(id StreamID, fields map[protowire.Number]field) error {
	c, symbols, err := chunk.OpenCheckpointed(fields[7].bytes)
	if err != nil {
		return err
	}
	entries := chunk.Iterate(c)
	defer entries.Close()
	for entries.Next() {
		err = cmp.Or(err, r.add(id, entry{entries.Timestamp(), entries.Line(), entries.Metadata()}))
	}
	head, headErr := readHead(fields, c.Version >= chunk.Version4, symbols)
	for _, e := range head {
		err = cmp.Or(err, r.add(id, e))
	}
	return cmp.Or(err, entries.Err(), headErr)
}

// readHead decodes the head block of a chunk in a checkpoint. Other versions of Loki may have other layouts, so it
// returns no entry unless the entries fill the block exactly, and are within the time range of the chunk.
func readHead(fields map[protowire.Number]field, withMetadata bool, symbols []string) (entries []entry, err error) {
	d := decbuf.Buf{B: fields[8].bytes}
	if len(d.B) == 0 {
		return nil, nil
	}
	symbol := func() string {
		if n := d.Uvarint(); n < uint64(len(symbols)) {
			return symbols[n]
		}
		d.Fail("unknown symbol")
		return ""
	}
	first, last := readTime(&d, fields[1].bytes), readTime(&d, fields[2].bytes)
	d.Byte() // the kind of block
	for range d.Count(2) {
		e := entry{timestamp: d.Varint(), line: d.Section()}
		if withMetadata {
			for range d.Count(2) {
				e.metadata = append(e.metadata, model.Pair{Name: symbol(), Value: symbol()})
			}
		}
		if e.timestamp < first || e.timestamp > last {
			d.Fail("an entry is outside its chunk")
		}
		entries = append(entries, e)
	}
	if !d.Whole() {
		return nil, fmt.Errorf("unknown layout of a head block of kind %d", fields[8].bytes[0])
	}
	return entries, nil
}

func (r *Replay) add(id StreamID, e entry) error {
	w := window{id, model.FloorDiv(e.timestamp, chunkSpan)}
	b := r.open[w]
	if b == nil {
		b = chunk.NewBuilder(chunk.Version3)
		r.open[w] = b
	}
	if b.ShouldCutBefore(e.timestamp, chunk.DefaultBlockSize) {
		b.Cut()
	}
	err := b.Append(e.timestamp, e.line, e.metadata)
	r.held += chunk.EntryBound + len(e.line)
	for _, p := range e.metadata {
		r.held += len(p.Value)
	}
	if r.held >= heldBytes {
		r.emitAll()
	} else if b.Size() >= chunkBytes {
		r.emitWindow(w)
	}
	return err
}

func (r *Replay) emitAll() {
	r.held = 0
	for w := range r.open {
		r.emitWindow(w)
	}
}

// emitWindow emits a chunk, unless its labels are unknown: concurrent pushes may log them after the first entries.
func (r *Replay) emitWindow(w window) {
	stream, known := r.labels[w.StreamID]
	if !known {
		return
	}
	c := r.open[w].Chunk()
	c.Tenant, c.Labels, c.Fingerprint = w.Tenant, stream, schema.Fingerprint(stream)
	delete(r.open, w)
	r.emit(c)
}
