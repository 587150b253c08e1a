package compactor

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// The marks of expired chunks are objects of their own. Each has an expiry record beside it, with what the index said
// of these chunks (FORMAT.md). So an undo need not read the chunks.
const (
	// expiredSuffix follows the table in the key of such marks.
	expiredSuffix = "-expired"
	recordPrefix  = allMarksPrefix + expiredSuffix + "/"
	recordHeader  = "expiry record 1\n"
)

var expiredMarksKey = regexp.MustCompile(expiredSuffix + `-[0-9]+\.gz$`)

func recordKey(marksKey string) string {
	return recordPrefix + strings.TrimPrefix(marksKey, marksPrefix)
}

func marksKeyOfRecord(key string) string { return marksPrefix + strings.TrimPrefix(key, recordPrefix) }

func isRecordKey(key string) bool {
	name, _ := parseMarksKey(marksKeyOfRecord(key))
	return strings.HasPrefix(key, recordPrefix) && name.expired
}

// expiredChunk is an entry of an expiry record.
type expiredChunk struct {
	mark
	labels labels.Labels
}

// removals has the deletion marks of one change of a table.
type removals struct {
	// replaced are the chunks that are gone for good: merged, rewritten or deleted.
	replaced *marksWriter
	expired  *marksWriter
}

func newRemovals(b objstore.Bucket, table string, due int64) *removals {
	return &removals{replaced: newMarksDue(b, table, due), expired: newMarksDue(b, table+expiredSuffix, due)}
}

// finish stores the marks. Those of expired chunks come first, because they may list the replacements of the others.
func (r *removals) finish(ctx context.Context) error {
	if r.expired.count > 0 || len(r.expired.full) > 0 {
		if err := r.expired.finish(ctx); err != nil {
			return err
		}
	}
	return r.replaced.finish(ctx)
}

// keys returns the keys of the stored marks. The result is not nil.
func (r *removals) keys() []string {
	return append(append([]string{}, r.replaced.keys...), r.expired.keys...)
}

// addExpired marks a chunk, and adds it to the expiry record.
func (w *marksWriter) addExpired(e expiredChunk) error {
	if w.record == nil {
		w.record = newRecordEncoder()
	}
	w.record.add(e)
	return w.add(e.series, []byte(e.name.Key()))
}

// recordEncoder builds an expiry record in memory.
type recordEncoder struct {
	buf bytes.Buffer
	zip *gzip.Writer
	// last is the stream of the last chunk.
	last *schema.SeriesID
}

func newRecordEncoder() *recordEncoder {
	e := &recordEncoder{}
	e.zip = gzip.NewWriter(&e.buf)
	e.printf(recordHeader)
	return e
}

// printf writes a part of the record. The compressor keeps an error for close.
func (e *recordEncoder) printf(format string, args ...any) {
	_, _ = fmt.Fprintf(e.zip, format, args...)
}

func (e *recordEncoder) add(c expiredChunk) {
	if e.last == nil || *e.last != c.series {
		e.last = &c.series
		e.printf("stream %s", c.series[:])
		c.labels.Range(func(l labels.Label) { e.printf(" %q %q", l.Name, l.Value) })
		e.printf("\n")
	}
	e.printf("chunk %s", c.name.Key())
	if c.name.Sized {
		e.printf(" %d %d", c.name.KB, c.name.Entries)
	}
	e.printf("\n")
}

func (e *recordEncoder) close() ([]byte, error) {
	err := e.zip.Close()
	return e.buf.Bytes(), err
}

// parseRecord returns the chunks of an expiry record. All its errors wrap errDamaged.
func parseRecord(body []byte) ([]expiredChunk, error) {
	zr, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	r := bufio.NewReader(zr)
	if header, _ := r.ReadString('\n'); header != recordHeader {
		return nil, fmt.Errorf("%w: it is no expiry record of version 1", errDamaged)
	}

	var chunks []expiredChunk
	var current expiredChunk
	inStream := false
	for number := 2; ; number++ {
		line, err := r.ReadString('\n')
		if errors.Is(err, io.EOF) && line == "" {
			return chunks, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errDamaged, err)
		}

		valid := false
		switch kind, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " "); {
		case kind == "stream":
			valid = current.parseStream(rest)
			inStream = true
		case kind == "chunk" && inStream:
			valid = current.parseChunk(rest)
			chunks = append(chunks, current)
		}
		if !valid {
			return nil, fmt.Errorf("%w: line %d is invalid", errDamaged, number)
		}
	}
}

func (c *expiredChunk) parseStream(text string) (ok bool) {
	series, text, _ := strings.Cut(text, " ")
	var pairs []string
	for text != "" {
		quoted, err := strconv.QuotedPrefix(text)
		if err != nil {
			return false
		}
		value, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it.
		pairs, text = append(pairs, value), strings.TrimPrefix(text[len(quoted):], " ")
	}
	if c.series, ok = schema.ParseSeriesID([]byte(series)); !ok || len(pairs)%2 != 0 {
		return false
	}
	c.labels = labels.FromStrings(pairs...)
	return true
}

func (c *expiredChunk) parseChunk(text string) bool {
	key, size, sized := strings.Cut(text, " ")
	var err error
	if c.name, err = schema.ParseChunkKey(key); err == nil && sized {
		c.name.Sized = true
		_, err = fmt.Sscanf(size, "%d %d", &c.name.KB, &c.name.Entries)
	}
	return err == nil
}

// expiryRecord names a stored record.
type expiryRecord struct {
	bucket objstore.Bucket
	key    string
}

// listRecords returns the expiry records of all buckets.
func (c *Compactor) listRecords(ctx context.Context) ([]expiryRecord, error) {
	var records []expiryRecord
	for _, b := range c.buckets() {
		err := b.List(ctx, recordPrefix, func(o objstore.ObjectInfo) error {
			if isRecordKey(o.Key) {
				records = append(records, expiryRecord{b, o.Key})
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list expiry records: %w", err)
		}
	}
	return records, nil
}

// readRecord returns the chunks of a record. A damaged record is quarantined, and its chunks cannot come back.
func (c *Compactor) readRecord(ctx context.Context, r expiryRecord) (chunks []expiredChunk, err error) {
	body, err := r.bucket.Get(ctx, r.key)
	if err == nil {
		chunks, err = parseRecord(body)
	}
	switch {
	case errors.Is(err, objstore.ErrNotFound):
		return nil, nil
	case isDamaged(err):
		return nil, c.quarantine(ctx, r.bucket, r.key, err)
	case err != nil:
		return nil, fmt.Errorf("cannot read an expiry record: %w", err)
	}
	return chunks, nil
}

// removeMarks removes an object of marks, and then its expiry record if it has one.
func removeMarks(ctx context.Context, b objstore.Bucket, key string) error {
	if err := b.Delete(ctx, key); err != nil || !expiredMarksKey.MatchString(key) {
		return err
	}
	return b.Delete(ctx, recordKey(key))
}

// removeLoneRecords removes the records that are due and have no marks. A crash leaves such a record, and so does the
// sweep of an earlier release. dueMarks are the keys of the marks that are swept now.
func removeLoneRecords(ctx context.Context, b objstore.Bucket, records, dueMarks []string, u *undo, now int64) error {
	for _, key := range records {
		marksKey := marksKeyOfRecord(key)
		if due, _ := marksDue(marksKey); due > now || u.spares(marksKey) || slices.Contains(dueMarks, marksKey) {
			continue
		}
		if err := b.Delete(ctx, key); err != nil {
			return fmt.Errorf("cannot remove an expiry record: %w", err)
		}
	}
	return nil
}
