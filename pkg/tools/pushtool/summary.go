package pushtool

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/internal/bytesize"
	"logstore/internal/english"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/logfile"
)

// stdinName is the name of the standard input in messages.
const stdinName = "standard input"

// timeSpan is from the oldest to the newest line. It is zero if there is none.
type timeSpan struct {
	first int64
	last  int64
}

func (s *timeSpan) add(at int64) {
	if s.first == 0 || at < s.first {
		s.first = at
	}
	s.last = max(s.last, at)
}

func (s *timeSpan) addStreams(streams []wire.PushStream) {
	for _, stream := range streams {
		for i := range stream.Entries {
			s.add(stream.Entries[i].Timestamp)
		}
	}
}

// text describes the span, with a space before it.
func (s *timeSpan) text(zone *time.Location) string {
	if s.first == 0 {
		return ""
	}
	out := " from " + time.Unix(0, s.first).In(zone).Format(time.DateTime)
	if s.last != s.first {
		out += " to " + time.Unix(0, s.last).In(zone).Format(time.DateTime)
	}
	return out
}

// inputSummary describes what was read from one input.
type inputSummary struct {
	name    string
	entries int
	// span covers the entries that have times of their own.
	span    timeSpan
	guesses []string
}

// pushSummaries are the summaries of the inputs that were read to their ends, in that order.
type pushSummaries []inputSummary

// describeGuesses says what was assumed for an input, and with counts also how its lines became entries.
func describeGuesses(g *logfile.Guesses, counts bool) []string {
	var out []string
	add := func(condition bool, text string) {
		if condition {
			out = append(out, text)
		}
	}
	if g.AdoptedZone != "" {
		out = append(out, "new times read as "+g.AdoptedZone+", to match when the lines are written (see -timezone)")
	} else if g.Zone != nil {
		out = append(out, "times read as "+zoneName(g.Zone))
	}
	add(g.AmbiguousZone != "", "the abbreviation "+g.AmbiguousZone+" matches several time zones (use -timezone)")
	add(g.Order != logfile.OrderUnknown, "dates read as "+orderNames[g.Order]+" (see -date-order)")
	add(g.Numbers, "numbers in the lines read as Unix timestamps (use -input=raw to disable this)")
	add(g.Year, "year inferred from when the file was last written")
	add(g.Day, "day inferred from when the file was last written")
	add(g.DayNamed, "day taken from the file's path")
	add(g.KeptUTF8, "lines in UTF-8 kept as they are, despite -encoding")
	add(g.Time, "no times found, so lines get the current time")
	add(g.Recoded, "bytes that are not UTF-8 read as Windows-1252 (see -encoding)")
	add(g.NoFirstLine && counts, "-first-line matched no line, so each line is an entry")
	add(g.NoFirstLine && !counts, "-first-line has matched no line so far, and each line is an entry until it does")
	add(counts && g.Untimed > 0,
		english.Plural(g.Untimed, "line")+" without a time given the time of the previous line")
	add(counts && g.Joined > 0, english.Plural(g.Joined, "more line")+" joined as continuations")
	return out
}

var orderNames = map[logfile.DateOrder]string{
	logfile.DayMonthYear: "day/month/year",
	logfile.MonthDayYear: "month/day/year",
	logfile.YearMonthDay: "year/month/day",
}

// finish records the summary of an input at its end.
func (s *pushSource) finish(c *logConverter, g logfile.Guesses) {
	c.summary.name = c.name
	if c.summary.entries > 0 && !c.exported {
		c.summary.guesses = describeGuesses(&g, true)
	}
	s.p.summaries = append(s.p.summaries, c.summary)
}

// tellGuesses says what has been assumed for a followed file since the last call.
func (c *logConverter) tellGuesses(g logfile.Guesses) {
	for _, guess := range describeGuesses(&g, false) {
		c.tellOnce(guess)
	}
}

func (c *logConverter) tellOnce(guess string) {
	if !c.p.flags.quiet && !c.exported && !slices.Contains(c.summary.guesses, guess) {
		c.summary.guesses = append(c.summary.guesses, guess)
		c.p.io.Notef("%s: %s", c.name, guess)
	}
}

// report prints a line for each of several inputs, and then the total. The total has the guesses that hold for all
// inputs, and the times of the stored lines if the store has refused none.
func (p *pusher) report() {
	var common []string
	timed, seen := false, false
	for _, in := range p.summaries {
		if len(p.summaries) > 1 {
			p.io.Notef("%s: read %s%s%s", in.name, english.Plural(in.entries, "line"), in.span.text(p.flags.location),
				commaList(in.guesses))
		}
		if in.entries == 0 {
			continue
		}
		if !seen {
			common, seen = slices.Clone(in.guesses), true
		}
		common = slices.DeleteFunc(common, func(guess string) bool {
			counted := guess[0] <= '9' && len(p.summaries) > 1
			return counted || !slices.Contains(in.guesses, guess)
		})
		timed = timed || in.span.first != 0
	}
	span, name := "", ""
	if timed && p.refused.requests == 0 {
		span = p.span.text(p.flags.location)
	}
	if len(p.summaries) == 1 && p.summaries[0].name != stdinName {
		name = fmt.Sprintf(" (%s)", p.summaries[0].name)
	}
	p.io.Notef("pushed %s%s%s, %s, in %s%s", english.Plural(p.stored, "line"), span, commaList(common),
		bytesize.ShortLimit(int64(p.bytes)), english.Plural(p.requests, "request"), name)
}

// commaList returns the texts, each with a comma before it.
func commaList(texts []string) string {
	return strings.Join(append([]string{""}, texts...), ", ")
}
