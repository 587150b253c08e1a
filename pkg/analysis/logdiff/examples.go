package logdiff

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/truncate"
)

const (
	// maxExamples limits the examples of one pattern, and maxAllExamples those of all patterns.
	maxExamples    = 16
	maxAllExamples = 20_000
	// maxSeen limits the lines of an ordinary pattern that are compared with its examples.
	maxSeen = 500
	// maxErrorText limits the text of an example of a warning or an error.
	maxErrorText = 1000
	// justBefore is how long before a change an event is listed with it, and maxEvents limits these events.
	justBefore = 5 * time.Minute
	maxEvents  = 3
)

// events matches the messages that tell of the start or the end of a job or a process. Notices are events, too.
var events = regexp.MustCompile(`(?i)\b(start(s|ed|ing)?|stop(s|ped|ping)?|beg[aiu]n\w*|finish\w*|launch\w*|running|` +
	`kill\w*|terminat\w+|paus\w+|resum\w+|switch\w*|scal(ed|ing)|cron\w*|cmd|job)\b`)

// example stands for the lines of a pattern whose messages differ in numbers and IDs alone.
type example struct {
	hash  uint64
	lines int
	// last is the index of the last of these lines. message is that of the first one, and so is text, which is the
	// beginning of a warning or an error, with its fields.
	last    int32
	message string
	text    string
	// few has each of these lines while they are rare enough to be events. Their numbers may be those of releases.
	few []occurrence
}

// occurrence is the index of a line with its own message.
type occurrence struct {
	line    int32
	message string
}

// hashWords hashes a message without its words that have a digit.
func hashWords(message string) (hash uint64) {
	beforeWord, hasDigit := hash, false
	for i := range len(message) {
		switch c := message[i]; {
		case isDigit(c):
			hash, hasDigit = beforeWord, true
		case !isLetter(c):
			hash = 31*hash + uint64(c)
			beforeWord, hasDigit = hash, false
		case !hasDigit:
			hash = 31*hash + uint64(c)
		}
	}
	return hash
}

// addExample counts the last line in the examples of its pattern p.
func (t *table) addExample(p *pattern, e *entry, message string) {
	index, wrong := int32(len(t.lines)-1), isWrong(p.level)
	if wrong && !t.lines[index].now || !wrong && (p.common || len(p.lines) > maxSeen) {
		p.common = p.common || !wrong
		return
	}
	message = truncate.Prefix(message, maxText)
	hash := hashWords(message)
	if i := slices.IndexFunc(p.examples, func(x example) bool { return x.hash == hash }); i >= 0 {
		x := &p.examples[i]
		x.lines++
		x.last = index
		if x.few != nil && x.lines < minLines {
			x.few = append(x.few, occurrence{index, strings.Clone(message)})
		} else {
			x.few = nil
		}
		return
	}
	if p.common = len(p.examples) == maxExamples || t.examples >= maxAllExamples && !wrong; p.common {
		return
	}
	x := example{hash: hash, lines: 1, last: index, message: strings.Clone(message)}
	if !isError(p.level) {
		x.few = []occurrence{{index, x.message}}
	}
	if wrong && t.examples < 2*maxAllExamples {
		cause := strings.TrimSpace(e.failure.Detail.Text + "\n" + e.failure.Message.Text)
		x.text = truncate.Prefix(cause, maxText) + "\n" + truncate.Prefix(e.Line, maxErrorText)
	}
	p.examples = append(p.examples, x)
	t.examples++
}

// Event is a rare line that tells of a deployment, a setting or a job.
type Event struct {
	Service string `json:"service"`
	Value   string `json:"value"`
	// At is its time, in nanoseconds since 1970.
	At    string `json:"at"`
	LogQL string `json:"logql"`

	at int64
	// row is the row that has the same line, or nil.
	row *Row
	// example is shared by the events that differ in numbers alone. It is nil for the value of a field.
	example *example
	// pattern is that of its line. It is nil for a value that several lines have.
	pattern *pattern
}

// eventsOf returns the events of a service whose times are wanted.
func (t *table) eventsOf(s *suspect, wanted func(at int64) bool) (out []Event) {
	add := func(at int64, value, query string, row *Row, x *example, p *pattern) {
		out = append(out, Event{s.name, value, strconv.FormatInt(at, 10), query, at, row, x, p})
	}
	rows := map[*pattern]*Row{}
	for _, r := range s.rows {
		if rows[r.pattern] = r; r.notice && r.Kind == kindValue {
			var only *pattern
			for _, p := range s.patterns {
				if r.Lines == 1 && len(p.lines) < 2*minLines && slices.Contains(p.lines, r.found[0]) {
					only = p
				}
			}
			add(r.since, r.Name+"="+r.Value, r.LogQL, r, nil, only)
		}
	}
	for _, p := range s.patterns {
		for i := range p.examples {
			x := &p.examples[i]
			for _, o := range x.few {
				l := &t.lines[o.line]
				rare := !p.common && l.weight == 1
				if rare && wanted(l.at) && (notices.MatchString(o.message) || events.MatchString(o.message)) {
					add(l.at, o.message, t.selected(s.service)+" |= "+strconv.Quote(o.message), rows[p], x, p)
				}
			}
		}
	}
	return out
}

// listEvents lists events with the first rows of trouble, if these began just after them. Each event is listed once.
func (t *table) listEvents(suspects []*suspect) {
	troubles := slices.DeleteFunc(inTurns(suspects), func(r *Row) bool { return !r.isTrouble() })
	troubles = troubles[:min(len(troubles), maxEvents)]
	// The beginning of a change is known to within a part.
	slack := t.partLength()
	before := slack + min(int64(justBefore), t.req.Now.length()/2)
	precedes := func(at int64, r *Row) bool { return at >= r.since-before && at <= r.since+slack }
	var list []Event
	for _, s := range suspects {
		list = append(list, t.eventsOf(s, func(at int64) bool {
			return slices.ContainsFunc(troubles, func(r *Row) bool { return precedes(at, r) })
		})...)
	}
	for _, r := range troubles {
		distance := func(e Event) int64 { return max(e.at-r.since, r.since-e.at) }
		slices.SortStableFunc(list, func(a, b Event) int { return cmp.Compare(distance(a), distance(b)) })
		list = slices.DeleteFunc(list, func(e Event) bool {
			if !precedes(e.at, r) || e.row == r {
				return false
			}
			// Of several releases, or runs of a job, only the nearest is listed.
			isAlike := func(nearer Event) bool { return e.example != nil && nearer.example == e.example }
			if len(r.Events) < maxEvents && !slices.ContainsFunc(r.Events, isAlike) && !t.isRoutine(&e) {
				if r.Events = append(r.Events, e); e.row != nil {
					e.row.listed = true
				}
			}
			return true
		})
		slices.SortStableFunc(r.Events, func(a, b Event) int { return cmp.Compare(a.at, b.at) })
	}
}
