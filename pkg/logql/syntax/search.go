package syntax

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
)

// This file has the three additions to LogQL that searches need. Each fits the grammar of Grafana's editor, and each is
// an error in Loki and in releases up to 0.5.0, so that these cannot return fewer lines in silence:
//
//	{service_name=~".+|"}                   all streams; it matches the empty string
//	| __search__=~"? status:5xx timeout"    a search; no regular expression begins with a question mark
//	| label_format a=`{{field "b"}}`        a value as a search reads it; templates have no such function
//
// After other stages, "+ status:5xx" and {{field "b" .}} take a label that a stage has set, and else the stored entry.
// Releases up to 0.12.0 refuse both.

const (
	searchLabel = "__search__"
	searchMark  = "?"
	labelsMark  = "+"
	anyOrNone   = ".+|"
)

// AllStreams returns the matcher that selects every stream.
func AllStreams() *labels.Matcher {
	return labels.MustNewMatcher(labels.MatchRegexp, searchexpr.ServiceName, anyOrNone)
}

// IsAllStreams reports whether a matcher is that of AllStreams.
func IsAllStreams(m *labels.Matcher) bool {
	return m.Type == labels.MatchRegexp && m.Value == anyOrNone && m.Name == searchexpr.ServiceName
}

// Search keeps the entries that match a search. It reads the line, and the labels and metadata as they are stored.
type Search struct {
	*searchexpr.Search
	// Strict makes a term neither true nor false for a duration that is only inferred. It is for rules that destroy
	// the entries that match, and has no syntax.
	Strict bool
	// InRule makes a term neither true nor false if a label or metadata hides a field that gives another answer. An
	// entry that stays undecided matches, unless Strict is set. It is for ingest rules, and has no syntax.
	InRule bool
	// Labels lets a wrapped line's field be hidden in a rule, too. It is for rules that set a label, for which doubt
	// has a price either way: an error may expire early with a label, or without it.
	Labels bool
}

// LabelSearch is a search in which the labels that stages have set come first. Words and other names are looked up in
// the stored entry, even if a stage has replaced the line. Unlike a Search it cannot move ahead of other stages.
type LabelSearch struct {
	*searchexpr.Search
	Durations DurationLabels
	// OnlyStatement is set for a Search that cannot move, because a stage before it states the duration. It sees no
	// other label of a stage.
	OnlyStatement bool
}

// SearchIn returns the search of a Search or a LabelSearch, and nil for any other stage.
func SearchIn(stage Stage) *searchexpr.Search {
	switch stage := stage.(type) {
	case *Search:
		return stage.Search
	case *LabelSearch:
		return stage.Search
	}
	return nil
}

// Extract sets a label to the first value that a search finds under a name. If the entry has none, the label stays as
// it is.
type Extract struct {
	Label string
	Name  string
	// Request is set if the name is a part of the entry's request, and fields of that name do not count.
	Request bool
	// Convert, unless it is empty, says what the label gets in place of the value. Args are its arguments.
	Convert string
	Args    []float64
	// In, unless it is 0, is the unit to which ToNumber and ToBucket convert the duration of the entry.
	In time.Duration
	// LabelsFirst is set if the name is looked up as in a LabelSearch.
	LabelsFirst bool
	Durations   DurationLabels
}

// The conversions of an Extract, by the names of their functions.
const (
	// ToNumber gives seconds, bytes or a bare number. An argument rounds it down to so many significant digits.
	ToNumber = "number"
	// ToUnit gives the name of a searchexpr.Unit, or searchexpr.NoNumber.
	ToUnit = "unit"
	// ToBucket gives the greatest of its ascending arguments that does not exceed the number.
	ToBucket = "bucket"
	// ToValues gives all values of the name, each in quotes and after a space.
	ToValues = "values"
	// ToValue gives the first of these values as it is. Without a conversion, the name duration stands for no field of
	// another name.
	ToValue = "value"
	// ToTimeUnit is for the name duration. It gives the symbol of the unit of a bare number whose entry states no unit,
	// AnyUnit for a bare 0, "s" for any other duration, or searchexpr.NoNumber.
	ToTimeUnit = "timeunit"
)

// AnyUnit is a result of ToTimeUnit.
const AnyUnit = "any"

// SeveralValues is the result of ToUnit and ToTimeUnit for an array with several values, if they have the argument
// FindArrays. The argument is the number of values that they look at.
const (
	SeveralValues = "several"
	FindArrays    = 2
)

// FindsArrays reports whether the result may be SeveralValues.
func (s *Extract) FindsArrays() bool {
	return (s.Convert == ToUnit || s.Convert == ToTimeUnit) && slices.Equal(s.Args, []float64{FindArrays})
}

// ReadsUnit reports whether the result depends on the unit of a bare duration.
func (s *Extract) ReadsUnit() bool { return s.In != 0 || s.Convert == ToTimeUnit }

// ReadsStatement reports whether the labels duration_unit and duration_field apply. A number without a unit is compared
// with the threshold of some stored rule, so no label may change it.
func (s *Extract) ReadsStatement() bool {
	return s.ReadsUnit() || s.Convert == ToValue || s.Convert == ToValues
}

// MaxDigits is the number of significant digits that every float keeps.
const MaxDigits = 15

func (s *LabelSearch) String() string {
	if s.OnlyStatement {
		return (&Search{Search: s.Search}).String()
	}
	return "| " + searchLabel + "=~" + Readable(labelsMark+" "+s.Text)
}

func (s *Search) String() string {
	return "| " + searchLabel + "=~" + Readable(searchMark+" "+s.Text)
}

func (s *Extract) String() string {
	function := cmp.Or(s.Convert, "field")
	if s.Request {
		function = "request"
	}
	call := []string{function, strconv.Quote(s.Name)}
	if s.In != 0 {
		call = append(call, strconv.Quote(logline.SymbolOf(s.In)))
	}
	for _, arg := range s.Args {
		call = append(call, strconv.FormatFloat(arg, 'g', -1, 64))
	}
	if s.LabelsFirst {
		call = append(call, ".")
	}
	return "| label_format " + s.Label + "=" + Readable("{{"+strings.Join(call, " ")+"}}")
}

// Readable returns a string of LogQL, in backquotes if that spares escapes.
func Readable(text string) string {
	if strings.ContainsAny(text, `"\`) && strconv.CanBackquote(text) {
		return "`" + text + "`"
	}
	return strconv.Quote(text)
}

func (p *parser) misplacedSearch(at token) error {
	return p.fail(at, "invalid search: "+searchLabel+" must be a stage of its own, before any unwrap",
		`write | `+searchLabel+`=~"? user:ann -healthz", with any negation inside the quotes`)
}

func (p *parser) parseSearch() (Stage, error) {
	name := p.peek()
	value := p.peekAt(2)
	labelsFirst := strings.HasPrefix(value.text, labelsMark)
	marked := labelsFirst || strings.HasPrefix(value.text, searchMark)
	if !p.peekAt(1).is("=~") || value.kind != tokString || !marked {
		return nil, p.misplacedSearch(name)
	}
	for range 3 {
		p.take()
	}

	search, problem := searchexpr.Parse(strings.TrimSpace(value.text[1:]), 0)
	if problem != nil {
		return nil, p.fail(value, "invalid search: "+problem.Message, problem.Hint)
	}
	for _, expr := range regexpsOf(search) {
		if err := p.checkRegexp(value, expr); err != nil {
			return nil, err
		}
	}
	if labelsFirst {
		return &LabelSearch{Search: search}, nil
	}
	return &Search{Search: search}, nil
}

// regexpsOf returns the regular expressions that a search is compiled to.
func regexpsOf(search *searchexpr.Search) (out []string) {
	for n := range searchexpr.Leaves(search.Nodes...) {
		if n.IDs {
			continue
		}
		for _, word := range n.Words {
			out = append(out, word.Regexp())
		}
		if n.Term == nil || n.Term.Found {
			continue
		}
		for _, test := range n.Term.Tests {
			out = append(out, test.Pattern)
		}
	}
	return out
}

var extractTemplate = regexp.MustCompile(`^\{\{\s*(field|request|number|unit|timeunit|bucket|values?)` +
	`\s+("(?:[^"\\]|\\.)+")(?:\s+"([^"]+)")?((?:\s+[-+\d.e]+)*)\s*\}\}$`)

// asExtract returns the Extract that a label_format stands for, or else the label_format.
func (p *parser) asExtract(at token, stage *LabelFormat) (Stage, error) {
	for _, op := range stage.Ops {
		m := extractTemplate.FindStringSubmatch(op.Value)
		if m == nil {
			continue
		}

		name, err := strconv.Unquote(m[2])
		request := m[1] == "request"
		switch {
		case len(stage.Ops) > 1:
			return nil, p.fail(at, "a label_format that calls the function "+m[1]+" can set only one label",
				"use two stages")
		case err != nil:
			return nil, p.fail(at, "invalid name "+clip(m[2]), "")
		case request && logline.PartNamed(name) == logline.NoPart:
			return nil, p.fail(at, "unknown HTTP request field "+clip(m[2]),
				"expected status, method, path, route, duration, client, remote_user, user_agent, referrer or bytes")
		}

		extract := &Extract{Label: op.Name, Name: name, Request: request}
		if m[1] != "field" && !request {
			extract.Convert = m[1]
		}
		extract.In = logline.UnitOfSymbol(m[3])
		takesUnit := extract.Convert == ToNumber || extract.Convert == ToBucket
		if m[3] != "" && (extract.In == 0 || !takesUnit) {
			return nil, p.fail(at, "invalid unit "+clip(m[3])+" in "+m[1],
				"only the functions number and bucket take a unit: ns, us, ms or s")
		}
		if extract.ReadsUnit() && name != logline.Duration.String() {
			return nil, p.fail(at, "cannot find the unit of "+clip(m[2]),
				`units are only detected for the field "duration"`)
		}
		args := strings.Fields(m[4])
		if last := len(args) - 1; last >= 0 && args[last] == "." && !request {
			extract.LabelsFirst, args = true, args[:last]
		}
		if !extract.setArgs(args) {
			return nil, p.fail(at, "invalid arguments of "+m[1],
				`after the field name, the function "number" takes a precision of 1 to 15 digits, `+
					`and "bucket" takes bounds in ascending order`)
		}
		return extract, nil
	}
	return stage, nil
}

// setArgs reports whether the arguments are valid.
func (s *Extract) setArgs(texts []string) bool {
	for _, text := range texts {
		arg, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return false
		}
		s.Args = append(s.Args, arg)
	}
	switch {
	case s.Convert == ToBucket:
		return s.Args != nil && slices.IsSorted(s.Args)
	case s.Convert == ToNumber && len(texts) == 1:
		digits, _ := strconv.Atoi(texts[0])
		return digits >= 1 && digits <= MaxDigits
	}
	return s.Args == nil || s.FindsArrays()
}

// HasStage reports whether some stage of an expression, which may be nil, satisfies a condition.
func HasStage(expr Expr, is func(Stage) bool) (found bool) {
	Walk(expr, func(e Expr) {
		if q, ok := e.(*LogQuery); ok {
			found = found || slices.ContainsFunc(q.Stages, is)
		}
	})
	return found
}

// RefuseFound returns an error if an expression has the values of a subsearch. It is for queries that outlast the time
// range in which the values were found.
func RefuseFound(expr Expr) error {
	if HasStage(expr, hasFound) {
		return NewError("", 0, searchexpr.NeedsRange, "list the values instead, or remove the term")
	}
	return nil
}

func hasFound(stage Stage) bool {
	s := SearchIn(stage)
	return s != nil && s.FoundBytes > 0
}

// Selection returns the matchers of the query, and those that its searches imply.
func (q *LogQuery) Selection() []*labels.Matcher {
	matchers := slices.Clip(q.Matchers)
	for _, stage := range q.Stages {
		if s, ok := stage.(*Search); ok {
			matchers = append(matchers, s.Implied()...)
		}
	}
	return matchers
}

// SearchAddition returns the first of this file's additions to LogQL in an expression, and "" if there is none.
func SearchAddition(expr Expr) string {
	var found []string
	Walk(expr, func(e Expr) {
		q, ok := e.(*LogQuery)
		if !ok {
			return
		}
		for _, stage := range q.Stages {
			if IsAddition(stage) {
				found = append(found, stage.String())
			}
		}
		if !slices.ContainsFunc(q.Matchers, func(m *labels.Matcher) bool { return !m.Matches("") }) {
			found = append(found, "{"+AllStreams().String()+"}")
		}
	})

	if found == nil {
		return ""
	}
	return found[0]
}

// SearchedTerms returns the terms with a name in all searches among some stages.
func SearchedTerms(stages []Stage) (terms []*searchexpr.Term) {
	for _, stage := range stages {
		search := SearchIn(stage)
		if search == nil {
			continue
		}
		for n := range searchexpr.Leaves(search.Nodes...) {
			if n.Term != nil {
				terms = append(terms, n.Term)
			}
		}
	}
	return terms
}
