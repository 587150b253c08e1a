package fieldgen

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/model"
)

// Scene generates streams, entries and queries that all use the same two names, with and without the suffix of parsed
// labels. So stream labels, metadata and fields collide in most queries. Its lines are well-formed, so that the
// reference evaluator knows the answers.
type Scene struct {
	Random
	// roots are the names without a suffix.
	roots []string
	// values are the values of all labels. They are mostly of one kind, so that columns hold numbers.
	values []string
	// comparisons are label filters without a name that suit the values, and conversion is the unwrap that does.
	comparisons []string
	conversion  string
	// forms are the parsers that can read the lines.
	forms []string
	// metadata is the share of entries with metadata, in quarters.
	metadata int
	// Searches makes half of the queries begin with a search. Truncates makes some lines end early, as a limit on
	// their length does; the reference evaluator does not know what a parser finds in them.
	Searches  bool
	Truncates bool
	// panels is set by NewPanelScene.
	panels bool
}

// NewScene returns a Scene that generates the same for the same seed.
func NewScene(seed uint64) *Scene {
	s := &Scene{Random: Random{rand.New(rand.NewPCG(seed, 3))}, roots: []string{"x", "y"}, conversion: "%s"}
	s.values, s.comparisons = []string{"1", "2", "7", "12.5"}, []string{" > 1", " <= 7", " != 2", " == 7"}
	switch s.IntN(5) {
	case 0:
		s.values, s.comparisons = []string{"1s", "2ms", "7m"}, []string{" > 1s", " <= 2ms"}
		s.conversion = "duration(%s)"
	case 1:
		s.values = append(s.values, "word", "3s")
	}
	if s.IntN(2) == 0 {
		s.roots = []string{"x", "x", "x", "x", "y"}
	}
	s.forms = strings.Fields(s.Of("json", "json", "logfmt", "logfmt", "json logfmt", "unpack"))
	s.metadata = s.IntN(3)
	return s
}

// name returns a root, with the suffix _extracted up to two times.
func (s *Scene) name() string {
	return s.Of(s.roots...) + strings.Repeat("_extracted", []int{0, 0, 0, 0, 0, 0, 1, 1, 1, 2}[s.IntN(10)])
}

func (s *Scene) value() string { return s.Of(s.values...) }

// valueOrEmpty returns a value, now and then the empty one.
func (s *Scene) valueOrEmpty() string {
	if s.IntN(8) == 0 {
		return ""
	}
	return s.value()
}

// Streams returns n label sets that the selector {app="a"} matches.
func (s *Scene) Streams(n int) []labels.Labels {
	streams := make([]labels.Labels, n)
	for i := range streams {
		set := map[string]string{"app": "a", "pod": strconv.Itoa(i)}
		for range s.IntN(4) {
			set[s.name()] = s.value()
		}
		streams[i] = labels.FromMap(set)
	}
	return streams
}

// Entry returns an entry. The names of its metadata are sorted and unique, as the distributor leaves them.
func (s *Scene) Entry(timestamp int64) model.Entry {
	e := model.Entry{Timestamp: timestamp, Line: s.line()}
	if s.Truncates && s.IntN(8) == 0 {
		e.Line = strings.ToValidUTF8(e.Line[:s.IntN(len(e.Line)+1)], "")
	}
	if s.IntN(4) >= s.metadata {
		return e
	}
	names := []string{s.name(), s.name()}[:1+s.IntN(2)]
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		e.Metadata = append(e.Metadata, model.Pair{Name: name, Value: s.value()})
	}
	return e
}

// line returns a line whose keys may be repeated, and whose values may be empty.
func (s *Scene) line() string {
	form := s.Of(s.forms...)
	var fields []string
	for range s.IntN(5) {
		if form == "logfmt" {
			fields = append(fields, s.name()+"="+s.valueOrEmpty())
		} else {
			fields = append(fields, fmt.Sprintf("%q:%q", s.name(), s.valueOrEmpty()))
		}
	}
	switch {
	case form == "logfmt":
		return strings.Join(append(fields, s.Of("", "", "word", "bad=a=b")), " ")
	case form == "unpack":
		fields = append(fields, `"_entry":"x=7 word"`)
	case s.IntN(6) == 0: // a nested field, whose label is x_extracted or y_extracted
		fields = append(fields, fmt.Sprintf(`%q:{"extracted":%q}`, s.Of(s.roots...), s.value()))
	}
	line := "{" + strings.Join(fields, ",") + "}"
	if s.IntN(16) == 0 { // escapes, which hide values from a search for their text
		line = strings.NewReplacer(`"word"`, `"w\u006frd"`, `"7"`, `"\u0037"`).Replace(line)
	}
	return line
}
