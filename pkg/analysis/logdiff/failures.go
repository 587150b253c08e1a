package logdiff

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline/meaning"
)

// Errors are told apart in two steps. A miner groups them, so that IDs and names make no new error. But it also groups
// "KeyError: 'zip'" with "KeyError: 'city'". So a group is split again if it has only a few wordings, and one of them
// is new and frequent. A burst of retries is not frequent (retries.go).
const (
	// maxCauses limits the templates of the errors of one service; see hasRoom.
	maxCauses = 200
	// maxWordings is the number of wordings above which errors are taken to differ in names.
	maxWordings = 8
)

// These index the parts of a failure: the exception's message or the error, the root cause, and a further error.
const (
	messagePart = iota
	rootPart
	detailPart
	failureParts
)

// failureKey identifies the error of a pattern. The zero value is no error.
type failureKey struct {
	class      string
	classField fieldKey
	templates  [failureParts]*miner.Template
	// fields have the parts. A field without a name is the line.
	fields [failureParts]fieldKey
	// varied marks the parts that may have any text. They have no template.
	varied [failureParts]bool
	// wording is set in the patterns that splitByWording and uniteVaried make.
	wording     wording
	link        string
	isException bool
}

// wording has the parts of a failure without their variables.
type wording [failureParts]string

// classMiner mines the errors of one type of exception, so that two types never share a template.
type classMiner struct {
	*miner.Miner
	class string
}

// fieldOf returns the key of a field, and reports whether a query can extract it.
func (e *entry) fieldOf(f meaning.Field) (fieldKey, bool) {
	if f.InMetadata || f.Name == "" {
		return fieldKey{name: strings.Clone(f.Name)}, true
	}
	return e.key(f.Name, e.parser), e.has(f.Name)
}

func (e *entry) excerpts() [failureParts]meaning.Excerpt {
	return [...]meaning.Excerpt{e.failure.Message, e.failure.Root, e.failure.Detail}
}

func (e *entry) wording() (w wording) {
	for i, x := range e.excerpts() {
		w[i] = meaning.WithoutVariables(x.Text)
	}
	return w
}

// failureOf mines the error of a line.
func (s *patternSet) failureOf(e *entry, create bool) failureKey {
	if _, ok := e.fieldOf(e.failure.Message.From); !ok || e.failure.Message.Text == "" {
		return failureKey{}
	}
	class := truncate.Prefix(e.failure.Class, maxText)
	m, ok := s.causes[class]
	if !ok {
		if !create || !hasRoom(len(s.causes), maxCauses, e.level) {
			return failureKey{}
		}
		m = classMiner{miner.New(s.messages.Config), strings.Clone(class)}
		s.causes[m.class] = m
	}

	key := failureKey{class: m.class, isException: e.failure.IsException}
	if field, ok := e.fieldOf(e.failure.ClassField); ok && class == e.failure.Class {
		key.classField = field
	}
	// Each type has some room of its own, so that the names in the messages of another type cannot crowd it out.
	create = create && (m.Len() < maxWordings || hasRoom(s.causeCount, maxCauses, e.level))
	s.causeCount -= m.Len()
	for i, x := range e.excerpts() {
		if field, ok := e.fieldOf(x.From); ok && x.Text != "" {
			key.templates[i], key.fields[i] = m.Add(x.Text, create).Template, field
		}
	}
	s.causeCount += m.Len()
	if key.fields[detailPart].name != "" && key.templates[detailPart] == nil {
		key = key.varying(detailPart)
	}

	switch {
	case key.templates[messagePart] == nil && key.isException:
		return key.varying(messagePart, rootPart)
	case key.templates[messagePart] == nil:
		return failureKey{}
	case key.templates[rootPart] != nil:
		key.link = e.failure.Link
	}
	return key
}

func (k *failureKey) hasFailure() bool {
	return k.templates[messagePart] != nil || k.varied[messagePart]
}

// noteFailure records how a line of the pattern words its error.
func (p *pattern) noteFailure(e *entry, index int32) {
	if !p.hasFailure() {
		return
	}
	for i, x := range e.excerpts() {
		p.fits[i] |= x.Fit
	}
	if isWrong(p.level) && len(p.wordings) <= maxWordings {
		p.addWording(e.wording(), index)
	}
}

func (p *pattern) addWording(w wording, lines ...int32) {
	i := slices.IndexFunc(p.wordings, func(o *pattern) bool { return o.wording == w })
	if i < 0 {
		i = len(p.wordings)
		p.wordings = append(p.wordings, &pattern{})
		for part, text := range w {
			p.wordings[i].wording[part] = strings.Clone(text)
		}
	}
	p.wordings[i].lines = append(p.wordings[i].lines, lines...)
}

// splitByWording returns a pattern for each wording of a known error if one of them is new and frequent, or else the
// pattern itself.
func (t *table) splitByWording(p *pattern) []*pattern {
	if len(p.wordings) < 2 || len(p.wordings) > maxWordings {
		return []*pattern{p}
	}
	var variants []variant
	for _, w := range p.wordings {
		variants = append(variants, variantOf(w.lines, w.wording[:]...))
	}
	// The miner has found that the wordings differ only in values.
	retried := t.retries(variants, differInNames)
	hasNew, known, singles := false, 0, 0
	for i, w := range p.wordings {
		slices.Sort(w.lines)
		if t.tally(w.lines).other > 0 {
			known++
			singles += rank(len(w.lines) == 1)
		} else if len(w.lines) >= minLines && !retried[i] {
			hasNew = true
		}
	}
	// Where several wordings occur only once, they have names, and a new one is to be expected.
	if !hasNew || known == 0 || singles > 1 {
		for i, w := range p.wordings {
			if retried[i] {
				p.noteRetried(w.wording, w.lines)
			}
		}
		return []*pattern{p}
	}

	for _, w := range p.wordings {
		own := w.wording
		w.patternKey, w.fits, w.common = p.patternKey, p.fits, true
		w.wording = own
		for _, q := range p.quantities {
			part := *q
			part.samples = slices.DeleteFunc(slices.Clone(q.samples), func(s sample) bool {
				_, found := slices.BinarySearch(w.lines, s.line)
				return !found
			})
			w.quantities = append(w.quantities, &part)
		}
	}
	return p.wordings
}

// text returns a part of the failure as people read it, or "".
func (k *failureKey) text(part int) string {
	if part == messagePart && k.varied[part] {
		return cmp.Or(k.wording[part], k.anyMessage())
	}
	if k.templates[part] == nil {
		return ""
	}
	return cmp.Or(k.wording[part], k.templates[part].Message())
}

// describe returns the parts of the failure as name=value.
func (k *failureKey) describe() (out []string) {
	message := k.text(messagePart)
	if k.classField.name != "" && meaning.Typed(k.class, message) != message {
		out = append(out, k.classField.name+"="+k.class)
	}
	out = append(out, cmp.Or(k.fields[messagePart].name, "exception")+"="+message)
	if root := k.text(rootPart); root != "" {
		out = append(out, "cause="+root)
	}
	if detail := k.text(detailPart); detail != "" {
		out = append(out, k.fields[detailPart].name+"="+detail)
	}
	return out
}

// title words a pattern as the title of one of its lines.
func (p *pattern) title() string {
	title, failure := meaning.Title{Message: p.message.Message()}, p.text(messagePart)
	switch {
	case !p.isException:
		title.Error = failure
	case strings.Contains(failure, p.class):
		title.Exception = failure
	default:
		title.Exception = meaning.Typed(p.class, failure)
	}
	if root := p.text(rootPart); root != "" {
		title.Root = p.link + " " + root
	}
	if detail := p.text(detailPart); detail != "" {
		title.Error = strings.TrimPrefix(title.Error+": "+detail, ": ")
	}
	return title.String()
}

// withFailure appends the stages that select the error of a pattern to a query.
func (p *pattern) withFailure(query string) string {
	var extracted []string
	filter := func(f fieldKey, op, value string) {
		if stage := f.extraction(); !slices.Contains(extracted, stage) {
			query, extracted = withStage(query, stage), append(extracted, stage)
		}
		query += fmt.Sprintf(" | %s%s%q", f.name, op, value)
	}
	if p.classField.name != "" {
		filter(p.classField, "=", p.class)
	}
	for i, template := range p.templates {
		var text string
		switch {
		case template != nil:
			text = cmp.Or(p.wording[i], template.String())
		case i == messagePart:
			text = p.anyMessage()
		default:
			continue
		}
		inField := p.fields[i].name != ""
		expr := p.fits[i].Expression(text, inField)
		if inField {
			filter(p.fields[i], "=~", expr)
		} else {
			query += " |~ " + strconv.Quote(expr)
		}
	}
	return query
}

// eventMessage is the message of entries without a body.
type eventMessage struct {
	// name is empty for an error that is no named event.
	name     string
	template *miner.Template
}

// eventOf returns the event of an entry without a body, or nil. Names of events have no variables, and are not mined.
func (s *patternSet) eventOf(e *entry, create bool) *eventMessage {
	name := e.meaning.Event()
	saysNothing := strings.TrimSpace(name) == "" && e.failure.Message.Text == ""
	if saysNothing || len(name) > maxText {
		return nil
	}
	if s.events[name] == nil && create && hasRoom(len(s.events), maxPatterns, e.level) {
		name = strings.Clone(name)
		text := cmp.Or(strings.TrimSpace(name), "exception")
		s.events[name] = &eventMessage{name, miner.New(s.messages.Config).Add(text, true).Template}
	}
	return s.events[name]
}

// stages returns the stages that select the entries of the event.
func (v *eventMessage) stages() string {
	return fmt.Sprintf(" | %s=%q %s", meaning.EventName, v.name, meaning.WithoutBody)
}
