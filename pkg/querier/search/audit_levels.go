package search

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

// This file has the part of an audit that asks whether the lines spell a level as the rule does.

var (
	levelField = regexp.MustCompile(`(?i)level|lvl|severity`)
	// levelValue matches the words and numbers that may be levels.
	levelValue = regexp.MustCompile(`[A-Za-z]{1,13}|[1-6]0`)
	// levelPair matches the text of a line filter that is only a level field, such as "level":"error".
	levelPair = regexp.MustCompile(`(?i)^\W*(\w*(?:level|lvl|severity))\W{1,4}(\w+)\W*$`)
)

// levelOfValue returns the level that a name, a letter or a number of pino stands for.
func levelOfValue(value string) logline.Level {
	if len(value) == 1 {
		return logline.LevelOfLetter(value[0])
	}
	if i := slices.Index([]string{"10", "20", "30", "40", "50", "60"}, value); i >= 0 {
		value = []string{"trace", "debug", "info", "warn", "error", "fatal"}[i]
	}
	return logline.LevelOfName([]byte(value))
}

// isSameLevel reports whether two values are spellings of one level. Below warnings, and for panics, a logger may use
// several names of one level side by side.
func isSameLevel(a, b string) bool {
	level := levelOfValue(a)
	hasOneName := level.Class() >= logline.Warn && level.Class() != logline.Unknown
	return strings.EqualFold(a, b) ||
		hasOneName && level == levelOfValue(b) && !strings.Contains(strings.ToLower(a+" "+b), "panic")
}

// inStyleOf writes a level in the letter case of another, or as its number.
func inStyleOf(other, level string) string {
	if unicode.IsDigit(rune(level[0])) {
		level = levelOfValue(level).String()
	}
	if unicode.IsDigit(rune(other[0])) {
		return decimal(10 * float64(min(levelOfValue(level).Class(), logline.Critical)))
	}
	switch other {
	case strings.ToLower(other):
		return strings.ToLower(level)
	case strings.ToUpper(other):
		return strings.ToUpper(level)
	}
	return strings.ToUpper(level[:1]) + strings.ToLower(level[1:])
}

// levelFilter is a part of a rule that keeps only some levels.
type levelFilter struct {
	*labels.Matcher
	// wanted has the levels that it names, as it spells them.
	wanted []string
	// lines are those that reach it. They have their level in label.
	lines *syntax.LogQuery
	label string
}

// levelFiltersOf returns the matchers, label filters and line filters of a query that name a level, unless negated.
func levelFiltersOf(query *syntax.LogQuery) (filters []levelFilter) {
	add := func(m *labels.Matcher, lines *syntax.LogQuery, label string) {
		wanted := slices.DeleteFunc(levelValue.FindAllString(m.Value, -1), func(word string) bool {
			isName := len(word) > 2 || levelField.MatchString(m.Name)
			return !isName || levelOfValue(word) == logline.NoLevel || !m.Matches(word)
		})
		if len(wanted) > 0 && !m.Matches("") {
			filters = append(filters, levelFilter{Matcher: m, wanted: wanted, lines: lines, label: label})
		}
	}
	for i, m := range query.Matchers {
		add(m, queryOf(slices.Delete(slices.Clone(query.Matchers), i, i+1), nil), m.Name)
	}
	for i, stage := range query.Stages {
		before := queryOf(query.Matchers, nil, query.Stages[:i]...)
		switch stage := stage.(type) {
		case *syntax.LabelFilterStage:
			for _, f := range filtersIn[*syntax.StringFilter](stage.Filter) {
				add(f.Matcher, before, f.Matcher.Name)
			}
		case *syntax.LineFilter:
			for _, text := range stage.Alternatives {
				if pair := levelPair.FindStringSubmatch(text.Text); pair != nil && stage.Op == syntax.LineContains {
					const label = "__level"
					cut := &syntax.RegexpParser{Pattern: pair[1] + `\W{1,4}(?P<` + label + `>\w+)`}
					add(labels.MustNewMatcher(labels.MatchEqual, pair[1], pair[2]), withStages(before, cut), label)
				}
			}
		}
	}
	return filters
}

// warnOfLevel warns of the first filter of a query that wants a level which the lines now spell otherwise. last is the
// time of the query's last line, or 0.
func (a *auditor) warnOfLevel(query *syntax.LogQuery, last int64) bool {
	if a.interval.End-last < leastSilence {
		return false
	}
	for _, f := range levelFiltersOf(query) {
		// The rule may have the other spelling in another filter.
		accepts := func(value string) bool {
			passes := func(other levelFilter) bool { return other.Name == f.Name && other.Matches(value) }
			return slices.ContainsFunc(a.levels, passes)
		}
		// The lines since the last match are fewer, and mostly enough to show that nothing has changed.
		var seen, want string
		for _, start := range slices.Compact([]int64{max(last, a.interval.Start), a.interval.Start}) {
			if seen, want = f.respelt(a.levelsSince(&f, start), accepts); seen == "" {
				break
			}
		}
		if seen != "" {
			a.warn("%s cannot match: the lines now write their levels as in %s=%q. Did you mean %[2]s=%[4]q?",
				f.Matcher, f.Name, seen, want)
			return true
		}
	}
	return false
}

// levelsSince returns when the lines that reach a filter have had each level.
func (a *auditor) levelsSince(f *levelFilter, start int64) map[string][]engine.Point {
	lines := withStages(f.lines, labelIs(labels.MatchRegexp, f.label, levelValue.String()))
	levels := map[string][]engine.Point{}
	for _, series := range a.countsBy(lines, start, a.interval.End, time.Duration(leastSilence), f.label) {
		if value := series.Labels.Get(f.label); levelOfValue(value) != logline.NoLevel {
			levels[value] = series.Points
		}
	}
	return levels
}

// respelt returns a level of the lines which shows that the filter misses a level, and that level's new spelling.
func (f *levelFilter) respelt(levels map[string][]engine.Point, accepts func(string) bool) (seen, want string) {
	for _, wanted := range f.wanted {
		same := maps.Clone(levels)
		maps.DeleteFunc(same, func(value string, _ []engine.Point) bool { return !isSameLevel(value, wanted) })
		if seen = successor(same, func(value string) bool { return !accepts(value) }); seen != "" {
			return seen, seen
		}
	}
	// The style of all levels tells how one would be written that has not occurred.
	isOtherStyle := func(value string) bool {
		return !slices.ContainsFunc(f.wanted, func(wanted string) bool { return accepts(inStyleOf(value, wanted)) })
	}
	if seen = successor(levels, isOtherStyle); seen != "" && levelField.MatchString(f.Name) {
		return seen, inStyleOf(seen, f.wanted[0])
	}
	return "", ""
}

// successor returns one of the new values, if these have replaced all other values. Values that occur side by side
// come from different programs, and the rule may be meant for one of them.
func successor(levels map[string][]engine.Point, isNew func(string) bool) (value string) {
	var before, after []engine.Point
	for _, level := range slices.Sorted(maps.Keys(levels)) {
		if isNew(level) {
			value = level
			after = append(after, levels[level]...)
		} else {
			before = append(before, levels[level]...)
		}
	}
	if !hasReplaced(after, before) {
		return ""
	}
	return value
}
