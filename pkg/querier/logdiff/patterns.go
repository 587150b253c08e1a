package logdiff

import (
	"cmp"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/patterns/miner"
)

const (
	// maxPatterns limits the templates of one service. Warnings and errors may exceed it; see hasRoom.
	maxPatterns = 2000
	// maxAllPatterns limits the patterns of all services in the same way. It bounds the memory.
	maxAllPatterns = 15_000
	// maxLevels limits the levels of one service. Further ones count as no level.
	maxLevels = 32
	// maxCauses limits the templates of the error fields of one service.
	maxCauses = 200
	// wrongLevels are the levels of warnings and errors.
	wrongLevels = "warn|warning|" + logline.ErrorLevels
)

func isWrong(level string) bool {
	return isWarning(level) || logline.LevelOfName([]byte(level)).IsError()
}

func isWarning(level string) bool { return logline.LevelOfName([]byte(level)) == logline.Warn }

func isError(level string) bool { return isWrong(level) && !isWarning(level) }

// causeKeys are the fields that say why something failed.
var causeKeys = []string{"error", "err", "exception", "error_message", "exception_type", "exc_info"}

// patternKey identifies a kind of line: a message at a level, and the error that the line names.
type patternKey struct {
	message *miner.Template
	level   string
	// cause is the template of the error, or nil. It is in the field causeField, or else in the entry's stack
	// trace.
	cause      *miner.Template
	causeField fieldKey
}

// current returns the key with the templates that the miners have merged its templates into.
func (k patternKey) current() patternKey {
	k.message = k.message.Current()
	if k.cause != nil {
		k.cause = k.cause.Current()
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
}

// patternSet has the patterns of a service.
type patternSet struct {
	messages *miner.Miner
	causes   *miner.Miner
	byKey    map[patternKey]*pattern
	patterns []*pattern
	// byMessage has the patterns of each message. resolve fills it.
	byMessage map[*miner.Template][]*pattern
	levels    map[string]string
}

func newPatternSet() patternSet {
	cfg := miner.DefaultConfig()
	cfg.MaxAliases = maxLines // Equal lines in both time ranges must get the same template.
	return patternSet{
		messages: miner.New(cfg),
		causes:   miner.New(cfg),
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
	if match.Template == nil {
		return nil, match.Message
	}
	key := patternKey{message: match.Template, level: s.intern(e.level)}
	if text, field := e.cause(); text != "" {
		if key.cause = s.causes.Add(text, create && s.causes.Len() < maxCauses).Template; key.cause != nil {
			key.causeField = field
		}
	}
	p := s.byKey[key]
	if p == nil && create {
		p = &pattern{patternKey: key}
		s.byKey[key] = p
		s.patterns = append(s.patterns, p)
	}
	return p, match.Message
}

// cause returns the error that a line names, and its field. Without a field it is taken from a stack trace.
func (e *entry) cause() (string, fieldKey) {
	for _, name := range causeKeys {
		if text := e.Metadata.Get(name); text != "" {
			return cmp.Or(raised(text), text), fieldKey{name: name}
		}
		for _, l := range e.fields {
			if l.Name == name {
				return cmp.Or(raised(l.Value), l.Value), e.key(name, e.parser)
			}
		}
	}
	_, rest, _ := strings.Cut(e.Line, "\n")
	if text := raised(e.Line); rest != "" && text != "" {
		return text, fieldKey{}
	}
	head, _, _ := strings.Cut(strings.TrimLeft(rest, "\r\n"), "\n")
	class, _, _ := strings.Cut(head, ":")
	class = strings.TrimSpace(class)
	if strings.HasSuffix(class, "Exception") || strings.HasSuffix(class, "Error") {
		return class, fieldKey{}
	}
	return "", fieldKey{}
}

// raised returns the exception of the last Python traceback in a text, or "": its first line that is not indented.
func raised(text string) string {
	i := strings.LastIndex(text, "Traceback (most recent call last):\n")
	if i < 0 {
		return ""
	}
	_, frames, _ := strings.Cut(text[i:], "\n")
	for line := range strings.Lines(frames) {
		if isLetter(line[0]) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// resolve unites the patterns whose templates the miners have merged.
func (s *patternSet) resolve() {
	old := s.patterns
	s.patterns, s.byKey, s.byMessage = nil, map[patternKey]*pattern{}, map[*miner.Template][]*pattern{}
	for _, p := range old {
		p.patternKey = p.current()
		into := s.byKey[p.patternKey]
		if into == nil {
			s.byKey[p.patternKey] = p
			s.patterns = append(s.patterns, p)
			s.byMessage[p.message] = append(s.byMessage[p.message], p)
			continue
		}
		into.lines = append(into.lines, p.lines...)
		into.examples, into.common = append(into.examples, p.examples...), into.common || p.common
		for _, q := range p.quantities {
			if same := into.quantity(q.anchor, q.unit); same != nil {
				same.samples, same.spaced = append(same.samples, q.samples...), same.spaced || q.spaced
				same.local = cmp.Or(same.local, q.local)
			}
		}
	}
	for _, p := range s.patterns {
		slices.Sort(p.lines)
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
	if p.cause != nil && (!t.req.Patterns && r.wrong || s.hasOtherCause(p)) {
		r.With = []string{cmp.Or(p.causeField.name, "exception") + "=" + p.cause.Message()}
	}
	return r
}

// hasOtherCause reports whether the message of a pattern also occurs with another error, or with none.
func (s *patternSet) hasOtherCause(p *pattern) bool {
	return slices.ContainsFunc(s.byMessage[p.message], func(o *pattern) bool { return o.cause != p.cause })
}

// hasOtherLevel reports whether the message of a pattern also occurs at another level.
func (s *patternSet) hasOtherLevel(p *pattern) bool {
	return slices.ContainsFunc(s.byMessage[p.message], func(o *pattern) bool { return o.level != p.level })
}
