package ingester

import (
	"strings"

	"logstore/pkg/model"
)

// textSet counts distinct names and values of metadata, as chunk.Chunk.Texts does.
type textSet struct {
	seen map[string]struct{}
	// size is the sum of the lengths of the texts.
	size int
}

// add adds a text, and retains it.
func (s *textSet) add(text string) {
	known := len(s.seen)
	s.seen[text] = struct{}{}
	if len(s.seen) > known {
		s.size += len(text)
	}
}

// addEntries adds the texts of some entries. If the set outlasts their buffer, clone must be set.
func (s *textSet) addEntries(l *entryList, clone bool) {
	add := func(text string) {
		if !clone {
			s.add(text)
		} else if _, known := s.seen[text]; !known {
			s.add(strings.Clone(text))
		}
	}

	// Most names and values are those of the entry before, and a comparison costs less than a lookup.
	var previous []model.Pair
	for k := range l.entries {
		pairs := l.pairs[l.entries[k].firstPair:l.entries[k].endPair]
		for i, p := range pairs {
			if i >= len(previous) || p.Name != previous[i].Name {
				add(p.Name)
			}
			if i >= len(previous) || p.Value != previous[i].Value {
				add(p.Value)
			}
		}
		previous = pairs
	}
}
