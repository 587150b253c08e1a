package mcp

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	prommodel "github.com/prometheus/common/model"

	"logstore/internal/epoch"
	"logstore/internal/truncate"
)

// ErrRefused matches the errors of calls that the agent can correct.
var ErrRefused = errors.New("the call is refused")

type refusal string

func (r refusal) Error() string        { return string(r) }
func (r refusal) Is(target error) bool { return target == ErrRefused }

func refuse(format string, args ...any) error { return refusal(fmt.Sprintf(format, args...)) }

// arguments are the arguments of a call, as text: models write 20 and "20" alike. It keeps the first error.
type arguments struct {
	values map[string]string
	err    error
}

// readArguments refuses arguments that the tool does not have. To ignore one would give a result for another question.
func readArguments(t *tool, raw json.RawMessage) *arguments {
	a := &arguments{values: map[string]string{}}
	var values map[string]any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if len(raw) > 0 && decoder.Decode(&values) != nil {
		a.fail("the arguments must be a JSON object")
	}
	known := t.parameters()
	for name, value := range values {
		if _, ok := known[name]; !ok {
			names := strings.Join(t.parameterNames(), ", ")
			a.fail("%s has no argument %q; valid arguments: %s", t.name, truncate.Name(name), names)
			continue
		}
		switch value.(type) {
		case nil:
		case string, json.Number, bool:
			a.values[name] = strings.TrimSpace(fmt.Sprint(value))
		default:
			a.fail("%s must be of type %s", name, known[name].Type)
		}
	}
	return a
}

func (a *arguments) fail(format string, args ...any) {
	if a.err == nil {
		a.err = refuse(format, args...)
	}
}

func (a *arguments) text(name string) string { return a.values[name] }

// number returns an argument that must be least or more. A value above most counts as most.
func (a *arguments) number(name string, fallback, least, most int) int {
	text := a.values[name]
	if text == "" {
		return fallback
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || !(n >= float64(least)) {
		a.fail("%s must be a number of at least %d, not %q", name, least, truncate.Name(text))
		return fallback
	}
	return int(min(n, float64(most)))
}

func (a *arguments) flag(name string) bool {
	on, err := strconv.ParseBool(a.values[name])
	if err != nil && a.values[name] != "" {
		a.fail("%s must be true or false, not %q", name, truncate.Name(a.values[name]))
	}
	return on
}

// time returns a time in nanoseconds.
func (a *arguments) time(name string, fallback int64, now time.Time) int64 {
	text := a.values[name]
	if text == "" {
		return fallback
	}
	t, ok := parseTime(text, now)
	if !ok || t.Before(time.Unix(0, 0)) || t.After(time.Unix(0, maxTime)) {
		a.fail("invalid %s %q: use a time such as %s, or 15m for 15 minutes ago", name, truncate.Name(text),
			now.UTC().Format(time.RFC3339))
		return fallback
	}
	return t.UnixNano()
}

// maxTime is the last time that a call may name, in the year 2096. Sums of two times do not overflow.
const maxTime = 4e18

var timeLayouts = []string{
	time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly,
}

// parseTime reads RFC 3339, where the zone defaults to UTC, a number since 1970, or a time before now: 15m, -15m,
// now-15m or "15m ago".
func parseTime(text string, now time.Time) (time.Time, bool) {
	if text == "now" {
		return now, true
	}
	ago := strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(text, "now"), "-"), " ago")
	if d, err := prommodel.ParseDuration(ago); err == nil {
		return now.Add(-time.Duration(d)), true
	}
	if number, err := strconv.ParseFloat(text, 64); err == nil {
		unit, ok := epoch.UnitOf(number)
		if whole, err := strconv.ParseInt(text, 10, 64); err == nil && ok {
			return time.Unix(0, unit.Nanos(whole)), true
		}
		return time.UnixMicro(int64(number * float64(unit.Length) / 1e3)), ok
	}
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}
