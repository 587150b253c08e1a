package search

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file finds what is guessed about the durations of a service. durations_note.go words the result.

// guess is a bare number of a field, and the unit in which it is read.
type guess struct {
	field string
	value string
	unit  time.Duration
}

// durationCheck collects the doubts about the entries of one service.
type durationCheck struct {
	service string
	stages  syntax.DurationLabels
	// usesUnits is false if bare numbers are compared as they are written.
	usesUnits bool

	lines int
	// examples has a field that shows the reason of each doubt.
	examples map[doubt]string
	// guesses has one value for each field and unit.
	guesses []guess
	tally   logline.UnitTally
	// compared counts the durations of each field, and farBelow those of them that another field far exceeds.
	compared map[string]int
	farBelow map[string]int
	// timed is set if a line without a duration seems to have one.
	timed bool
	// loggerHasUnit is set if the unit of a guess depends on the size of its number.
	loggerHasUnit bool
}

// mentionsTime matches a measured length of time in any notation, and the header of MySQL's slow queries.
var mentionsTime = regexp.MustCompile(
	`\b\d[\d.]* ?[mnuµ]?s\b|\b\d+\.\d+ ?(?:secs?|seconds)\b|[a-z]_?[tT]ime"?[:=] ?\d{1,6}\b`)

// partlyCheckedNote says that there are too many services to check them all.
func partlyCheckedNote(services int) string {
	return fmt.Sprintf("The store checked only %d of the %d services for durations that may be misread.",
		maxServices, services)
}

// checkDurations names the services whose durations may be misread or missed, among the lines of some terms. usesUnits
// is false if bare numbers are compared as they are written.
func (a *adviser) checkDurations(look lookups, terms []string, usesUnits bool) {
	if a.checkedDurations {
		return
	}
	a.checkedDurations = usesUnits
	samples, err := a.sampleServices(look, terms)
	if len(samples) > maxServices {
		a.note("%s", partlyCheckedNote(len(samples)))
	}
	if err != nil {
		a.note("Some services could not be checked for durations that may be misread: %v", err)
	}

	stages := syntax.DurationLabelsOf(look.query().Stages)
	var checks []*durationCheck
	for i := range samples {
		c := &durationCheck{
			service:   samples[i].name,
			stages:    stages,
			usesUnits: usesUnits,
			examples:  map[doubt]string{},
			compared:  map[string]int{},
			farBelow:  map[string]int{},
		}
		c.addAll(samples[i].streams)
		checks = append(checks, c)
	}

	// The further lookups may read their whole time range, so they get only the range that the search has read.
	if a.part != nil && a.part.pipes.Written == nil {
		look.interval = a.first.searched
	}
	addOlderDurations(look, terms, checks)
	for _, c := range checks {
		if c.loggerHasUnit && c.inTwoUnits() == nil {
			c.addOtherUnits(look, terms)
		}
		c.conclude()
	}
	a.noteDurations(checks)
}

// addOlderDurations looks further back for the services whose newest lines have no duration.
func addOlderDurations(look lookups, terms []string, checks []*durationCheck) {
	untimed := map[string]*durationCheck{}
	for _, c := range checks {
		if c.lines == linesPerService && len(c.compared) == 0 {
			untimed[c.service] = c
		}
	}
	if len(untimed) == 0 {
		return
	}
	lines := look.linesOfServices(append(slices.Clip(terms), "duration:*"), slices.Sorted(maps.Keys(untimed))...)
	for stream, entry := range (&serviceSample{streams: look.newestStored(lines, sampleLines)}).entries {
		if c := untimed[stream.Get(searchexpr.ServiceName)]; c != nil {
			c.add(stream, entry)
		}
	}
}

// addOtherUnits adds a line in each unit that the newest lines lack. Few lines may have it, such as health checks.
func (c *durationCheck) addOtherUnits(look lookups, terms []string) {
	lines := withField(look.linesOfServices(terms, c.service), unitLabel, logline.Duration.String(), syntax.ToUnit)
	// The note is right without these lines, so errors are ignored.
	res, _ := look.querier.Query(look.ctx, engine.CountRequest(lines, look.interval, unitLabel))
	counts, _ := res.Value.(engine.Vector)
	for i := range counts {
		symbol := counts[i].Labels.Get(unitLabel)
		unit := logline.UnitOfSymbol(symbol)
		if unit == 0 || slices.ContainsFunc(c.guesses, func(g guess) bool { return g.unit == unit }) {
			continue
		}
		inUnit := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchEqual, unitLabel, symbol)}
		c.addAll(look.newestStored(syntax.WithStages(lines, &syntax.LabelFilterStage{Filter: inUnit}), 1))
	}
}

func (c *durationCheck) addAll(streams engine.Streams) {
	for stream, entry := range (&serviceSample{streams: streams}).entries {
		c.add(stream, entry)
	}
}

func (c *durationCheck) doubt(d doubt, example string) {
	c.examples[d] = cmp.Or(c.examples[d], example)
}

func pair(name, value string) string {
	return name + "=" + truncate.Prefix(strings.TrimSpace(value), 20)
}

func (c *durationCheck) add(stream labels.Labels, entry *engine.LogEntry) {
	check := func(l labels.Label) {
		switch valid := new(logline.Statement).Add(l.Name, l.Value); {
		case valid:
		case l.Name == logline.DurationUnitLabel:
			c.doubt(invalidUnit, pair(l.Name, l.Value))
		default:
			c.doubt(invalidField, pair(l.Name, l.Value))
		}
	}
	stream.Range(check)
	entry.Metadata.Range(check)
	if c.stages.States() {
		entry.Parsed.Range(check)
	}

	c.lines++
	line := storedLine(entry)
	l, stated := pipeline.DurationAfter(c.stages, stream, entry.Metadata, entry.Parsed, line)
	field := string(l.Field)
	example := pair(field, string(l.Value))
	if l.HasLength() {
		c.compared[field]++
		c.tally.Add(&l)
	}
	if isChosen := stated.Field != "" || c.stages.Duration; l.HasLength() && field != "" && !isChosen {
		if longer := new(logline.Reader).FarLongerField([]byte(line), &l); longer != "" {
			c.farBelow[field]++
			c.doubt(farBelowOther, example+" beside "+truncate.Prefix(longer, 60))
		}
	}

	switch {
	case l.Source == logline.NoUnit && stated.Field != "":
		c.doubt(noStatedField, pair(logline.DurationFieldLabel, stated.Field))
	case l.Source == logline.NoUnit:
		c.timed = c.timed || mentionsTime.MatchString(line) || meaning.Read(line, entry.Metadata).Request().Status != ""
	case l.Skipped && l.IsStep:
		c.doubt(otherField, example)
	case l.IsStep:
		c.doubt(onlyStep, example)
	case l.Number == 0: // It fits any unit.
	case l.Skipped:
		c.doubt(unitUnknown, example)
	case l.HasGuessedUnit() && (c.usesUnits || l.Form != logline.AsWritten):
		c.loggerHasUnit = c.loggerHasUnit || logline.LoggerHasUnit([]byte(line))
		if !slices.ContainsFunc(c.guesses, func(g guess) bool { return g.field == field && g.unit == l.Unit }) {
			c.guesses = append(c.guesses, guess{field, string(l.Value), l.Unit})
		}
	}
}

// inTwoUnits returns two guesses about one field, or nil. Milliseconds, which are only assumed, come last.
func (c *durationCheck) inTwoUnits() []guess {
	for _, first := range c.guesses {
		for _, second := range c.guesses {
			if first.field == second.field && first.unit != second.unit && first.unit != time.Millisecond {
				return []guess{first, second}
			}
		}
	}
	return nil
}

// conclude adds the doubts that concern all entries together, and removes those that others dispel.
func (c *durationCheck) conclude() {
	switch both := c.inTwoUnits(); {
	case both != nil:
		c.doubt(twoUnits, describeGuesses(both))
	case c.guesses == nil:
	case c.tally.InDoubt():
		c.doubt(unitUnlikely, describeGuesses(c.guesses))
	default:
		c.doubt(unitGuessed, describeGuesses(c.guesses))
	}

	isUsual := false
	for field, lines := range c.farBelow {
		isUsual = isUsual || 2*lines > c.compared[field]
	}
	if !isUsual {
		delete(c.examples, farBelowOther)
	}
	if len(c.compared) > 0 { // Most services also write lines that are not about their work.
		delete(c.examples, otherField)
		delete(c.examples, noStatedField)
	} else if c.timed && len(c.examples) == 0 {
		c.doubt(noDuration, "")
	}
}

func describeGuesses(guesses []guess) string {
	const shown = 2
	var texts []string
	for _, g := range guesses[:min(len(guesses), shown)] {
		texts = append(texts, fmt.Sprintf("%s as %s", pair(g.field, g.value), nameOfUnit(g.unit)))
	}
	return strings.Join(texts, ", ")
}

// comparesDuration reports whether a node has a term about the duration.
func comparesDuration(n *searchexpr.Node) bool {
	for leaf := range searchexpr.Leaves(n) {
		if leaf.Term != nil && leaf.Term.IsDuration() {
			return true
		}
	}
	return false
}
