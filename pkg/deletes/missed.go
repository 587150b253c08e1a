package deletes

import (
	"slices"
	"time"

	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
)

// Missed has the filters of processed requests, by tenant, for lines that were outside the bucket when the compactor
// processed these requests.
type Missed map[string][]*Filter

// ProcessedAfter returns the processed parts of the requests that were created after a time.
func (s *Store) ProcessedAfter(created time.Time) Missed {
	missed := Missed{}
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, p := range s.current.parts {
		if p.State != Processed || !time.UnixMilli(p.Created).After(created) {
			continue
		}
		if f := s.compileLocked(name, p); f != nil {
			missed[p.Tenant] = append(missed[p.Tenant], f)
		}
	}
	return missed
}

// Overlaps reports whether a filter overlaps the time range of a chunk.
func (m Missed) Overlaps(ref model.ChunkRef) bool {
	return slices.ContainsFunc(m[ref.Tenant], func(f *Filter) bool { return f.Overlaps(ref.Bounds()) })
}

// Apply returns a chunk without the entries that the filters match. It returns c itself if they match none, and a
// chunk without blocks if they match all.
func (m Missed) Apply(c *chunk.Chunk) (*chunk.Chunk, error) {
	first, last, _ := c.Bounds()
	filters := slices.DeleteFunc(slices.Clone(m[c.Tenant]), func(f *Filter) bool {
		return !f.Overlaps(first, last) || !f.MatchStream(c.Labels)
	})
	matcher := NewMatcher(filters, c.Labels)
	if len(filters) == 0 || !matcher.MayMatchIn(c) {
		return c, nil
	}
	keep := func(ts int64, line []byte, metadata []model.Pair) bool { return !matcher.Match(ts, line, metadata) }
	rest, err := chunk.Merge(chunk.MergeOptions{Keep: keep}, c)
	if err != nil {
		return nil, err
	}
	return rest.Replacing(c), nil
}
