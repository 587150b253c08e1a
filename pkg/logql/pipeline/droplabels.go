package pipeline

import (
	"slices"

	"logstore/pkg/logql/syntax"
)

type boundItem struct {
	slot  *slot
	match valueMatcher
}

// compileItems returns the function that binds the items to a Stream.
func compileItems(items []syntax.LabelItem) func(*Stream) []boundItem {
	matchers := make([]valueMatcher, len(items))
	for i, item := range items {
		matchers[i] = newValueMatcher(item.Matcher)
	}
	return func(s *Stream) []boundItem {
		out := make([]boundItem, len(items))
		for i, item := range items {
			out[i] = boundItem{slot: s.pin(item.Name), match: matchers[i]}
		}
		return out
	}
}

// drop removes labels: those it names, or with a matcher those whose value it accepts.
func drop(named []syntax.LabelItem) stage {
	bind := compileItems(named)
	return func(s *Stream) boundStage {
		items := bind(s)
		return func(line []byte) ([]byte, bool) {
			for i := range items {
				item := &items[i]
				if item.slot.special {
					if v := s.specialValue(item.slot); item.match == nil || item.match(s.cpu, v) {
						s.clearError(item.slot)
					}
					continue
				}
				if v, ok := s.get(item.slot); ok && (item.match == nil || item.match(s.cpu, v)) {
					s.del(item.slot)
				}
			}
			return line, true
		}
	}
}

// keep removes all labels but those it names, with a matcher only while it accepts the value. The error labels always
// stay.
func keep(named []syntax.LabelItem) stage {
	bind := compileItems(named)
	return func(s *Stream) boundStage {
		items := bind(s)
		var gone []*slot
		return func(line []byte) ([]byte, bool) {
			gone = gone[:0]
			s.eachLabel(func(sl *slot, _ category, val string) {
				if !sl.special && !slices.ContainsFunc(items, func(item boundItem) bool {
					return item.slot == sl && (item.match == nil || item.match(s.cpu, val))
				}) {
					gone = append(gone, sl)
				}
			})
			for _, sl := range gone {
				s.del(sl)
			}
			return line, true
		}
	}
}
