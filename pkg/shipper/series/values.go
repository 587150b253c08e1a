package series

import (
	"slices"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
)

// The lookups of this file list the values of a label in the streams that have chunks in a time range. One stream
// proves a value, so they skip the other streams with that value.

// AddValuesWithin adds to found the values of a label in the selected streams with a chunk that overlaps the
// milliseconds [from, through].
func (r *TSDBReader) AddValuesWithin(q Query, name string, from, through int64, found map[string]struct{}) error {
	f := &r.file
	if first, last := f.Bounds(); !f.touches(from, through) || (from <= first && last <= through) {
		return r.AddLabels(q, name, from, through, found) // The range has no chunk of the file, or all of them.
	}
	return eachCandidate(f, f.query(q), name, found, func(ref uint32, value string) error {
		if err := f.reader.Series(ref, &f.last); err != nil {
			return err
		}
		return f.last.Chunks(from, through, func(tsdb.Chunk) error {
			found[value] = struct{}{}
			return nil
		})
	})
}

// streamsPerLookup is the most streams whose chunks are looked up together.
const streamsPerLookup = 64

// AddValuesWithChunks adds to found the values of a label in the selected streams to which addChunks gives a chunk. The
// streams that it passes to addChunks ascend by id.
func (s *Set) AddValuesWithChunks(
	q Query, name string, addChunks func([]schema.Series) error, found map[string]struct{},
) error {
	var pending []uint32
	lookUp := func() error {
		slices.Sort(pending)
		batch := s.At(pending)
		pending = pending[:0]
		err := addChunks(batch)
		for i := range batch {
			if len(batch[i].Chunks) > 0 {
				found[batch[i].Labels.Get(name)] = struct{}{}
			}
		}
		return err
	}
	err := eachCandidate(s, q, name, found, func(n uint32, _ string) error {
		pending = append(pending, n)
		if len(pending) < streamsPerLookup {
			return nil
		}
		return lookUp()
	})
	if err != nil {
		return err
	}
	return lookUp()
}

// eachCandidate visits the selected streams that have a value of a label which is not in found. visit may add to found.
func eachCandidate(
	s streams, q Query, name string, found map[string]struct{}, visit func(n uint32, value string) error,
) error {
	isNew := func(value string) bool {
		_, known := found[value]
		return !known && value != ""
	}
	if len(q.Matchers) == 0 && q.ShardCount <= 1 {
		return eachByPostings(s, name, isNew, visit)
	}
	wanted, err := match(s, q)
	if err != nil {
		return err
	}
	for _, n := range wanted {
		lbls, err := s.labelsOf(n)
		if value := lbls.Get(name); err == nil && isNew(value) {
			err = visit(n, value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// eachByPostings is eachCandidate for all streams. It decodes no labels.
func eachByPostings(s streams, name string, isNew func(string) bool, visit func(n uint32, value string) error) error {
	var values []string
	lists, err := s.Matching(name, func(value string) bool {
		if !isNew(value) {
			return false
		}
		values = append(values, value)
		return true
	})
	if err != nil {
		return err
	}
	for i, list := range lists {
		for k := 0; k < len(list) && isNew(values[i]); k++ {
			if err := visit(list[k], values[i]); err != nil {
				return err
			}
		}
	}
	return nil
}
