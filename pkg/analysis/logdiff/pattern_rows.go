package logdiff

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// notices matches messages that tell of a restart, a version or a setting. Such a line often is the cause of a change.
var notices = regexp.MustCompile(`(?i)\b(version|release|deploy\w*|flags?|feature|reload\w*|restart\w*|enabled|` +
	`disabled|shut(ting )?down|config(uration)?|migrat\w+|upgrad\w+|roll(ed |ing )?(out|back))\b`)

// repertoire says how usual new patterns are in a service: all ordinary ones, notices, warnings and errors together,
// and errors alone.
type repertoire struct {
	ordinary novelty
	notices  novelty
	wrong    novelty
	errors   novelty
}

// hasTail reports whether the service regularly writes lines that it has not written before.
func (r *repertoire) hasTail() bool { return r.ordinary.hasTail() || r.wrong.hasTail() }

// expects reports whether a rare new pattern is of a sort of which the other time range had single lines, too.
func (r *repertoire) expects(row *Row) bool {
	sort := &r.ordinary
	switch {
	case row.isError():
		sort = &r.errors
	case row.wrong:
		sort = &r.wrong
	case row.notice:
		sort = &r.notices
	}
	return r.hasTail() && sort.singles > 0
}

// gist returns the first words of a message. What follows them often differs between the services that write it.
func (p *pattern) gist() string {
	const most = 8
	words := strings.FieldsFunc(p.message.Words(), func(r rune) bool { return !unicode.IsLetter(r) })
	return strings.Join(words[:min(len(words), most)], " ")
}

// writers counts the services that write each message of a warning or an error.
func (t *table) writers() map[string]int {
	out := map[string]int{}
	for _, s := range t.order {
		seen := map[string]bool{}
		for _, p := range s.patterns {
			if !isWrong(p.level) {
				continue
			}
			if key := p.gist(); !seen[key] {
				seen[key] = true
				out[key]++
			}
		}
	}
	return out
}

// patternRows returns the rows of the patterns of a service, and fills its repertoire and its alarms.
func (t *table) patternRows(s *service, writers map[string]int) []*Row {
	s.repertoire = repertoire{}
	counts, known := make([]tally, len(s.patterns)), &s.repertoire
	for i, p := range s.patterns {
		c := &counts[i]
		if *c = t.tally(p.lines); isWrong(p.level) {
			if known.wrong.add(t, c); isError(p.level) {
				known.errors.add(t, c)
			}
		} else if known.ordinary.add(t, c); c.other > 0 && notices.MatchString(p.message.Message()) {
			known.notices.add(t, c)
		}
	}
	var list []*Row
	relevelled := map[string]bool{}
	for i, p := range s.patterns {
		c := &counts[i]
		if c.other > 0 {
			if v, changed := t.judge(c, &s.total, known.ordinary.lenient() && !known.hasTail()); changed {
				list = append(list, v.applyTo(t.patternRow(s, p, c)))
			}
		} else if r := t.newPatternRow(s, p, c); r != nil {
			list = append(list, r)
			relevelled[r.Value] = relevelled[r.Value] || r.Change == changeLevel
		}
	}
	for _, r := range list {
		if t.explain(r); r.isAlarm() {
			// A message that several services write mostly is an effect, or comes from a library.
			n := float64(writers[r.pattern.gist()])
			r.ownShare = 1 / (n * n)
			r.surprise = surprise(r.ownShare*float64(r.Lines), r.ownShare*r.Expected)
			s.alarms = append(s.alarms, r)
		}
	}
	list = slices.DeleteFunc(list, func(r *Row) bool { return r.hasFallen() && relevelled[r.Value] })
	return foldTogether(foldStackTraces(list))
}

// newPatternRow returns the row of a pattern that the other time range lacks, or nil if such a pattern is no news.
func (t *table) newPatternRow(s *service, p *pattern, c *tally) *Row {
	known := &s.repertoire
	r := t.patternRow(s, p, c)
	t.explain(r) // If the line is no news, its fields are none either.
	r.Change, r.score = changeNew, t.shareEvidence(c, &s.total, false)
	if r.OtherLevel = t.formerLevel(s, p); r.OtherLevel != "" {
		r.Change = changeLevel
	}
	r.notice = !r.wrong && notices.MatchString(r.Value)
	if t.shift(c, &s.total, false) > 0 && (r.wrong || c.now > known.ordinary.usual(t)) {
		return r
	}
	r.routine = known.expects(r) && c.read < 2*minLines
	remarkable := r.wrong || r.Change == changeLevel || known.ordinary.settled() ||
		s.total.other == 0 && c.read >= minLines
	if r.notice || remarkable && !p.recurring {
		return r
	}
	return nil
}

// formerLevel returns the level that the message of a new pattern had in the other time range, if it had only other
// levels there.
func (t *table) formerLevel(s *service, p *pattern) (level string) {
	most := int64(0)
	for _, o := range s.byMessage[p.message] {
		n := t.tally(o.lines).other
		if n > 0 && o.level == p.level {
			return ""
		}
		if n > most {
			level, most = cmp.Or(o.level, "unknown"), n
		}
	}
	return level
}
