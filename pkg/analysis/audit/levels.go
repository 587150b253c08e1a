package audit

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

// isLevel reports whether the value of a field or label is a level. A letter or a number alone does not show that.
func isLevel(name, value string) bool {
	return levelOfValue(value) != logline.NoLevel && (len(value) > 2 || levelField.MatchString(name))
}

// hasOneName reports whether a value is a level that a logger has only one name for. Below warnings, and for panics, it
// may use several side by side.
func hasOneName(value string) bool {
	level := levelOfValue(value)
	return (level == logline.Warn || level.IsError()) && !strings.Contains(strings.ToLower(value), "panic")
}

// isSameLevel reports whether two values are spellings of one level.
func isSameLevel(a, b string) bool {
	return strings.EqualFold(a, b) || hasOneName(a) && hasOneName(b) && levelOfValue(a) == levelOfValue(b)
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
	// lines are those that reach it.
	lines *syntax.LogQuery
}

// levelFiltersOf returns the matchers and label filters of a query that name a level, unless negated.
func levelFiltersOf(query *syntax.LogQuery) (filters []levelFilter) {
	add := func(m *labels.Matcher, lines *syntax.LogQuery) {
		wanted := slices.DeleteFunc(levelValue.FindAllString(m.Value, -1), func(word string) bool {
			return !isLevel(m.Name, word) || !m.Matches(word)
		})
		if len(wanted) > 0 && !m.Matches("") {
			filters = append(filters, levelFilter{Matcher: m, wanted: wanted, lines: lines})
		}
	}
	for i, m := range query.Matchers {
		add(m, syntax.QueryOf(slices.Delete(slices.Clone(query.Matchers), i, i+1)))
	}
	for i, stage := range query.Stages {
		if stage, ok := stage.(*syntax.LabelFilterStage); ok {
			for _, f := range syntax.FiltersIn[*syntax.StringFilter](stage.Filter) {
				add(f.Matcher, syntax.QueryOf(query.Matchers, query.Stages[:i]...))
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
		recent := min(max(last+2*leastSilence, a.interval.Start), a.interval.End)
		var want string
		for _, start := range slices.Compact([]int64{recent, a.interval.Start}) {
			if want = f.respelt(a.levelsSince(&f, start), accepts, a.interval.End); want == "" {
				break
			}
		}
		if want != "" {
			a.warn("%s misses lines that spell their level otherwise. Did you mean %s=%q? "+
				"If another program writes it as the rule does, match both.", f.Matcher, f.Name, want)
			return true
		}
	}
	return false
}

// levelsSince returns when the lines that reach a filter have had each level.
func (a *auditor) levelsSince(f *levelFilter, start int64) map[string][]engine.Point {
	lines := syntax.WithStages(f.lines, syntax.LabelIs(labels.MatchRegexp, f.Name, levelValue.String()))
	levels := map[string][]engine.Point{}
	for _, series := range a.countsBy(lines, start, a.interval.End, time.Duration(leastSilence), f.Name) {
		if value := series.Labels.Get(f.Name); isLevel(f.Name, value) {
			levels[value] = series.Points
		}
	}
	return levels
}

// respelt returns the new spelling of a level that the filter misses, or "".
func (f *levelFilter) respelt(levels map[string][]engine.Point, accepts func(string) bool, now int64) string {
	// The style of all levels tells how one would be written that has not occurred. But MySQL writes Warning and ERROR.
	isOtherStyle := func(value string) bool {
		isCapitalised := value != strings.ToLower(value) && value != strings.ToUpper(value)
		return !slices.ContainsFunc(f.wanted, func(wanted string) bool {
			return accepts(inStyleOf(value, wanted)) || isCapitalised && accepts(strings.ToUpper(wanted))
		})
	}
	for fitting, points := range levels {
		for other := range levels {
			isTwin := levelOfValue(other) == levelOfValue(fitting) && isOtherStyle(other) && !isOtherStyle(fitting)
			if isTwin && !hasReplaced(levels[other], points) {
				return "" // A program still writes in the style of the rule.
			}
		}
	}
	// Of two rare spellings, either may happen to be the last.
	mayReturn := func(value string, points []engine.Point) bool {
		return accepts(value) && !habitOf(points).isBrokenBy(now-points[len(points)-1].T*1e6)
	}
	restyled := successor(levels, isOtherStyle)
	for _, wanted := range f.wanted {
		same := maps.Clone(levels)
		maps.DeleteFunc(same, func(value string, _ []engine.Point) bool { return !isSameLevel(value, wanted) })
		seen := successor(same, func(value string) bool { return !accepts(value) })
		maps.DeleteFunc(same, func(value string, points []engine.Point) bool { return !mayReturn(value, points) })
		if seen != "" && (len(same) == 0 || restyled != "") {
			return seen
		}
	}
	if restyled != "" && levelField.MatchString(f.Name) {
		return inStyleOf(restyled, f.wanted[0])
	}
	return ""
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
