package audit

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/english"
	"logstore/internal/truncate"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// This file has the part of an audit that asks whether the streams of a rule exist, and whether they have stopped.

var (
	// troubleName and troubleValue match labels that may exist only while something is wrong.
	troubleName = regexp.MustCompile(
		`(?i)(^|_)(level|loglevel|lvl|severity|priority|status|code|err|errors?|exception|panic|reason)($|_)`)
	troubleValue = regexp.MustCompile(
		`(?i)^\W*(\(\?i\))?\W*(stderr|err|errors?|warn|warning|crit|critical|fatal|panic|emerg|fail|failed|failure|` +
			`denied|blocked|rejected|5[\d.x]{2})($|[|).])|[/_.-]errors?([._]log)?$`)
	// sourceName matches labels that say which service writes a stream, or where it runs.
	sourceName = regexp.MustCompile(`(?i)(^|_)(service|app|job|source|unit|deployment|container|pod|namespace|` +
		`cluster|env|environment|region|host|hostname|pushed_from|instance|node)($|_)`)
)

// namesSource reports whether a matcher says who writes the lines, as opposed to what they are about.
func namesSource(m *labels.Matcher) bool {
	return !m.Matches("") && (slices.Contains(searchexpr.ServiceLabels, m.Name) || sourceName.MatchString(m.Name))
}

func awaitsTrouble(m *labels.Matcher) bool {
	return !m.Matches("") && (troubleName.MatchString(m.Name) || troubleValue.MatchString(m.Value))
}

// streamsOf returns the matchers of a query, with those that the terms of its searches stand for, and their streams.
func (a *auditor) streamsOf(query *syntax.LogQuery) ([]*labels.Matcher, []labels.Labels) {
	if syntax.SearchedTerms(query.Stages) == nil {
		return query.Matchers, a.series(query.Matchers)
	}
	// A label of one service may be a field of another. So the service comes first.
	names := a.labelNames(query.Matchers)
	namesService := func(name string) bool { return slices.Contains(searchexpr.ServiceLabels, name) }
	isService := func(name string) bool { return namesService(name) && slices.Contains(names, name) }
	service, _ := search.Streams(query, isService)
	names = append(a.labelNames(service), slices.DeleteFunc(names, func(n string) bool { return !namesService(n) })...)
	matchers, leftOut := search.Streams(query, func(name string) bool { return slices.Contains(names, name) })
	streams := a.series(matchers)

	// The terms also match fields of these names, in any stream.
	var terms []string
	for _, stage := range query.Stages {
		if s, ok := stage.(*syntax.Search); ok {
			terms = append(terms, s.Search.Texts(s.Nodes)...)
		}
	}
	terms = slices.DeleteFunc(terms, func(term string) bool { return slices.Contains(leftOut, term) })
	if len(streams) == 0 && len(terms) > 0 && a.finds(syntax.QueryOf(query.Matchers), terms...) {
		return query.Matchers, a.series(query.Matchers)
	}
	return matchers, streams
}

func describeStreams(streams []labels.Labels) string {
	const shown = 3
	services := map[string]bool{}
	for _, stream := range streams {
		services[truncate.Prefix(searchexpr.ServiceOf(stream), 40)] = true
	}
	delete(services, "")
	names := slices.Sorted(maps.Keys(services))
	text := english.Plural(len(streams), "stream")
	switch {
	case len(names) > shown:
		return text + " of " + english.Plural(len(names), "service")
	case len(names) > 0:
		return text + " of " + strings.Join(names, ", ")
	}
	return text
}

// warnOfMetadata warns of a matcher whose name the lines of the other matchers have only as structured metadata.
func (a *auditor) warnOfMetadata(matchers []*labels.Matcher, streams []labels.Labels) (isFound bool) {
	for _, m := range matchers {
		acceptsAll := syntax.IsAllStreams(m) || m.Type == labels.MatchRegexp && m.Value == ".*"
		if acceptsAll || slices.ContainsFunc(streams, func(s labels.Labels) bool { return s.Has(m.Name) }) {
			continue
		}
		a.briefly("metadata that the selector names", func() {
			known := a.labelNames(nil)
			others := slices.DeleteFunc(slices.Clone(matchers), func(o *labels.Matcher) bool {
				return o.Name == m.Name || !slices.Contains(known, o.Name)
			})
			withMetadata := syntax.QueryOf(others, syntax.LabelIs(labels.MatchNotEqual, m.Name, ""))
			if !slices.Contains(a.labelNames(others), m.Name) && a.lastLine(withMetadata) != 0 {
				isFound = true
				a.warn("A selector sees only stream labels, but %s is structured metadata of these lines. "+
					"Move it to a filter: | %s", m.Name, truncate.Short(m.String()))
			}
		})
	}
	return isFound
}

// checkStreams warns of a selector without streams, or whose streams have stopped. It reports whether there are lines
// in which fields can be checked.
func (a *auditor) checkStreams(matchers []*labels.Matcher, hasStreams, mayStop bool) bool {
	usual := slices.DeleteFunc(slices.Clone(matchers), awaitsTrouble)
	sources := slices.DeleteFunc(slices.Clone(usual), func(m *labels.Matcher) bool { return !namesSource(m) })
	if !hasStreams && len(sources) > 0 {
		// Any other label may wait for its event, as event="crash" does.
		usual = sources
	}
	for _, m := range matchers {
		if !slices.Contains(usual, m) && !m.Matches("") && a.warnOfLabel(usual, m) {
			return false
		}
	}
	if !mayStop && a.warnOfLostLabel(matchers, usual) {
		return false
	}
	if len(usual) < len(matchers) && !slices.ContainsFunc(usual, syntax.IsSelective) {
		return hasStreams
	}
	selector := truncate.Short(search.Selector(usual))
	lines := syntax.QueryOf(usual)
	last := a.lastLine(lines)
	if last == 0 {
		// Less than a week may hide the last run of a job.
		if cure, isNear := a.explainSelector(usual); isNear || a.seesWeek() {
			a.warn("%s matches no stream in %s. %s", selector, a.period(), cure)
		}
		return false
	}
	if a.interval.End-last < leastSilence || mayStop {
		return hasStreams
	}
	if a.warnOfStop(usual) {
		return false
	}
	// The lines of a rare label have no habit, but those of the other labels may.
	others := [][]*labels.Matcher{sources}
	for i, m := range usual {
		if !namesSource(m) {
			others = append(others, slices.Delete(slices.Clone(usual), i, i+1))
		}
	}
	for _, rest := range others {
		if len(rest) < len(usual) && slices.ContainsFunc(rest, syntax.IsSelective) && a.warnOfStop(rest) {
			return false
		}
	}
	return hasStreams
}

// warnOfStop warns if the lines of some streams have broken their habit.
func (a *auditor) warnOfStop(matchers []*labels.Matcher) bool {
	lines := syntax.QueryOf(matchers)
	last := a.lastLine(lines)
	if last == 0 || a.interval.End-last < leastSilence {
		return false
	}
	habit := habitOf(a.counts(lines, last-habitTime, last))
	if !habit.isBrokenBy(a.interval.End - last) {
		return false
	}
	a.warn("%s has had no lines since %s. Before, it never paused for more than %s. %s",
		truncate.Short(search.Selector(matchers)), a.when(last), roughly(habit.pause), a.explainStop(matchers, last))
	return true
}

// warnOfLostLabel warns of a required label that all of the usual streams had, and that none of their later lines has.
// A label that only trouble sets has had lines without it beside its own.
func (a *auditor) warnOfLostLabel(matchers, usual []*labels.Matcher) bool {
	for _, m := range matchers {
		others := slices.DeleteFunc(slices.Clone(usual), func(o *labels.Matcher) bool { return o.Name == m.Name })
		if m.Matches("") {
			continue
		}
		with := syntax.QueryOf(append(slices.Clone(others), labels.MustNewMatcher(labels.MatchNotEqual, m.Name, "")))
		without := syntax.QueryOf(append(others, labels.MustNewMatcher(labels.MatchEqual, m.Name, "")))
		last := a.lastLine(with)
		if last == 0 || a.interval.End-last < leastSilence || a.lastLine(without)-last < leastSilence {
			continue
		}
		if inverse, err := m.Inverse(); err == nil && awaitsTrouble(m) { // The first lines may all have been trouble.
			with = syntax.QueryOf(append(slices.Clone(with.Matchers), inverse))
		}
		before, after := a.counts(with, last-habitTime, last), a.counts(without, last-habitTime, a.interval.End)
		if habitOf(before).length >= 3*leastSilence && hasReplaced(after, before) {
			cure := cmp.Or(a.suggestName(others, m, last), "Check the shipper, or filter by a field.")
			a.warn("%s cannot match new lines: all lines had the label %s until %s, and none has had it since. %s",
				truncate.Short(search.Selector(matchers)), m.Name, a.when(last), cure)
			return true
		}
	}
	return false
}

// suggestName looks for a new name of a matcher's label in some streams: another label that has the wanted value, and
// that began when the lines of the matcher ended. last is 0 if the matcher has no lines at all.
func (a *auditor) suggestName(streams []*labels.Matcher, m *labels.Matcher, last int64) string {
	probe := *a // The warning is right without this hint, so a lookup may fail.
	for _, name := range probe.labelNames(streams) {
		renamed := labels.MustNewMatcher(m.Type, name, m.Value)
		lines := syntax.QueryOf(append(slices.Clone(streams), renamed))
		if name != m.Name && !m.Matches("") && len(probe.labelNames(lines.Matchers)) > 0 &&
			(last == 0 && m.Type == labels.MatchEqual ||
				last > 0 && habitOf(probe.counts(lines, last-habitTime, a.interval.End)).first > last-leastSilence) {
			return "Was it renamed to " + truncate.Short(renamed.String()) + "?"
		}
	}
	return ""
}

// warnOfLabel checks a matcher that may only wait for trouble. The evidence of a mistake is that the usual streams have
// a similar value instead of its value, or a similar label instead of its label.
func (a *auditor) warnOfLabel(usual []*labels.Matcher, m *labels.Matcher) bool {
	selector := truncate.Short(search.Selector(append(slices.Clone(usual), m)))
	values := a.labelValues(usual, m.Name)
	for _, value := range values {
		isLongForm := strings.HasPrefix(value, m.Value) && troubleValue.MatchString(value) // As warning is of warn.
		isNear := isTypo(m.Value, value) || isLongForm || slices.Contains(strings.Split(value, "-"), m.Value)
		if isNear && m.Type == labels.MatchEqual && !slices.Contains(values, m.Value) {
			a.warn("%s matches no stream in %s. Did you mean %s=%q?", selector, a.period(), m.Name, value)
			return true
		}
	}

	labelled := func(name string) *syntax.LogQuery {
		return syntax.QueryOf(append(slices.Clone(usual), labels.MustNewMatcher(labels.MatchNotEqual, name, "")))
	}
	for _, name := range a.labelNames(usual) {
		if name == m.Name || !isSimilar(m.Name, name, false) && !strings.HasSuffix(name, "_"+m.Name) {
			continue
		}
		last := a.lastLine(labelled(m.Name))
		if last == 0 && (isTypo(m.Name, name) || slices.ContainsFunc(a.labelValues(usual, name), m.Matches)) {
			a.warn("%s matches no stream in %s. There is no label %s. Did you mean %s?",
				selector, a.period(), m.Name, name)
			return true
		}
		// A new name begins where the old one ends, give or take a rollout.
		if last != 0 && a.interval.End-last >= leastSilence &&
			habitOf(a.counts(labelled(name), last-habitTime, a.interval.End)).first > last-leastSilence {
			a.warn("%s cannot match new lines: they have had no label %s since %s. Was it renamed to %s?",
				selector, m.Name, a.when(last), name)
			return true
		}
	}
	return false
}

// explainSelector names the first matcher that leaves no stream. isNear is set if it also names what was likely meant.
func (a *auditor) explainSelector(matchers []*labels.Matcher) (_ string, isNear bool) {
	const cure = "Correct the selector, or check the shipper."
	for i, m := range matchers {
		if i+1 < len(matchers) && len(a.series(matchers[:i+1])) > 0 {
			continue
		}
		values := a.labelValues(matchers[:i:i], m.Name)
		if near := search.Closest(m.Value, values); near != "" && m.Type == labels.MatchEqual {
			return "Did you mean " + labels.MustNewMatcher(m.Type, m.Name, near).String() + "?", true
		}
		if len(values) > 0 {
			return "The cause is " + truncate.Short(m.String()) + "." + search.SomeValues(values) + " " + cure, false
		}
		if near := search.Closest(m.Name, a.labelNames(matchers[:i:i])); near != "" {
			return "There is no label " + m.Name + ". Did you mean " + near + "?", true
		}
		return "There is no label " + m.Name + ". " + cmp.Or(a.suggestName(matchers[:i:i], m, 0), cure), false
	}
	return cure, false
}

// explainStop looks for a similar value of a label that has gone on after the last line.
func (a *auditor) explainStop(matchers []*labels.Matcher, last int64) string {
	after := *a // The warning is right without this hint.
	after.interval = model.Interval{Start: last + 1, End: a.interval.End}
	for i, m := range matchers {
		others := slices.Delete(slices.Clone(matchers), i, i+1)
		unmatched := slices.DeleteFunc(after.labelValues(others, m.Name), m.Matches)
		if near := search.Closest(m.Value, unmatched); near != "" {
			return "Was it renamed to " + labels.MustNewMatcher(labels.MatchEqual, m.Name, near).String() + "?"
		}
		if cure := a.suggestName(others, m, last); cure != "" {
			return cure
		}
	}
	return "Check its shipper, and whether its labels have changed."
}
