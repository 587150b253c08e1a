package marks

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"logstore/pkg/objstore"
)

// maxMarks is the greatest number of chunks in one object.
const maxMarks = 100_000

// Writer collects marks of one kind in memory, and stores them in as many objects as they need.
type Writer struct {
	bucket objstore.Bucket
	// stem begins the keys of the objects.
	stem string
	// parts are the objects that are not stored yet. Only the last one is open.
	parts []*part
	keys  []string
}

// part is an object of marks, with its expiry record if the chunks are expired.
type part struct {
	marks  *gzipText
	record *recordEncoder
	count  int
	closed bool
}

// NewWriter returns a writer of Replaced, New or Expired marks. The Replaced marks of OrphansTable are Orphan marks.
func NewWriter(b objstore.Bucket, kind Kind, table string, due time.Time) *Writer {
	return &Writer{bucket: b, stem: fmt.Sprintf("%s%016x-%s%s", marksPrefix, due.UnixMilli(), table, suffixes[kind])}
}

// Rest returns a writer of marks that have the kind and the due time of the object.
func (o Object) Rest() *Writer { return &Writer{bucket: o.Bucket, stem: o.stem()} }

// Keep returns a writer of the Kept marks that succeed the object.
func (o Object) Keep(due, since time.Time) *Writer {
	stem := fmt.Sprintf("%s%016x-%016x-%016x", keptPrefix, due.UnixMilli(), o.FirstDue.UnixMilli(), since.UnixMilli())
	return &Writer{bucket: o.Bucket, stem: stem}
}

// Add marks chunks that are not expired.
func (w *Writer) Add(chunks ...Mark) {
	for _, m := range chunks {
		if len(w.parts) == 0 || w.last().closed || w.last().count == maxMarks {
			w.Cut()
			w.parts = append(w.parts, &part{marks: newGzipText()})
		}
		w.last().marks.printf("%s %s\n", m.Series[:], m.Name.Key())
		w.last().count++
	}
}

// AddExpired marks chunks, and adds them to the expiry record.
func (w *Writer) AddExpired(chunks ...ExpiredChunk) {
	for _, c := range chunks {
		w.Add(c.Mark)
		if w.last().record == nil {
			w.last().record = newRecordEncoder()
		}
		w.last().record.add(c)
	}
}

func (w *Writer) last() *part { return w.parts[len(w.parts)-1] }

// Cut ends the current object, and frees its compressors. It is for a writer that waits long for Finish.
func (w *Writer) Cut() {
	if len(w.parts) == 0 || w.last().closed {
		return
	}
	w.last().closed = true
	w.last().marks.close()
	if record := w.last().record; record != nil {
		record.close()
	}
}

// Finish stores the marks durably. An expiry record is stored before its marks.
func (w *Writer) Finish(ctx context.Context) error {
	if len(w.parts) == 0 {
		return nil
	}
	w.Cut()
	for _, p := range w.parts {
		// Several members write marks of one table.
		o := Object{Key: fmt.Sprintf("%s-%d.gz", w.stem, rand.Int64())}
		if p.record != nil {
			if err := w.bucket.Put(ctx, o.RecordKey(), p.record.Bytes()); err != nil {
				return fmt.Errorf("cannot write a list of chunks expired by retention: %w", err)
			}
		}
		if err := w.bucket.Put(ctx, o.Key, p.marks.Bytes()); err != nil {
			return fmt.Errorf("cannot write the list of chunks scheduled for deletion: %w", err)
		}
		w.keys = append(w.keys, o.Key)
	}
	w.parts = nil
	return nil
}

// Keys returns the keys of the stored objects.
func (w *Writer) Keys() []string { return w.keys }

// gzipText is a text that is compressed in memory, where no write fails. Its bytes are complete after close.
type gzipText struct {
	bytes.Buffer
	zip *gzip.Writer
}

func newGzipText() *gzipText {
	t := &gzipText{}
	t.zip = gzip.NewWriter(&t.Buffer)
	return t
}

func (t *gzipText) printf(format string, args ...any) { _, _ = fmt.Fprintf(t.zip, format, args...) }

func (t *gzipText) close() {
	_ = t.zip.Close()
	t.zip = nil
}
