package series

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/tsdb"
)

// Query selects streams by matchers and query shard.
type Query struct {
	Matchers   []*labels.Matcher
	ShardIndex uint64
	ShardCount uint64
}

// streams are the streams of an index file, of either store.
type streams interface {
	tsdb.Postings
	// LabelNames calls fn for each label name.
	LabelNames(fn func(name string))
	labelsOf(n uint32) (labels.Labels, error)
	// stableHash returns the hash that assigns a stream to a query shard.
	stableHash(n uint32, lbls labels.Labels) uint64
}

// few is the number of streams up to which matchers are evaluated on the labels of each stream. With more, they are
// evaluated on all values of the label.
const few = 1000

// match returns the numbers of the streams that a query selects, ascending.
func match(s streams, q Query) ([]uint32, error) {
	var equal, rest []*labels.Matcher
	for _, m := range q.Matchers {
		if m.Type == labels.MatchEqual && m.Value != "" {
			equal = append(equal, m)
		} else {
			rest = append(rest, m)
		}
	}
	found, err := tsdb.Select(s, equal)
	if err == nil && len(rest) > 0 && len(found) > few {
		found, err = tsdb.Select(s, q.Matchers)
		rest = nil
	}
	if err != nil || len(rest) == 0 && q.ShardCount <= 1 {
		return found, err
	}
	var kept []uint32
	for _, n := range found {
		lbls, err := s.labelsOf(n)
		if err != nil {
			return nil, err
		}
		refused := slices.ContainsFunc(rest, func(m *labels.Matcher) bool { return !m.Matches(lbls.Get(m.Name)) })
		if !refused && (q.ShardCount <= 1 || s.stableHash(n, lbls)%q.ShardCount == q.ShardIndex) {
			kept = append(kept, n)
		}
	}
	return kept, nil
}

// labelTexts adds to found the label names of the selected streams, or the values of the label name if it is not empty.
func labelTexts(s streams, q Query, name string, found map[string]struct{}) error {
	if len(q.Matchers) == 0 && q.ShardCount <= 1 {
		if name == "" {
			s.LabelNames(func(name string) { found[name] = struct{}{} })
			return nil
		}
		_, err := s.Matching(name, func(value string) bool {
			found[value] = struct{}{}
			return false
		})
		return err
	}
	wanted, err := match(s, q)
	if err != nil {
		return err
	}
	for _, n := range wanted {
		lbls, err := s.labelsOf(n)
		if err != nil {
			return err
		}
		if name == "" {
			addNames(found, lbls)
		} else if value := lbls.Get(name); value != "" {
			found[value] = struct{}{}
		}
	}
	return nil
}

func addNames(names map[string]struct{}, lbls labels.Labels) {
	lbls.Range(func(l labels.Label) { names[l.Name] = struct{}{} })
}
