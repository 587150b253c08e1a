package digest

import (
	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
)

// fieldBytes is what Slice.Bytes counts for a timestamp, and for a pair of metadata.
const fieldBytes = 8

// sliceOf returns the slice of an entry. encoded is the result of appendEntry.
func sliceOf(ts int64, encoded []byte, lineBytes, pairs int) Slice {
	return Slice{First: ts, Last: ts, Sum: xxhash.Sum64(encoded), Bytes: lineBytes + fieldBytes*(1+pairs)}
}

// appendEntry appends the bytes by which entries are compared. Unlike an entry's identity they include its level, so
// that the engine alone chooses between copies with different levels.
func appendEntry(dst []byte, it *chunk.Iterator) (_ []byte, pairs int) {
	metadata := it.Metadata()
	if len(metadata) == 0 {
		return chunk.AppendEntry(dst, it.Timestamp(), it.Line()), 0
	}
	return chunk.AppendEntryWithMetadata(dst, it.Timestamp(), it.Line(), metadata), len(metadata)
}

// WithBatch adds the entries that chunk.AppendEntry or chunk.AppendEntryWithMetadata has encoded. Like append it may
// change s. pairs is scratch memory.
func (s Slices) WithBatch(batch []byte, withMetadata bool, pairs *[]model.Pair) (Slices, error) {
	*pairs = (*pairs)[:0]
	for len(batch) > 0 {
		ts, line, rest, err := chunk.ReadEntry(batch)
		end := len(batch) - len(rest)
		if err == nil && withMetadata {
			*pairs, rest, err = chunk.ReadPairs(rest, (*pairs)[:0])
		}
		if err != nil {
			return s, err
		}
		if len(*pairs) > 0 {
			end = len(batch) - len(rest)
		}
		s, batch = s.with(sliceOf(ts, batch[:end], len(line), len(*pairs))), rest
	}
	return s, nil
}

// WithEntry adds the current entry of an iterator. Like append it may change s. scratch is scratch memory.
func (s Slices) WithEntry(it *chunk.Iterator, scratch *[]byte) Slices {
	var pairs int
	*scratch, pairs = appendEntry((*scratch)[:0], it)
	return s.with(sliceOf(it.Timestamp(), *scratch, len(it.Line()), pairs))
}

// Of returns the slices of a chunk.
func Of(c *chunk.Chunk) (s Slices, _ error) {
	var scratch []byte
	it := chunk.Iterate(c)
	for it.Next() {
		s = s.WithEntry(it, &scratch)
	}
	return s, it.Err()
}

// Extract copies the entries of some slices of a chunk. The result has one block for each slice.
func Extract(c *chunk.Chunk, wanted Slices) (*chunk.Chunk, error) {
	touched := &chunk.Chunk{}
	for i := range c.Blocks {
		if b := &c.Blocks[i]; len(wanted.Overlapping(b.MinTime, b.MaxTime)) > 0 {
			touched.Blocks = append(touched.Blocks, *b)
		}
	}
	out, builder := chunk.Placeholder(len(wanted)), chunk.NewBuilder(chunk.Version4)
	out.Sequence = c.Sequence
	it := chunk.Iterate(touched)
	defer it.Close()

	more := it.Next()
	for i, slice := range wanted {
		for ; more && it.Timestamp() <= slice.Last; more = it.Next() {
			if it.Timestamp() < slice.First {
				continue
			}
			if err := builder.Append(it.Timestamp(), it.Line(), it.Metadata()); err != nil {
				return nil, err
			}
		}
		if _, block, ok := builder.Cut(); ok {
			out.Blocks[i] = block
		}
	}
	if builder.Blocks() > len(wanted) {
		return nil, chunk.ErrTooLarge
	}
	return out, it.Err()
}
