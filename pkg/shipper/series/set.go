package series

import (
	"maps"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
)

// Set holds the streams of one tenant in a file, with postings by label. It is immutable. The first lookup builds
// the postings.
type Set struct {
	// ids ascend; labels are parallel to them.
	ids    []schema.SeriesID
	labels []labels.Labels

	postingsOnce sync.Once
	names        map[string]*postings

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

// newSet returns a set of series, which must not have duplicates. It sorts them in place.
func newSet(series []schema.Series) *Set {
	slices.SortFunc(series, func(a, b schema.Series) int { return a.ID.Compare(&b.ID) })
	s := &Set{ids: make([]schema.SeriesID, len(series)), labels: make([]labels.Labels, len(series))}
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

// postings returns the postings of each label.
func (s *Set) postings() map[string]*postings {
	s.postingsOnce.Do(func() {
		all := make(map[string]map[string][]uint32) // by name and value
		for i := range s.labels {
			s.labels[i].Range(func(l labels.Label) {
				values := all[l.Name]
				if values == nil {
					values = make(map[string][]uint32)
					all[l.Name] = values
				}
				values[l.Value] = append(values[l.Value], uint32(i))
			})
		}
		s.names = make(map[string]*postings, len(all))
		for name, series := range all {
			p := &postings{values: slices.Sorted(maps.Keys(series)), offsets: make([]uint32, len(series)+1)}
			lists := make([][]uint32, len(series))
			for i, value := range p.values {
				lists[i] = series[value]
				p.offsets[i+1] = p.offsets[i] + uint32(len(lists[i]))
			}
			p.series = slices.Concat(lists...)
			s.names[name] = p
		}
	})
	return s.names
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
	if p := s.postings()[name]; p != nil {
		if i, ok := slices.BinarySearch(p.values, value); ok {
			return p.at(i), nil
		}
	}
	return nil, nil
}

// Matching implements streams.
func (s *Set) Matching(name string, ok func(value string) bool) (lists [][]uint32, err error) {
	if p := s.postings()[name]; p != nil {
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
	for name := range s.postings() {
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

// Bytes estimates the memory of the set.
func (s *Set) Bytes() int64 {
	n := int64(len(s.ids)) * int64(len(schema.SeriesID{})+16+8)
	var buf []byte
	for i := range s.labels {
		buf = s.labels[i].Bytes(buf[:0])
		n += int64(len(buf))
	}
	for name, p := range s.postings() {
		n += int64(len(name)) + 128 + int64(len(p.values))*20 + int64(len(p.series))*4
	}
	return n
}
