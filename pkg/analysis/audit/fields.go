package audit

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file has the part of an audit that asks whether the stages of a rule get the fields that they need.

const errorLabel = "__error__"

// need is a field without which no line passes a stage.
type need struct {
	name string
	// isSearched is set for a term of a search, which needs no parser.
	isSearched bool
	// isNumber is set if the value must be a number, after a conversion of LogQL.
	isNumber    bool
	conversion  string
	isUnwrapped bool
}

// isAnyNumber returns a filter that drops the lines without a label, and leaves an error if its value is no number.
func isAnyNumber(name, conversion string) syntax.Stage {
	zero := syntax.NumberFilter{Name: name, Op: syntax.CompareEqual, Text: "0"}
	switch {
	case conversion == "bytes":
		zero.Conversion, zero.Text = conversion, "0B"
	case conversion != "":
		zero.Conversion, zero.Text = "duration", "0s"
	}
	other := zero
	other.Op = syntax.CompareNotEqual
	return &syntax.LabelFilterStage{Filter: &syntax.OrFilter{Left: &zero, Right: &other}}
}

// having returns the query for those of some lines that meet a need.
func (a *auditor) having(lines *syntax.LogQuery, n need) *syntax.LogQuery {
	if n.isSearched {
		return a.where(lines, searchexpr.Phrase(n.name)+":*")
	}
	lines = syntax.WithStages(lines, syntax.LabelIs(labels.MatchNotEqual, n.name, ""))
	if !n.isNumber {
		return lines
	}
	isValid := syntax.LabelIs(labels.MatchEqual, errorLabel, "")
	return syntax.WithStages(engine.DropErrors(lines), isAnyNumber(n.name, n.conversion), isValid)
}

// either combines the needs of two alternatives. Of each list in the result, a line must meet one need.
func either(left, right [][]need) [][]need {
	if left == nil || right == nil {
		return nil
	}
	return [][]need{append(left[0], right[0]...)}
}

func needsOfFilter(filter syntax.LabelFilter) [][]need {
	switch f := filter.(type) {
	case *syntax.StringFilter:
		if !f.Matcher.Matches("") && !strings.HasPrefix(f.Matcher.Name, "__error") {
			return [][]need{{{name: f.Matcher.Name}}}
		}
	case *syntax.NumberFilter:
		return [][]need{{{name: f.Name, isNumber: true, conversion: f.Conversion}}}
	case *syntax.IPFilter:
		return [][]need{{{name: f.Name}}}
	case *syntax.AndFilter:
		return append(needsOfFilter(f.Left), needsOfFilter(f.Right)...)
	case *syntax.OrFilter:
		return either(needsOfFilter(f.Left), needsOfFilter(f.Right))
	}
	return nil
}

func needsOfNode(n *searchexpr.Node) (needs [][]need) {
	if n.Not {
		return nil
	}
	if n.Term.IsField() {
		isNumber := slices.ContainsFunc(n.Term.Tests, func(t searchexpr.Test) bool { return len(t.Bounds) > 0 })
		return [][]need{{{name: n.Term.Typed, isSearched: true, isNumber: isNumber}}}
	}
	for i, child := range n.Children {
		if n.Or && i > 0 {
			needs = either(needs, needsOfNode(child))
		} else {
			needs = append(needs, needsOfNode(child)...)
		}
	}
	return needs
}

// onlyLabel matches a template that copies one label.
var onlyLabel = regexp.MustCompile(`^\s*\{\{-?\s*\.(\w+)\s*-?\}\}\s*$`)

// checkNeeds warns of the first stage that lacks a field. The stages after it would only repeat that.
func (a *auditor) checkNeeds(query *syntax.LogQuery, unwrap *syntax.Unwrap) {
	for i, stage := range query.Stages {
		before := syntax.QueryOf(query.Matchers, query.Stages[:i]...)
		var needs [][]need
		switch stage := stage.(type) {
		case *syntax.LabelFilterStage:
			needs = needsOfFilter(stage.Filter)
		case *syntax.LineFormat:
			if m := onlyLabel.FindStringSubmatch(stage.Template); m != nil && i+1 < len(query.Stages) {
				needs = [][]need{{{name: m[1]}}}
			}
		}
		if s := syntax.SearchIn(stage); s != nil {
			for k, n := range s.Nodes {
				if a.lacksAny(a.where(before, s.Texts(s.Nodes[:k])...), needsOfNode(n)) {
					return
				}
			}
		}
		if a.lacksAny(before, needs) {
			return
		}
	}
	if unwrap != nil && !unwrap.IsTimestamp() {
		n := need{name: unwrap.Label, conversion: unwrap.Conversion, isUnwrapped: true}
		n.isNumber = n.conversion != syntax.ConversionHash
		a.lacksAny(query, [][]need{{n}})
	}
}

// lacksAny warns of the first list of needs of which none is met, and for which there is evidence of a mistake.
func (a *auditor) lacksAny(reaching *syntax.LogQuery, needs [][]need) bool {
	for _, alternatives := range needs {
		var warning string
		isMet := slices.ContainsFunc(alternatives, func(n need) bool {
			isMet, evidence := a.checkNeed(reaching, n)
			warning = cmp.Or(warning, evidence)
			return isMet
		})
		if !isMet && warning != "" {
			a.warn("%s", warning)
			return true
		}
	}
	return false
}

// checkNeed looks for a field in the lines that reach a stage. Since these may be rare, it also looks at what the
// earlier stages would make of all lines of the streams.
func (a *auditor) checkNeed(reaching *syntax.LogQuery, n need) (isMet bool, warning string) {
	withoutFilters := slices.DeleteFunc(slices.Clone(reaching.Stages), syntax.IsFilter)
	unfiltered := syntax.QueryOf(reaching.Matchers, withoutFilters...)
	lastOfAll := a.lastLine(a.having(unfiltered, n))
	if warning := a.checkStopped(unfiltered, n, lastOfAll); warning != "" {
		return false, warning
	}
	last := lastOfAll
	if lastOfAll != 0 && len(unfiltered.Stages) < len(reaching.Stages) {
		last = a.lastLine(a.having(reaching, n))
		warning = a.checkStopped(reaching, n, last)
	}
	if last != 0 {
		return warning == "", warning
	}

	week := a.period()
	sample := a.newest(reaching, sampleLines)
	if cure := a.noNumber(reaching, n); cure != "" {
		return false, fmt.Sprintf("In %s, %s never has a number that the rule can read. %s", week, n.name, cure)
	}
	var cure string
	// If the stages produce the field with other values, its numbers may be in lines that are yet to come.
	if lastOfAll == 0 && a.noNumber(unfiltered, n) == "" {
		cure = a.explainMissing(reaching, n, sample)
	}
	field, _ := reaching.FieldOf(n.name)
	switch {
	case n.isUnwrapped && len(sample) > 0:
		return false, fmt.Sprintf("In %s, no line that reaches unwrap has a number in %s. %s",
			week, field, cmp.Or(cure, "Check the name, and the stages that should produce it."))
	case cure != "":
		return false, fmt.Sprintf("The rule's stages have not produced %s in %s. %s", field, week, cure)
	}
	return false, ""
}

// noNumber is for lines that lack a needed number. It returns the cure if they have the field with another value.
func (a *auditor) noNumber(lines *syntax.LogQuery, n need) string {
	if !n.isNumber || n.isSearched {
		return ""
	}
	newest := a.newest(a.having(lines, need{name: n.name}), 1)
	if len(newest) == 0 {
		return ""
	}
	value := newest[0].Labels.Get(n.name)
	cure := "Extract only the number, or choose another field."
	if _, err := syntax.ParseSeconds(value); err == nil && n.conversion == "" {
		cure = fmt.Sprintf("It is a duration: use unwrap duration(%s), or compare it with a duration.", n.name)
	} else if _, err := strconv.ParseFloat(value, 64); err == nil {
		cure = "It has no unit: use it as a plain number."
	}
	return fmt.Sprintf("It has values such as %q. %s", truncate.Prefix(value, 40), cure)
}

// checkStopped returns a warning if some lines had a field from their start until the time last, and have gone on
// without it.
func (a *auditor) checkStopped(lines *syntax.LogQuery, n need, last int64) string {
	if last == 0 || a.interval.End-last < leastSilence {
		return ""
	}
	silence := a.lastLine(lines) - last
	if silence < leastSilence {
		return ""
	}
	all := a.counts(lines, last-habitTime, a.interval.End)
	with := a.counts(a.having(lines, n), last-habitTime, last)
	habit := habitOf(with)
	if habitOf(all).days > 0 { // Lines that pause each night have gone on, so it is no day off.
		habit.days = 0
	}
	if !habit.isBrokenBy(silence) && !wasInEveryLine(all, with) {
		return ""
	}
	// The field of an incident comes later than the other lines of its service.
	usual := syntax.QueryOf(slices.DeleteFunc(slices.Clone(lines.Matchers), awaitsTrouble))
	if habit.first-habitOf(a.counts(usual, last-habitTime, last)).first > max(leastSilence, silenceFactor*habit.pause) {
		return ""
	}

	since := *a // The warning is right without this hint.
	since.interval.Start = last + 1
	cure := since.noNumber(lines, n)
	if cure == "" {
		cure = since.explainMissing(lines, n, since.newest(lines, sampleLines))
	}
	field, _ := lines.FieldOf(n.name)
	return fmt.Sprintf("The lines go on, but the rule has not found %s in them since %s. %s", field, a.when(last),
		cmp.Or(cure, "Check whether a release has renamed the field or changed the format."))
}

// wasInEveryLine reports whether many lines all had a field, and many later lines lack it. This needs no long history,
// so it serves jobs that seldom run.
func wasInEveryLine(all, with []engine.Point) bool {
	const many = 20
	before, after := 0.0, 0.0
	for i, p := range all {
		switch {
		case i >= len(with):
			after += p.V
		case p == with[i]:
			before += p.V
		case i < len(with)-1 || p.T != with[i].T: // The field may have ended within its last step.
			return false
		}
	}
	return before >= many && after >= many && habitOf(with).length >= 3*leastSilence
}

var (
	notLiteral = regexp.MustCompile(`^\| \w+|<\w+>|\\+\w|\[[^]]*]`)
	longWord   = regexp.MustCompile(`[A-Za-z]{4,}`)
)

// explainMissing returns the likely cure for a field that the stages do not produce, or "" if nothing shows that the
// lines were meant to have the field. sample has the newest lines of the query.
func (a *auditor) explainMissing(lines *syntax.LogQuery, n need, sample engine.Streams) string {
	field, by := lines.FieldOf(n.name)
	name := searchexpr.NameOf(field)
	if _, ok := by.(*syntax.LabelFormat); ok {
		return ""
	}
	var text strings.Builder
	mayBeJSON := len(sample) == 0
	for _, stream := range sample {
		mayBeJSON = mayBeJSON || stream.Labels.Get(errorLabel) != "JSONParserErr"
		text.WriteString(stream.Entries[0].Line)
	}
	example := ""
	if len(sample) > 0 {
		example = fmt.Sprintf(" A line reads %q.", truncate.Prefix(sample[0].Entries[0].Line, 80))
	}

	if by != nil {
		// An expression with words that the lines lack is a filter, too, and may only wait for its line.
		words := longWord.FindAllString(notLiteral.ReplaceAllString(by.String(), " "), -1)
		if slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(text.String(), word) }) {
			return ""
		}
	} else if cure := a.findField(lines, &name, n); cure != "" {
		return cure
	}
	switch {
	case !mayBeJSON:
		return "The lines are not JSON: change the parser." + example
	case !n.isSearched && name.Kind == searchexpr.Field && a.finds(lines, searchexpr.Phrase(field)+":*"):
		return "A search finds that field in the lines: correct the parser, or add one." + example
	}
	return ""
}

// findField looks for a name, or a similar one, among the fields of all lines of some streams.
func (a *auditor) findField(lines *syntax.LogQuery, name *searchexpr.Name, n need) (cure string) {
	catalogue, _ := a.lookUp(syntax.QueryOf(lines.Matchers), engine.CatalogueRequest{}).(engine.Catalogue)
	for _, f := range catalogue.Fields {
		switch {
		case f.Name == name.Label && f.Source != "" && !n.isSearched:
			return fmt.Sprintf("The lines have that field, and | %s extracts it.", f.Source)
		case f.Name == name.Label:
		case isSimilar(name.Label, f.Name, n.isNumber), len(f.Path) > 1 && f.Path[len(f.Path)-1] == name.Label:
			cure = cmp.Or(cure, "Did you mean "+f.Name+"?")
		}
	}
	return cure
}

var (
	nameWord = regexp.MustCompile(`[A-Z]?[a-z\d]+|[A-Z\d]+`)
	// fillers are the words that two names of one field often differ in.
	fillers = []string{"http", "log", "code", "name", "text", "request", "req", "response", "res", "resp"}
	// unitWords are fillers in the names of numbers only: timeout="true" does not mean timeout_ms.
	unitWords = []string{"s", "sec", "secs", "seconds", "ms", "millis", "us", "ns"}
	synonyms  = strings.NewReplacer("severity", "level", "lvl", "level", "message", "msg")
	// errorField matches the names of fields that only errors have. A similar name, such as errors, is another field.
	errorField = regexp.MustCompile(`(?i)^(err|exception|panic|fail|stack)`)
)

// isSimilar reports whether a name is likely meant as another one: they differ only in case, in fillers, or by typos.
func isSimilar(name, other string, isNumber bool) bool {
	split := func(name string) []string {
		words := nameWord.FindAllString(name, -1)
		for i := range words {
			words[i] = synonyms.Replace(strings.ToLower(words[i]))
		}
		return words
	}
	ours, theirs := split(name), split(other)
	if strings.Join(ours, "") == strings.Join(theirs, "") {
		return true
	}
	isFiller := func(word string) bool {
		return slices.Contains(fillers, word) || isNumber && slices.Contains(unitWords, word)
	}
	if errorField.MatchString(name) {
		return len(ours) > 1 && slices.EqualFunc(ours, theirs, isTypo)
	}
	if slices.EqualFunc(ours, theirs, isTypo) {
		return true
	}
	ours, theirs = slices.DeleteFunc(ours, isFiller), slices.DeleteFunc(theirs, isFiller)
	return len(ours) > 0 && slices.Equal(ours, theirs)
}

// isTypo reports whether two words differ at most in case and in one letter, or one swap, after the first letter. Two
// edits already make another word, such as region of reason, and so does another digit.
func isTypo(word, other string) bool {
	x, y := strings.ToLower(word), strings.ToLower(other)
	if len(x) < 3 || !strings.HasPrefix(y, x[:1]) || strings.ContainsAny(x, "0123456789") {
		return x == y
	}
	for x != "" && y != "" && x[0] == y[0] {
		x, y = x[1:], y[1:]
	}
	for x != "" && y != "" && x[len(x)-1] == y[len(y)-1] {
		x, y = x[:len(x)-1], y[:len(y)-1]
	}
	return len(x) <= 1 && len(y) <= 1 || len(x) == 2 && y == x[1:]+x[:1]
}
