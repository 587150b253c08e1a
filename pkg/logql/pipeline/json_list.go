package pipeline

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"logstore/internal/jsonscan"
	"logstore/internal/truncate"
	"logstore/pkg/logql/syntax"
)

// A JSON expression with [*], such as items[*].sku, makes a list label. Loki rejects such expressions.
//
// The keys of the path give a name, as the parser without expressions names a field: items_sku. The elements of the
// list are all values of that name, inside arrays at any depth. So it does not matter where the arrays are, or whether
// a line has a single value in place of an array. A comparison at the end of the path, such as [?@>=2], keeps only the
// elements that satisfy it.
//
// The value of the label is a JSON array of the elements. A label filter tests the elements: see eachElement.

// maxListDepth bounds the nesting at which elements are found, since each level scans its value again.
const maxListDepth = 32

var (
	// listSteps finds [*] and the comparisons. It also matches quoted keys, which may contain these texts.
	listSteps = regexp.MustCompile(`\["(?:[^"\\]|\\.)*"\]|\[\*\]|\[\?\s*@([^\]]*)\]`)
	errIndex  = errors.New("a path with [*] cannot have an index")
)

// listPath is a JSON expression with [*].
type listPath struct {
	label string
	// name is the name of the values.
	name        string
	comparisons []*syntax.NumberFilter
}

// MakesList reports whether a JSON expression has [*].
func MakesList(e syntax.Extraction) bool {
	return strings.Contains(e.Expression, "[*]") && slices.Contains(listSteps.FindAllString(e.Expression, -1), "[*]")
}

func parseListPath(e syntax.Extraction) (listPath, error) {
	path := listPath{label: e.Name}
	var err error
	keys := listSteps.ReplaceAllStringFunc(e.Expression, func(step string) string {
		if strings.HasPrefix(step, `["`) {
			return step
		}
		if step != "[*]" && err == nil {
			var f *syntax.NumberFilter
			f, err = parseComparison(listSteps.FindStringSubmatch(step)[1])
			path.comparisons = append(path.comparisons, f)
		}
		return ""
	})
	steps, syntaxErr := parsePath(keys)
	if err == nil && slices.ContainsFunc(steps, func(s pathStep) bool { return s.field == nil }) {
		err = errIndex
	}
	if err != nil {
		return path, fmt.Errorf("cannot parse json expression [%s]: %w", truncate.Short(e.Expression), err)
	}
	prefix := ""
	for _, step := range steps {
		path.name, prefix = nestedName(prefix, *step.field)
	}
	return path, syntaxErr
}

// parseComparison reads a text such as >=2 or <5ms, which has the syntax of a label filter.
func parseComparison(text string) (*syntax.NumberFilter, error) {
	if q, err := syntax.ParseLog(`{a="b"} | element ` + text); err == nil && len(q.Stages) == 1 {
		if st, ok := q.Stages[0].(*syntax.LabelFilterStage); ok {
			if f, ok := st.Filter.(*syntax.NumberFilter); ok {
				return f, nil
			}
		}
	}
	return nil, errors.New("expected a comparison with a number, such as [?@>=2]")
}

// newJSONLists compiles a parser of which some expressions have [*]. The other expressions run behind these.
func newJSONLists(st *syntax.JSONParser, h parserHints) (stage, error) {
	var paths []listPath
	others := &syntax.JSONParser{}
	for _, e := range st.Extractions {
		if !MakesList(e) {
			others.Extractions = append(others.Extractions, e)
			continue
		}
		path, err := parseListPath(e)
		if err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	rest, err := newJSONExpressions(others, h) // It also sets the error of a line that is not JSON.
	if rest == nil {
		return nil, err
	}
	h.try = nil
	return func(s *Stream) boundStage {
		lists, rest := make([]boundList, len(paths)), rest(s)
		for i := range lists {
			l := &lists[i]
			l.extractor, l.listPath = extractor{s: s, hints: &h}, &paths[i]
			s.pin(l.label + extractedSuffix)
			l.slot, l.labelKey = s.pin(l.label), l.key(l.label)
		}
		return func(line []byte) ([]byte, bool) {
			for i := range lists {
				lists[i].process(line)
			}
			return rest(line)
		}
	}, nil
}

// boundList fills a list label.
type boundList struct {
	extractor
	*listPath
	labelKey key
	slot     *slot
	elements []string
}

func (l *boundList) process(line []byte) {
	if sl, _ := l.target(&l.labelKey); sl != nil && !l.s.has(sl) {
		l.elements = l.elements[:0]
		if isObject(line) {
			l.collect(line[jsonscan.Blanks(line, 0):], l.name, 0)
		}
		if len(l.elements) > 0 {
			l.fill(sl, nil, l.s.listText(l.elements))
			sl.list = list{seq: l.s.seq, text: sl.val, elements: l.elements}
		}
	}
	l.fillMissing(&l.labelKey, l.slot)
}

// collect adds the elements within a value. name is the part of their name that the keys within the value must give.
func (l *boundList) collect(value []byte, name string, depth int) {
	switch {
	case len(value) == 0 || depth > maxListDepth || !l.s.cpu.Work(len(value)):
	case value[0] == '[':
		jsonscan.Each(value, func(_, element []byte) bool {
			l.collect(element, name, depth+1)
			return true
		})
	case name == "":
		if jsonProblem(value) == "" {
			l.add(l.s.jsonText(value))
		}
	case value[0] == '{':
		jsonscan.Each(value, func(key, member []byte) bool {
			rest, ok := strings.CutPrefix(name, Sanitize(text(key), depth == 0))
			if ok && rest == "" {
				l.collect(member, "", depth+1)
			} else if ok && len(rest) > 1 && rest[0] == '_' {
				l.collect(member, rest[1:], depth+1)
			}
			return true
		})
	}
}

func (l *boundList) add(element string) {
	fails := func(f *syntax.NumberFilter) bool { return !satisfies(f, element) }
	if element != "" && !slices.ContainsFunc(l.comparisons, fails) {
		l.elements = append(l.elements, element)
	}
}

// satisfies reports whether an element is a number that the filter keeps.
func satisfies(f *syntax.NumberFilter, element string) bool {
	v, err := conversions[f.Conversion](element)
	return err == nil && compare(f, v)
}

// listText returns the value of a list label. It shares memory with the arena.
func (s *lineState) listText(elements []string) string {
	start, before := len(s.arena), byte('[')
	for _, element := range elements {
		s.arena, before = jsonscan.AppendString(append(s.arena, before), element), ','
	}
	s.arena = append(s.arena, ']')
	return text(s.arena[start:len(s.arena):len(s.arena)])
}

// list has the elements of a label in the line seq, as long as the label has the value text.
type list struct {
	seq      uint64
	text     string
	elements []string
}

// eachElement returns a label filter that also works on list labels. plain is the filter for other values. A negative
// filter holds for a list if it holds for all elements, and any other filter if it holds for one.
func (s *lineState) eachElement(sl *slot, negative bool, holds func(string) bool, plain func() bool) func() bool {
	return func() bool {
		if len(sl.list.elements) == 0 || sl.list.seq != s.seq || !s.has(sl) || sl.val != sl.list.text {
			return plain()
		}
		return slices.ContainsFunc(sl.list.elements, func(e string) bool { return holds(e) != negative }) != negative
	}
}
