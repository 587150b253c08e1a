package pipeline

import (
	"hash/maphash"
	"math/bits"
	"slices"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// SeriesID stands for all labels of a sample within this process. It is a hash of 128 bits with secret seeds, so
// senders cannot choose labels that collide. It does not depend on the order of the labels, or on their origin.
type SeriesID [2]uint64

var seriesSeeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

func idOfText(s string) SeriesID {
	s = model.LabelText(s)
	return SeriesID{maphash.String(seriesSeeds[0], s), maphash.String(seriesSeeds[1], s)}
}

// add adds a label. The product binds the value to its name: a plain sum would not change if two labels swapped values.
func (id *SeriesID) add(name SeriesID, value string) {
	if value == "" {
		return // A sample has no empty labels.
	}
	v := idOfText(value)
	for i := range id {
		high, low := bits.Mul64(name[i]|1, v[i])
		id[i] += high ^ low
	}
}

// BuildIdentified is BuildSample for a range aggregation that keeps all labels, inside a vector aggregation by some of
// them. That needs to tell the series apart, but not their labels. The pipeline is run with Stream.SampleID.
func BuildIdentified(agg *syntax.RangeAggregation, by []string) (*Pipeline, error) {
	p, err := BuildSample(agg, nil)
	if err != nil {
		return nil, err
	}
	p.identified = true
	if !slices.ContainsFunc(p.written, syntax.Parses) {
		p.shape = noShape // The series then differ in their metadata, of which nearly each line has its own.
	}
	p.outerBy = slices.Compact(slices.Sorted(slices.Values(by)))
	return p, nil
}

// BuildIdentifiedBy is BuildIdentified with IDs that cover only the labels by, others and unique. Samples with
// different IDs belong to different series, but samples with one ID may do so, too. It must not name the labels of
// errors.
//
// The second half of an ID is HashOfValue of the label unique, and the first half covers the other labels. So the
// column of that label can be folded, although each entry has another value.
func BuildIdentifiedBy(agg *syntax.RangeAggregation, by, others []string, unique string) (*Pipeline, error) {
	p, err := BuildMerged(agg, &syntax.Grouping{Labels: slices.Concat(by, others, []string{unique})})
	if err != nil {
		return nil, err
	}
	p.identified = true
	p.outerBy = slices.Compact(slices.Sorted(slices.Values(by)))
	if !slices.Contains(by, unique) {
		p.unique = unique
	}
	return p, nil
}

// HashOfValue returns a hash of the value of a label.
func HashOfValue(value string) uint64 { return maphash.String(seriesSeeds[0], model.LabelText(value)) }

// SampleID is SampleKey for a pipeline of BuildIdentified or BuildIdentifiedBy. It also returns the ID of the entry.
func (s *Stream) SampleID(
	ts int64, line []byte, meta []model.Pair,
) (value float64, key []byte, id SeriesID, ok bool, err error) {
	if value, ok = s.sample(ts, line, meta); !ok {
		return 0, nil, id, false, nil
	}
	defer s.release()
	if s.failed() {
		return 0, nil, id, true, s.failure(s.result().Labels)
	}
	s.results.key = s.results.key[:0]
	s.appendKey(s.outerGroups)
	if s.groups != nil {
		return value, s.results.key, s.groupID(), true, nil
	}
	return value, s.results.key, s.seriesID(), true, nil
}

// groupID returns an ID of the grouping labels. A weak hash suffices, because equal IDs prove nothing anyway.
func (s *Stream) groupID() (id SeriesID) {
	for _, sl := range s.groups {
		value, _ := s.get(sl)
		if sl.name == s.p.unique {
			id[1] = HashOfValue(value)
		} else {
			id[0] = bits.RotateLeft64(id[0]+HashOfValue(value), 1)
		}
	}
	return id
}

// seriesID returns the ID of the labels that buildResult would return.
func (s *Stream) seriesID() (id SeriesID) {
	add := func(sl *slot, _ category, value string) {
		if sl.excluded {
			return
		}
		if sl.nameID == (SeriesID{}) {
			sl.nameID = idOfText(sl.name)
		}
		id.add(sl.nameID, value)
	}
	s.eachLabel(add)
	if s.err != "" || s.details != "" {
		add(s.pin(errorLabel), catParsed, s.err)
		add(s.pin(errorDetailsLabel), catParsed, s.details)
	}
	return id
}
