package chunk

import (
	"errors"
	"slices"

	"logstore/pkg/model"
)

// Subtract copies the entries of c that none of the other chunks has into a new builder, as Merge does. It also
// returns the number of entries that it has left out.
func Subtract(opts MergeOptions, c *Chunk, others ...*Chunk) (rest *Builder, dropped int, err error) {
	first, last, _ := c.Bounds()
	overlapping := &Chunk{}
	for _, other := range others {
		overlapping.Blocks = append(overlapping.Blocks, other.Blocks...)
	}
	overlapping.Blocks = slices.DeleteFunc(overlapping.Blocks, func(b Block) bool {
		return b.MaxTime < first || b.MinTime > last
	})
	s := subtrahend{it: Iterate(overlapping), equal: map[string]struct{}{}}
	defer s.it.Close()
	s.more = s.it.Next()
	opts.Keep = func(ts int64, line []byte, metadata []model.Pair) bool {
		found := s.has(ts, line, metadata)
		if found {
			dropped++
		}
		return !found
	}
	rest, err = Merge(opts, c)
	return rest, dropped, errors.Join(err, s.it.Err())
}

// subtrahend looks up entries in an iterator. The timestamps of the lookups must not decrease.
type subtrahend struct {
	it *Iterator
	// more is set while the iterator is at an entry.
	more bool
	// equal has the identities of the entries with the timestamp ts.
	equal map[string]struct{}
	ts    int64
	key   []byte
}

func (s *subtrahend) has(ts int64, line []byte, metadata []model.Pair) bool {
	if ts != s.ts {
		clear(s.equal)
		s.ts = ts
	}
	for ; s.more && s.it.Timestamp() <= ts; s.more = s.it.Next() {
		if s.it.Timestamp() == ts {
			s.key = AppendIdentity(s.key[:0], s.it.Line(), s.it.Metadata())
			s.equal[string(s.key)] = struct{}{}
		}
	}
	if len(s.equal) == 0 {
		return false
	}
	s.key = AppendIdentity(s.key[:0], line, metadata)
	_, found := s.equal[string(s.key)]
	return found
}
