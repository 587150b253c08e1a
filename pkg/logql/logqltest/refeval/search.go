package refeval

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/searchexpr"
)

// This file evaluates searches as docs/search.md describes them, for the tests that Random.Search draws: words, values,
// wildcards, comparisons and the usual levels. It takes the fields, the request and the level of a line from package
// logline, which has tests of its own.

func (l *Line) matchesAll(nodes []*searchexpr.Node) bool {
	return !slices.ContainsFunc(nodes, func(n *searchexpr.Node) bool { return !l.matches(n) })
}

func (l *Line) matches(n *searchexpr.Node) bool {
	switch {
	case n.Words != nil:
		return slices.ContainsFunc(n.Words, func(w searchexpr.Word) bool { return l.hasWord(w, n) }) != n.Not
	case n.Term != nil:
		return l.hasTerm(n.Term) != n.Not
	case n.Or:
		return slices.ContainsFunc(n.Children, l.matches) != n.Not
	}
	return l.matchesAll(n.Children) != n.Not
}

// hasWord looks at the line, at the line without its escapes, and at the values of attributes.
func (l *Line) hasWord(word searchexpr.Word, n *searchexpr.Node) bool {
	texts := []string{l.Text, string(logline.AppendDecoded(nil, []byte(l.Text)))}
	for _, pair := range l.entry.Metadata {
		isOutput := slices.Contains([]string{"stream", "log_iostream", "log.iostream"}, pair.Name) &&
			slices.Contains([]string{"stdout", "stderr"}, pair.Value)
		if skipindex.IsAttribute(pair.Name) && !isOutput && pair.Name != "syslog_facility" {
			texts = append(texts, pair.Value)
		}
	}
	if n.Addresses {
		return slices.ContainsFunc(texts, func(text string) bool { return hasWholeAddress(text, word[0]) })
	}
	expr, isID := "(?i)"+word.Regexp(), n.IDs
	if isID {
		expr = word.Regexp() + `([^[:alnum:]]|$)`
	}
	if isID && expr[0] >= '0' && expr[0] <= '9' {
		expr = `(^|\D)` + expr
	}
	return slices.ContainsFunc(texts, regexp.MustCompile(expr).MatchString)
}

// found is a value that an entry has under a name.
type found struct {
	text string
	// object is set for a JSON object, and inText for a value in a line of plain text or in a wrapped line.
	object bool
	inText bool
	// wraps is set for a wrapper's message if the wrapped line has a value of the same name.
	wraps bool
	// isPlain is set for a value in the line that is in no array.
	isPlain bool
}

func (l *Line) hasTerm(t *searchexpr.Term) bool {
	if t.IsDuration() {
		return l.hasDuration(t)
	}
	values := l.valuesOf(&t.Name)
	switch t.Kind {
	case searchexpr.StreamLabel:
		values = nonEmpty(l.entry.Stream.Get(t.Label))
	case searchexpr.Service:
		values = append(values, nonEmpty(searchexpr.ServiceOf(l.entry.Stream))...)
	case searchexpr.Level:
		// The level of a line of text or of a wrapped line is known without its fields.
		values = append(slices.DeleteFunc(values, func(v found) bool { return v.inText }), l.levels()...)
	case searchexpr.Severity:
		if len(values) == 0 {
			values = l.levels()
		}
	}
	return slices.ContainsFunc(values, func(v found) bool {
		return slices.ContainsFunc(t.Tests, func(test searchexpr.Test) bool { return passes(t, &test, v) })
	})
}

func nonEmpty(text string) []found {
	if text == "" {
		return nil
	}
	return []found{{text: text}}
}

// valuesOf returns the values in the first place that has a name: the stream, the metadata, the line, the request.
func (l *Line) valuesOf(name *searchexpr.Name) (values []found) {
	if label := l.entry.Stream.Get(name.Label); label != "" {
		return nonEmpty(label)
	}
	stored := l.metadata(name.Label)
	if stored == "" && name.IsHiddenIn(l.entry.Stream) {
		stored = l.metadata(name.Key)
	}
	if stored != "" {
		return append(nonEmpty(stored), inArray(name.Key, stored, name.Key)...)
	}
	for _, pair := range l.entry.Metadata {
		if pair.Name != name.Key {
			values = append(values, inArray(pair.Name, pair.Value, name.Key)...)
		}
	}
	if values != nil {
		return values
	}

	if logline.PartNamed(name.Key) == logline.NoPart {
		return l.valuesInLayers(name)
	}
	inText := logline.FormatOf([]byte(l.Text)) == logline.Text
	new(logline.Reader).Lookup([]byte(l.Text), name.Key, func(f *logline.Field) bool {
		request, _ := l.requestInMetadata(logline.Duration).Request()
		stated := map[string]bool{"duration": request.HasDuration, "route": l.metadata("http_route") != ""}
		if !f.Inferred || !stated[name.Key] {
			values = append(values, found{text: string(f.Value), object: f.Object, inText: inText, isPlain: !f.InArray})
		}
		return true
	})
	if len(values) == 0 {
		return nonEmpty(string(l.requestInMetadata(logline.PartNamed(name.Key)).AppendValue(nil)))
	}
	return values
}

// inArray returns the values that a line would have under a key if an array in metadata were its field.
func inArray(name, array, key string) (values []found) {
	if !strings.HasPrefix(array, "[") || !json.Valid([]byte(array)) {
		return nil
	}
	new(logline.Reader).Values(fmt.Appendf(nil, "{%q:%s}", name, array), key, func(f *logline.Field) bool {
		values = append(values, found{text: string(f.Value), object: f.Object})
		return true
	})
	return values
}

func (l *Line) metadata(name string) string {
	for _, pair := range l.entry.Metadata {
		if pair.Name == name {
			return pair.Value
		}
	}
	return ""
}

func (l *Line) requestInMetadata(part logline.Part) *logline.RequestFields {
	fields := &logline.RequestFields{Last: part, Pathless: true}
	for _, pair := range l.entry.Metadata {
		fields.Add([]byte(pair.Name), []byte(pair.Value))
	}
	return fields
}

// levels returns the level of the entry. A response of 5xx is an error besides, and its level is never unknown. So
// is a line that is an error by itself, if its stream has the journal's default priority.
func (l *Line) levels() []found {
	d, e := logline.DefaultDetector, l.entry
	level := cmp.Or(e.Stream.Get(logline.DetectedLevel), l.metadata(logline.DetectedLevel),
		d.OfStream(e.Stream), d.OfMetadata(e.Metadata), d.OfLine([]byte(l.Text)).String())
	level = logline.ReadStoredLevel([]byte(level)).Of([]byte(l.Text)).String()

	inLine, _ := new(logline.Reader).Request([]byte(l.Text), logline.Status)
	inMetadata, _ := l.requestInMetadata(logline.Status).Request()
	failed := cmp.Or(inLine.Status, inMetadata.Status)/100 == 5
	isOfJournal := e.Stream.Has("unit") && logline.IsDefaultPriority(e.Stream.Get("level"))
	failed = failed || isOfJournal && d.OfLine([]byte(l.Text)).IsError()
	switch {
	case !failed || logline.LevelOfName([]byte(level)).IsError():
		return nonEmpty(level)
	case level == "unknown":
		return nonEmpty("error")
	}
	return []found{{text: level}, {text: "error"}}
}

func passes(t *searchexpr.Term, test *searchexpr.Test, v found) bool {
	aboutLevel := t.Kind == searchexpr.Level || t.Kind == searchexpr.Severity
	switch {
	case test.Any:
		return true
	case v.object:
		return v.text == test.Text
	case test.Pattern != "":
		return regexp.MustCompile("^(?s:" + test.Pattern + ")$").MatchString(v.text)
	case test.ComparesLevels():
		return !slices.ContainsFunc(test.Bounds, func(b searchexpr.Bound) bool { return !isWithin(v.text, b) })
	case test.Bounds != nil:
		quantity, ok := searchexpr.ParseQuantity(v.text)
		violated := func(b searchexpr.Bound) bool { return !b.Holds(quantity, t.Scale()) }
		return ok && !slices.ContainsFunc(test.Bounds, violated)
	case test.Number != nil:
		number, ok := searchexpr.ParseDecimal(strings.TrimSpace(v.text))
		return ok && number == *test.Number
	case aboutLevel && logline.LevelOfName([]byte(test.Text)) != logline.NoLevel:
		return logline.LevelOfName([]byte(v.text)).Class() == logline.LevelOfName([]byte(test.Text)).Class()
	}
	return v.text == test.Text
}

// isWithin compares a level with one of the usual levels.
func isWithin(name string, bound searchexpr.Bound) bool {
	order := []string{"trace", "debug", "info", "warn", "error", "critical"}
	have := slices.Index(order, logline.LevelOfName([]byte(name)).Class().String())
	want := slices.Index(order, bound.Level.Class().String())
	holds := map[string]bool{"<": have < want, "<=": have <= want, ">=": have >= want, ">": have > want}
	return have >= 0 && holds[bound.Op]
}
