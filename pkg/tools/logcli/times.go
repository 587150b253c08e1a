package logcli

import (
	"flag"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"logstore/internal/blocks"
	"logstore/internal/epoch"
	"logstore/internal/timetext"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// RangeFlags are the flags of a time range.
type RangeFlags struct {
	since    durationFlag
	from, to string
}

// durationFlag reads durations with days and weeks.
type durationFlag time.Duration

func (d *durationFlag) String() string { return model.Duration(*d).String() }
func (d *durationFlag) Set(text string) error {
	v, err := blocks.ParseDuration(text)
	*d = durationFlag(v)
	return err
}

// Register adds the flags to a set. since is the default length of the time range.
func (s *RangeFlags) Register(set *flag.FlagSet, since time.Duration) {
	s.since = durationFlag(since)
	set.Var(&s.since, "since", "start this long before -to (or now), unless -from is set: a `DURATION` such "+
		"as 15m, 24h or 7d")
	set.StringVar(&s.from, "from", "", "start of the time range, a `TIME`: 2h for two hours ago, yesterday, 14:00, "+
		"now-1d/d,\n"+
		"2026-01-31, 2026-01-31T12:00:00Z, seconds to nanoseconds since 1970, or a time copied from a log;\n"+
		"a time without a zone is local time")
	set.StringVar(&s.to, "to", "", "end of the time range (exclusive), a `TIME` like -from; now if not given;\n"+
		`"yesterday" means the end of that day, but a date such as 2026-01-31 means its start`)
}

// At returns the time range of the flags.
func (s *RangeFlags) At(now time.Time) (client.TimeRange, error) {
	out := client.TimeRange{Start: now.Add(-time.Duration(s.since)), End: now}
	var err error
	if s.to != "" {
		if out.End, err = parseTime(s.to, now, true); err != nil {
			return out, cli.Usagef("-to: %w", err)
		}
		out.Start = out.End.Add(-time.Duration(s.since))
	}
	if s.from != "" {
		if out.Start, err = parseTime(s.from, now, false); err != nil {
			return out, cli.Usagef("-from: %w", err)
		}
	}
	if !out.Start.Before(out.End) {
		return out, cli.Usagef("the time range is empty: it begins %s and ends %s", out.Start.Format(time.RFC3339), out.End.Format(time.RFC3339))
	}
	return out, nil
}

// inParts calls ask for a time range. If the store rejects it as too long, it bisects the range, in the order of a
// direction. The parts meet at multiples of a unit from the start on.
func inParts(whole client.TimeRange, unit time.Duration, direction string, ask func(client.TimeRange) error) error {
	err := ask(whole)
	half := (whole.End.Sub(whole.Start) / 2).Truncate(unit)
	if half == 0 || !client.TooLong(err) {
		return err
	}
	middle := whole.Start.Add(half)
	parts := []client.TimeRange{{Start: whole.Start, End: middle}, {Start: middle, End: whole.End}}
	if direction != client.Forward {
		slices.Reverse(parts)
	}
	for _, part := range parts {
		if err := inParts(part, unit, direction, ask); err != nil {
			return err
		}
	}
	return nil
}

// parseTime reads a time in the forms of logcli, or else in those of the web page. end says that the time ends a range.
func parseTime(text string, now time.Time, end bool) (time.Time, error) {
	return parseTimeIn(time.Local, text, now, end)
}

// parseTimeIn is parseTime with another zone for the times that name none.
func parseTimeIn(zone *time.Location, text string, now time.Time, end bool) (time.Time, error) {
	if text == "now" {
		return now, nil
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05.999999999", "2006-01-02 15:04:05.999999999", "2006-01-02T15:04", "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.ParseInLocation(layout, text, zone); err == nil {
			return t, nil
		}
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && n >= 0 {
		if len(text) <= 10 {
			return time.Unix(n, 0), nil
		}
		if unit, ok := epoch.UnitOf(float64(n)); ok {
			n = unit.Nanos(n)
		}
		return time.Unix(0, n), nil
	}
	if d, err := blocks.ParseDuration(strings.TrimPrefix(text, "now-")); err == nil && d >= 0 {
		return now.Add(-d), nil
	}
	if t, ok := timetext.Parse(text, now.In(zone), end); ok {
		return t, nil
	}
	const examples = "2h (ago), yesterday, 14:00, now-1d/d, 2026-01-31, 2026-01-31T12:00:00Z or 1769860800"
	return time.Time{}, fmt.Errorf("invalid time %q: use %s", text, examples)
}

// maxQuery limits a query that is read from the standard input, in bytes.
const maxQuery = 1 << 20

func readAll(r io.Reader) (string, error) {
	if r == nil {
		return "", cli.Usagef("there is no standard input")
	}
	text, err := io.ReadAll(io.LimitReader(r, maxQuery))
	return string(text), err
}
