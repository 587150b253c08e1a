package deletes

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/shortcut"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

var ngramsSwitch = shortcut.NewSwitch("delete-ngrams")

const (
	// minIndexedFilters is the number of filters from which it pays to look up the n-grams of an entry.
	minIndexedFilters = 8
	// ngramBytes is the length of an n-gram. A shorter text is its own n-gram.
	ngramBytes = 4
	// A table with 1<<slotBits slots spares most n-grams of an entry the lookup in a map.
	slotBits = 14
)

// Matcher matches the entries of one stream against filters. It is not safe for concurrent use.
//
// Many requests differ only in a value, such as the ID of a customer. So a filter that requires a text is asked only
// about the entries that have an n-gram of that text.
type Matcher struct {
	stream labels.Labels
	cpu    *cpupool.Slot
	// all are the filters, and unindexed those that are not in byNgram.
	all, unindexed []*boundFilter
	byNgram        map[string][]*boundFilter
	// lengths are those of the keys of byNgram, and slots is set at the hash of each key.
	lengths []int
	slots   []bool
	// folded is scratch memory for appendFolded.
	folded []byte
	// entries counts the calls of Match.
	entries int
}

// boundFilter is a filter for the entries of one stream.
type boundFilter struct {
	*Filter
	stages *pipeline.Stream
	// askedAt is the number of the last entry that the filter was asked about.
	askedAt int
}

// NewMatcher returns a matcher for filters that select the stream.
func NewMatcher(filters []*Filter, lbls labels.Labels) *Matcher {
	m := &Matcher{stream: lbls}
	if len(filters) >= minIndexedFilters && !ngramsSwitch.Off() {
		m.byNgram, m.slots = map[string][]*boundFilter{}, make([]bool, 1<<slotBits)
	}
	for _, f := range filters {
		bound := &boundFilter{Filter: f}
		m.all = append(m.all, bound)
		ngrams := m.rarestNgrams(f)
		if len(ngrams) == 0 {
			m.unindexed = append(m.unindexed, bound)
		}
		for _, ngram := range ngrams {
			m.byNgram[ngram], m.slots[slotOf([]byte(ngram))] = append(m.byNgram[ngram], bound), true
			if !slices.Contains(m.lengths, len(ngram)) {
				m.lengths = append(m.lengths, len(ngram))
			}
		}
	}
	return m
}

// rarestNgrams returns n-grams of which each entry that a filter matches has one, or none if there are no such. It
// prefers those that few filters use so far, because a text that all requests have is probably in all entries, too.
func (m *Matcher) rarestNgrams(f *Filter) (best []string) {
	if m.byNgram == nil || f.pipe == nil {
		return nil
	}
	fewest := 0
	for _, texts := range f.pipe.RequiredTexts(m.stream) {
		if slices.Contains(texts, "") {
			continue
		}
		ngrams, users := make([]string, len(texts)), 0
		for i, text := range texts {
			text = string(appendFolded(nil, []byte(text)))
			n := min(len(text), ngramBytes)
			ngrams[i] = text[:n]
			for at := 1; at+n <= len(text); at++ {
				if ngram := text[at : at+n]; len(m.byNgram[ngram]) < len(m.byNgram[ngrams[i]]) {
					ngrams[i] = ngram
				}
			}
			users += len(m.byNgram[ngrams[i]])
		}
		if best == nil || users < fewest {
			best, fewest = ngrams, users
		}
	}
	return best
}

// appendFolded appends a text in which the cases of an ASCII letter are equal, since the words of a search ignore case.
// Some other bytes become equal, too, which only makes more filters be asked.
func appendFolded(dst, text []byte) []byte {
	for _, c := range text {
		dst = append(dst, c|('a'-'A'))
	}
	return dst
}

func slotOf(ngram []byte) uint32 {
	const goldenRatio = 0x9e3779b1
	var packed uint32
	for _, c := range ngram {
		packed = packed<<8 | uint32(c)
	}
	return packed * goldenRatio >> (32 - slotBits)
}

// Match reports whether one of the filters deletes the entry.
func (m *Matcher) Match(ts int64, line []byte, metadata []model.Pair) bool {
	m.entries++
	deletes := func(f *boundFilter) bool {
		if f.askedAt == m.entries || ts < f.First || ts > f.Last {
			return false
		}
		if f.askedAt = m.entries; f.pipe != nil && f.stages == nil {
			f.stages = f.pipe.ForStream(m.stream)
		}
		return f.pipe == nil || f.stages.WithSlot(m.cpu).Keeps(ts, line, metadata)
	}
	if slices.ContainsFunc(m.unindexed, deletes) {
		return true
	}
	byValue := func(p model.Pair) bool { return m.askAbout([]byte(p.Value), deletes) }
	return len(m.byNgram) > 0 && (m.askAbout(line, deletes) || slices.ContainsFunc(metadata, byValue))
}

// askAbout reports whether deletes holds for one of the filters that have an n-gram of a text.
func (m *Matcher) askAbout(text []byte, deletes func(*boundFilter) bool) bool {
	if !skipindex.IsVerbatim(text) { // An escape may hide any n-gram.
		return slices.ContainsFunc(m.all, deletes)
	}
	m.folded = appendFolded(m.folded[:0], text)
	text = m.folded
	for _, n := range m.lengths {
		for at := 0; at+n <= len(text); at++ {
			ngram := text[at : at+n]
			if m.slots[slotOf(ngram)] && slices.ContainsFunc(m.byNgram[string(ngram)], deletes) {
				return true
			}
		}
	}
	return false
}
