package series

import (
	"maps"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
)

// Set holds the streams of one tenant in a file, with postings by label. It is immutable. The postings of a label
// are built by the first lookup that needs them.
type Set struct {
	// ids ascend; labels are parallel to them.
	ids    []schema.SeriesID
	labels []labels.Labels

	// names has a function for each label name, which returns its postings.
	names map[string]func() *postings
	// valueCount estimates the number of values in the postings of all labels.
	valueCount int

	hashOnce sync.Once
	hashes   []uint64
}

// postings are the inverted index of a label, from its values to streams.
type postings struct {
	// values ascend.
	values []string
	// series[offsets[i]:offsets[i+1]] are the streams with values[i], ascending.
	offsets []uint32
	series  []uint32
}

// newSet returns a set of series, which must not have duplicates. It sorts them in place. names are their label names,
// which may have duplicates.
func newSet(series []schema.Series, names []string, valueCount int) *Set {
	schema.SortSeries(series)
	s := &Set{
		ids:        make([]schema.SeriesID, len(series)),
		labels:     make([]labels.Labels, len(series)),
		names:      make(map[string]func() *postings),
		valueCount: valueCount,
	}
	for _, name := range names {
		if s.names[name] == nil {
			s.names[name] = sync.OnceValue(func() *postings { return s.buildPostings(name) })
		}
	}
	for i := range series {
		s.ids[i], s.labels[i] = series[i].ID, series[i].Labels
	}
	return s
}

// Match returns the numbers of the streams that a query selects, ascending. The result may be shared with the set.
func (s *Set) Match(q Query) ([]uint32, error) { return match(s, q) }

// At returns the streams with the numbers that Match has returned, without chunks. They ascend by id.
func (s *Set) At(numbers []uint32) []schema.Series {
	list := make([]schema.Series, len(numbers))
	for i, n := range numbers {
		list[i] = schema.Series{ID: s.ids[n], Labels: s.labels[n]}
	}
	return list
}

// AddLabels adds to found the label names of the streams that a query selects, or the values of the label name if it
// is not empty.
func (s *Set) AddLabels(q Query, name string, found map[string]struct{}) error {
	return labelTexts(s, q, name, found)
}

// postings returns the postings of a label, or nil if no stream has it.
func (s *Set) postings(name string) *postings {
	if build := s.names[name]; build != nil {
		return build()
	}
	return nil
}

func (s *Set) buildPostings(name string) *postings {
	byValue, count := make(map[string][]uint32), 0
	for i := range s.labels {
		if value := s.labels[i].Get(name); value != "" || s.labels[i].Has(name) {
			byValue[value] = append(byValue[value], uint32(i))
			count++
		}
	}
	p := &postings{
		values:  slices.Sorted(maps.Keys(byValue)),
		offsets: make([]uint32, len(byValue)+1),
		series:  make([]uint32, 0, count),
	}
	for i, value := range p.values {
		p.series = append(p.series, byValue[value]...)
		p.offsets[i+1] = uint32(len(p.series))
	}
	return p
}

func (p *postings) at(i int) []uint32 { return p.series[p.offsets[i]:p.offsets[i+1]] }

// All implements streams.
func (s *Set) All() ([]uint32, error) {
	out := make([]uint32, len(s.ids))
	for i := range out {
		out[i] = uint32(i)
	}
	return out, nil
}

// Equal implements streams.
func (s *Set) Equal(name, value string) ([]uint32, error) {
	if p := s.postings(name); p != nil {
		if i, ok := slices.BinarySearch(p.values, value); ok {
			return p.at(i), nil
		}
	}
	return nil, nil
}

// Matching implements streams.
func (s *Set) Matching(name string, ok func(value string) bool) (lists [][]uint32, err error) {
	if p := s.postings(name); p != nil {
		for i, value := range p.values {
			if ok(value) {
				lists = append(lists, p.at(i))
			}
		}
	}
	return lists, nil
}

// LabelNames implements streams.
func (s *Set) LabelNames(fn func(name string)) {
	for name := range s.names {
		fn(name)
	}
}

func (s *Set) labelsOf(n uint32) (labels.Labels, error) { return s.labels[n], nil }

func (s *Set) stableHash(n uint32, _ labels.Labels) uint64 {
	s.hashOnce.Do(func() {
		s.hashes = make([]uint64, len(s.labels))
		for i := range s.labels {
			s.hashes[i] = labels.StableHash(s.labels[i])
		}
	})
	return s.hashes[n]
}

// Bytes estimates the memory of the set with the postings of all labels.
func (s *Set) Bytes() int64 {
	n := int64(len(s.ids)) * int64(len(schema.SeriesID{})+16+8)
	for i := range s.labels {
		n += int64(s.labels[i].ByteSize()) + 4*int64(s.labels[i].Len())
	}
	for name := range s.names {
		n += int64(len(name)) + 256
	}
	return n + 20*int64(s.valueCount)
}
