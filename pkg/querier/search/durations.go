package search

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// Each service writes its durations in its own way, so a comparison of durations may find the lines of some services
// and look complete. One sample of all lines would show only the busiest services, so each service gets its own.

const (
	// maxServices bounds the services whose newest lines are read, and concurrentLookups those that are read at a time.
	maxServices       = 50
	concurrentLookups = 8
	linesPerService   = 50
	// Fractions are likely to count seconds if most of them are below fewSeconds.
	fewSeconds = 5
	// Numbers are likely to count a smaller unit if most of them exceed slowMilliseconds.
	slowMilliseconds = 10_000
	durationLabel    = "__duration"
)

// The notes on services. Each is followed by a list of the services.
const (
	unitInDoubt = "These durations may have another unit, so lines may be missing or wrongly found. " +
		"Compare the field with a bare number instead"
	otherField = "These services are left out, since the field may measure something else or have another unit. " +
		"Search for it by its name"
	noDuration = "These services may be left out, since no duration is recognised in their newest lines"
)

// checkServices names the services whose durations a comparison may miss.
func (c *check) checkServices() {
	look := c.glance()
	if len(c.others) == 0 {
		look.interval = c.interval // Without other terms, a sample ends at its first lines.
	}
	services := look.labelValues(searchexpr.ServiceName)
	if len(services) > maxServices {
		services = look.busiestServices(c.others)
	}
	if len(services) > maxServices {
		c.note("The durations of only %d of the %d services were checked for their units.", maxServices, len(services))
		services = services[:maxServices]
	}

	notes, examples := make([]string, len(services)), make([]string, len(services))
	var group errgroup.Group
	group.SetLimit(concurrentLookups)
	for i, service := range services {
		group.Go(func() error {
			own := *look
			query := own.query(append(c.others, searchexpr.ServiceName+":"+searchexpr.Phrase(service))...)
			query = withStages(query, &syntax.Extract{Label: durationLabel, Name: c.term.Typed})
			notes[i], examples[i] = judgeDurations(own.newest(query, linesPerService))
			return own.err
		})
	}
	if err := group.Wait(); err != nil {
		c.note("The durations of some services could not be checked for their units: %v", err)
	}

	// A bare number in the search is compared with bare numbers as they are.
	assumesUnit := c.test.Bounds[0].Unit == searchexpr.Duration
	if assumesUnit && (slices.Contains(notes, takenAs) || slices.Contains(notes, unitInDoubt)) {
		c.note(takenAs, c.name(), "milliseconds")
	}
	for _, note := range []string{unitInDoubt, otherField, noDuration} {
		var named []string
		for i, service := range services {
			if notes[i] == note {
				named = append(named, service+examples[i])
			}
		}
		if named != nil && (note != unitInDoubt || assumesUnit) {
			c.note("%s: %s.", note, strings.Join(named, ", "))
		}
	}
}

// busiestServices returns the services that have lines with some terms, those with the most lines first.
func (l *lookups) busiestServices(terms []string) (services []string) {
	if l.err != nil {
		return nil
	}
	length, end := l.interval.End-l.interval.Start, l.interval.End
	text := fmt.Sprintf("sort_desc(sum by (%s) (count_over_time(%s [%dns])))",
		searchexpr.ServiceName, l.query(terms...), length)
	expr, err := syntax.Parse(text)
	var res engine.Result
	if err == nil {
		query := engine.Query{Text: text, Expr: expr, Start: end, End: end}
		res, err = l.querier.Query(l.ctx, engine.MetricRequest{Query: query, Instant: true})
	}
	l.err = err
	vector, _ := res.Value.(engine.Vector)
	for _, series := range vector {
		if name := series.Labels.Get(searchexpr.ServiceName); name != "" {
			services = append(services, name)
		}
	}
	return services
}

// mentionsTime matches a measured length of time in any notation, and the header of MySQL's slow queries.
var mentionsTime = regexp.MustCompile(
	`\b\d[\d.]* ?[mnuµ]?s\b|\b\d+\.\d+ ?(?:secs?|seconds)\b|[a-z]_?[tT]ime"?[:=] ?\d{1,6}\b`)

// judgeDurations returns the note that the lines of a service need, if any, and a field that shows the reason.
func judgeDurations(streams engine.Streams) (note, example string) {
	var largest float64
	var bare, unread string
	var numbers, small, large int
	var compared, fraction, timed bool
	for _, stream := range streams {
		found := stream.Labels.Get(durationLabel) != ""
		compared = compared || found
		for i := range stream.Entries {
			line := stream.Entries[i].Line
			e := meaning.Read(line, stream.Labels)
			d := e.Duration()
			shown := fmt.Sprintf(" (%s=%s)", d.Name, truncate.Prefix(d.Value, 20))

			q, isNumber := searchexpr.ParseQuantity(d.Value)
			switch {
			case d.Value == "":
				timed = timed || e.Request().Status != "" || mentionsTime.MatchString(line)
			case isNumber && !d.HasUnit && (found || logline.MayGiveLatency([]byte(d.Name))):
				fraction = fraction || q.Value != math.Trunc(q.Value)
				if numbers++; q.Value < fewSeconds {
					small++
				} else if q.Value > slowMilliseconds {
					large++
				}
				if q.Value >= largest {
					largest, bare = q.Value, shown
				}
			case !found:
				unread = cmp.Or(unread, shown)
			}
		}
	}

	switch {
	case bare != "" && !compared:
		return otherField, bare
	case largest >= logline.ManyMilliseconds, 2*large > numbers, fraction && 2*small > numbers:
		return unitInDoubt, bare
	case bare != "":
		return takenAs, ""
	case compared:
		return "", ""
	case unread != "":
		return otherField, unread
	case timed:
		return noDuration, ""
	}
	return "", ""
}
