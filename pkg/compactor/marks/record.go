package marks

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

const recordHeader = "expiry record 1\n"

// ExpiredChunk is an entry of an expiry record. It has what an undo needs, so that the undo need not read the chunk.
type ExpiredChunk struct {
	Mark
	Labels labels.Labels
}

// ReadRecord returns the chunks of the object's expiry record.
func (o Object) ReadRecord(ctx context.Context) (chunks []ExpiredChunk, err error) {
	body, err := o.Bucket.Get(ctx, o.RecordKey())
	if err == nil {
		chunks, err = parseRecord(body)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read a list of chunks expired by retention: %w", err)
	}
	return chunks, nil
}

// recordEncoder builds an expiry record in memory.
type recordEncoder struct {
	*gzipText
	// last is the stream of the last chunk.
	last *schema.SeriesID
}

func newRecordEncoder() *recordEncoder {
	e := &recordEncoder{gzipText: newGzipText()}
	e.printf(recordHeader)
	return e
}

func (e *recordEncoder) add(c ExpiredChunk) {
	if e.last == nil || *e.last != c.Series {
		e.last = &c.Series
		e.printf("stream %s", c.Series[:])
		c.Labels.Range(func(l labels.Label) { e.printf(" %q %q", l.Name, l.Value) })
		e.printf("\n")
	}
	e.printf("chunk %s", c.Name.Key())
	if c.Name.Sized {
		e.printf(" %d %d", c.Name.KB, c.Name.Entries)
	}
	e.printf("\n")
}

// parseRecord returns the chunks of an expiry record. All its errors wrap objstore.ErrDamaged.
func parseRecord(body []byte) ([]ExpiredChunk, error) {
	zr, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", objstore.ErrDamaged, err)
	}
	r := bufio.NewReader(zr)
	if header, _ := r.ReadString('\n'); header != recordHeader {
		return nil, fmt.Errorf("%w: the object is not a list of expired chunks in format version 1",
			objstore.ErrDamaged)
	}

	var chunks []ExpiredChunk
	var current ExpiredChunk
	inStream := false
	for number := 2; ; number++ {
		line, err := r.ReadString('\n')
		if errors.Is(err, io.EOF) && line == "" {
			return chunks, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", objstore.ErrDamaged, err)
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
			return nil, fmt.Errorf("%w: line %d is invalid", objstore.ErrDamaged, number)
		}
	}
}

func (c *ExpiredChunk) parseStream(text string) (ok bool) {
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
	if c.Series, ok = schema.ParseSeriesID([]byte(series)); !ok || len(pairs)%2 != 0 {
		return false
	}
	c.Labels = labels.FromStrings(pairs...)
	return true
}

func (c *ExpiredChunk) parseChunk(text string) bool {
	key, size, sized := strings.Cut(text, " ")
	var err error
	if c.Name, err = schema.ParseChunkKey(key); err == nil && sized {
		c.Name.Sized = true
		_, err = fmt.Sscanf(size, "%d %d", &c.Name.KB, &c.Name.Entries)
	}
	return err == nil
}
