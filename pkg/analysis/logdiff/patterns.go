package logdiff

import (
	"cmp"
	"slices"
	"strings"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
)

const (
	// maxPatterns limits the templates of one service. Warnings and errors may exceed it; see hasRoom.
	maxPatterns = 2000
	// maxAllPatterns limits the patterns of all services in the same way. It bounds the memory.
	maxAllPatterns = 15_000
	// maxLevels limits the levels of one service. Further ones count as no level.
	maxLevels = 32
	// wrongLevels are the levels of warnings and errors.
	wrongLevels = "warn|warning|[456]0|[WEFwef]|" + logline.ErrorLevels
)

func isWrong(level string) bool {
	return isWarning(level) || logline.ReadStoredLevel([]byte(level)).Named.IsError()
}

func isWarning(level string) bool {
	return logline.ReadStoredLevel([]byte(level)).Named == logline.Warn
}

func isError(level string) bool { return isWrong(level) && !isWarning(level) }

// patternKey identifies a kind of line: a message at a level, and the error that the line names.
type patternKey struct {
	message *miner.Template
	level   string
	// event is set if the lines have no body. message is its template then.
	event *eventMessage
	failureKey
}

// current returns the key with the templates that the miners have merged its templates into.
func (k patternKey) current() patternKey {
	k.message = k.message.Current()
	for i, t := range k.templates {
		if t != nil {
			k.templates[i] = t.Current()
		}
	}
	return k
}

// pattern has the lines of one kind.
type pattern struct {
	patternKey
	// lines are indexes in table.lines, in ascending order.
	lines      []int32
	quantities []*quantity
	// examples are some of its lines. common is set if they do not stand for all lines.
	examples []example
	common   bool
	// recurring is set if lines of this kind were found outside the lines that are compared.
	recurring bool
	// fits say how the parts of its error stand in their fields. wordings have its lines by the wording of the error,
	// unless there are more than maxWordings.
	fits     [failureParts]meaning.Fit
	wordings []*pattern
	// retried are the parts of the pattern that are bursts of retries, each with one name.
	retried []*pattern
}

// patternSet has the patterns of a service.
type patternSet struct {
	messages *miner.Miner
	events   map[string]*eventMessage
	// causes has a miner for each type of exception, and causeCount counts their templates.
	causes     map[string]classMiner
	causeCount int
	byKey      map[patternKey]*pattern
	patterns   []*pattern
	// byMessage has the patterns of each message. resolve fills it.
	byMessage map[*miner.Template][]*pattern
	levels    map[string]string
}

func newPatternSet() patternSet {
	cfg := miner.DefaultConfig()
	cfg.MaxAliases = maxLines // Equal lines in both time ranges must get the same template.
	return patternSet{
		messages: miner.New(cfg),
		events:   map[string]*eventMessage{},
		causes:   map[string]classMiner{},
		byKey:    map[patternKey]*pattern{},
		levels:   map[string]string{},
	}
}

// intern returns a copy of a level that does not keep the memory of a line alive.
func (s *patternSet) intern(level string) string {
	known, ok := s.levels[level]
	if !ok && len(s.levels) < maxLevels {
		known = strings.Clone(level)
		s.levels[known] = known
	}
	return known
}

// hasRoom reports whether a line may add to n patterns. Warnings may exceed the limit by half, and errors up to its
// double, so that no number of lesser patterns leaves an error without one.
func hasRoom(n, limit int, level string) bool {
	return n < limit || n < limit*3/2 && isWarning(level) || n < 2*limit && isError(level)
}

// patternOf returns the pattern and the message of a line. The pattern is nil if it does not exist and is not created.
func (s *patternSet) patternOf(e *entry, create bool) (*pattern, string) {
	match := s.messages.Add(e.Line, create && hasRoom(s.messages.Len(), maxPatterns, e.level))
	key := patternKey{message: match.Template, level: s.intern(e.level)}
	if !e.meaning.HasBody() {
		if key.event = s.eventOf(e, create); key.event != nil {
			key.message = key.event.template
		}
	}
	if key.message == nil {
		return nil, match.Message
	}
	key.failureKey = s.failureOf(e, create)
	p := s.byKey[key]
	if p == nil && create {
		p = &pattern{patternKey: key}
		s.byKey[key] = p
		s.patterns = append(s.patterns, p)
	}
	return p, match.Message
}

// resolve unites the patterns whose templates the miners have merged, and then regroups their errors.
func (s *patternSet) resolve(t *table) {
	old := s.patterns
	s.patterns, s.byKey, s.byMessage = nil, map[patternKey]*pattern{}, map[*miner.Template][]*pattern{}
	for _, p := range old {
		p.patternKey = p.current()
		into := s.byKey[p.patternKey]
		if into == nil {
			s.byKey[p.patternKey] = p
			s.patterns = append(s.patterns, p)
			continue
		}
		into.absorb(p)
	}
	old, s.patterns = t.uniteVaried(s.patterns), nil
	for _, p := range old {
		slices.Sort(p.lines)
		list := t.splitByWording(p)
		s.patterns = append(s.patterns, list...)
		s.byMessage[p.message] = append(s.byMessage[p.message], list...)
	}
}

// absorb adds the lines of another pattern.
func (p *pattern) absorb(other *pattern) {
	p.lines, p.retried = append(p.lines, other.lines...), append(p.retried, other.retried...)
	for i, fit := range other.fits {
		p.fits[i] |= fit
	}
	for _, w := range other.wordings {
		p.addWording(w.wording, w.lines...)
	}
	p.examples, p.common = append(p.examples, other.examples...), p.common || other.common
	for _, q := range other.quantities {
		if same := p.quantity(q.anchor, q.unit); same != nil {
			same.samples, same.spaced = append(same.samples, q.samples...), same.spaced || q.spaced
			same.local = cmp.Or(same.local, q.local)
		}
	}
}

// allPatterns returns a row for each message and level, those with the most lines first.
func (t *table) allPatterns() []*Row {
	var out []*Row
	for _, s := range t.order {
		for _, p := range s.patterns {
			c := t.tally(p.lines)
			out = append(out, t.patternRow(s, p, &c))
		}
	}
	slices.SortStableFunc(out, func(a, b *Row) int { return cmp.Compare(b.Lines+b.OtherLines, a.Lines+a.OtherLines) })
	return out
}

// patternRow returns the row of a pattern whose lines c counts.
func (t *table) patternRow(s *service, p *pattern, c *tally) *Row {
	r := t.row(s, p.lines, c)
	r.Kind, r.Value, r.Level, r.wrong = kindPattern, p.message.Message(), p.level, isWrong(p.level)
	r.LogQL, r.pattern = t.patternQuery(s, p), p
	if p.hasFailure() && (!t.req.Patterns && r.wrong || p.event != nil || s.hasOtherCause(p)) {
		r.With, r.Title = p.describe(), p.title()
	}
	return r
}

// hasOtherCause reports whether the message of a pattern also occurs with another error, or with none.
func (s *patternSet) hasOtherCause(p *pattern) bool {
	return slices.ContainsFunc(s.byMessage[p.message], func(o *pattern) bool { return o.failureKey != p.failureKey })
}

// hasOtherLevel reports whether the message of a pattern also occurs at another level.
func (s *patternSet) hasOtherLevel(p *pattern) bool {
	return slices.ContainsFunc(s.byMessage[p.message], func(o *pattern) bool { return o.level != p.level })
}
