package deletes

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

// filterIndex holds the active filters of one tenant. It finds them by a label and by time, so that filters for other
// streams or later days cost a query nothing, however many there are. It is safe for concurrent use.
type filterIndex struct {
	mu sync.RWMutex
	// byLabel has the filters in the order of their start times, by one of their equality matchers. Filters without one
	// have the empty label.
	byLabel map[labels.Label][]timedFilter
}

// timedFilter is a filter that is applied until a time in nanoseconds; 0 means without end.
type timedFilter struct {
	*Filter
	until int64
}

// inForce reports whether the filter is applied at a time.
func (f timedFilter) inForce(at int64) bool { return f.until == 0 || f.until >= at }

func newFilterIndex() *filterIndex { return &filterIndex{byLabel: map[labels.Label][]timedFilter{}} }

// labelsOf returns the labels by which a filter may be indexed.
func labelsOf(f *Filter) (found []labels.Label) {
	for _, m := range f.matchers {
		if m.Type == labels.MatchEqual && m.Value != "" {
			found = append(found, labels.Label{Name: m.Name, Value: m.Value})
		}
	}
	if len(found) == 0 {
		found = []labels.Label{{}}
	}
	return found
}

// add adds a filter that is applied until a time.
func (x *filterIndex) add(f *Filter, until int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	// Of several labels choose the most selective: that with the fewest filters.
	key := slices.MinFunc(labelsOf(f), func(a, b labels.Label) int { return cmp.Compare(len(x.byLabel[a]), len(x.byLabel[b])) })
	list := x.byLabel[key]
	x.byLabel[key] = slices.Insert(list, beginBy(list, f.First), timedFilter{f, until})
}

// remove removes filters that were added.
func (x *filterIndex) remove(filters map[*Filter]bool) {
	keys := map[labels.Label]bool{}
	for f := range filters {
		for _, key := range labelsOf(f) {
			keys[key] = true
		}
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for key := range keys {
		x.byLabel[key] = slices.DeleteFunc(x.byLabel[key], func(have timedFilter) bool { return filters[have.Filter] })
	}
}

// beginBy returns how many filters begin at or before a timestamp.
func beginBy(list []timedFilter, instant int64) int {
	n, _ := slices.BinarySearchFunc(list, instant, func(f timedFilter, instant int64) int {
		if f.First <= instant {
			return -1
		}
		return 1
	})
	return n
}

// forStream returns the filters that select a stream and overlap a closed span.
func (x *filterIndex) forStream(lbls labels.Labels, first, last int64, now time.Time) (found []*Filter) {
	if x == nil {
		return nil
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	at := now.UnixNano()
	look := func(key labels.Label) {
		list := x.byLabel[key]
		for _, f := range list[:beginBy(list, last)] {
			if f.Last >= first && f.inForce(at) && f.MatchStream(lbls) {
				found = append(found, f.Filter)
			}
		}
	}
	look(labels.Label{})
	lbls.Range(look)
	return found
}

// overlapping returns all filters that overlap a closed span.
func (x *filterIndex) overlapping(first, last int64, now time.Time) (found []*Filter) {
	if x == nil {
		return nil
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	for _, list := range x.byLabel {
		for _, f := range list {
			if f.Overlaps(first, last) && f.inForce(now.UnixNano()) {
				found = append(found, f.Filter)
			}
		}
	}
	return found
}
