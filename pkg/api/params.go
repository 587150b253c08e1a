package api

import (
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/epoch"
	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

const (
	defaultLimit = 100
	defaultSince = time.Hour
	// labelsSince is how far requests for labels and series look back.
	labelsSince = 6 * time.Hour
	// earliest and latest are the limits of times in requests, in nanoseconds: 1896 and 2116. There are no logs
	// beyond, and windows, offsets and steps can be added without overflow.
	earliest, latest = -1 << 61, 1 << 62
)

// parseTime reads a time. Numbers of 13 digits are milliseconds and those of 16 digits microseconds, as clients written
// for JavaScript or Prometheus send them: as nanoseconds they would be minutes or days of 1970. Other integers are
// seconds up to ten digits, and nanoseconds beyond. Other numbers with a dot are seconds with a fraction to the
// millisecond. Everything else is RFC 3339.
func parseTime(s string) (int64, error) {
	if strings.Contains(s, ".") {
		if f, err := strconv.ParseFloat(s, 64); err == nil {
			if unit, ok := epoch.UnitOf(f); ok && unit.Length < time.Second && f < math.MaxInt64 {
				return unit.Nanos(int64(math.Round(f))), nil
			}
			sec, frac := math.Modf(f)
			ms := int64(math.Round(frac * 1000))
			return inNanos(sec, ms*int64(time.Millisecond)), nil
		}
	}
	n, err := strconv.ParseInt(s, 10, 64)
	if err == nil {
		digits := strings.TrimPrefix(s, "+")
		if len(digits) <= 10 {
			return inNanos(float64(n), 0), nil
		}
		if unit, ok := epoch.UnitOf(float64(n)); ok && digits[0] != '0' { // leading zeros say that it is nanoseconds
			return unit.Nanos(n), nil
		}
		return n, nil
	}
	t, timeErr := time.Parse(time.RFC3339Nano, s)
	if timeErr != nil {
		return 0, fmt.Errorf("%w (expected nanoseconds or seconds since 1970, or RFC 3339)", err)
	}
	return inNanos(float64(t.Unix()), int64(t.Nanosecond())), nil
}

// inNanos converts seconds and nanoseconds to nanoseconds, and saturates on overflow.
func inNanos(sec float64, nanos int64) int64 {
	const most = math.MaxInt64/int64(time.Second) - 1
	switch {
	case sec > float64(most):
		return math.MaxInt64
	case sec < -float64(most):
		return math.MinInt64
	}
	return int64(sec)*int64(time.Second) + nanos
}

// params reads the parameters of a request and keeps the first error.
type params struct {
	form url.Values
	now  int64
	err  error
}

func (a *API) params(r *http.Request) *params {
	return &params{form: r.Form, now: a.deps.Now().UnixNano()}
}

// fail keeps an error unless there is one.
func (p *params) fail(err error) {
	if p.err == nil {
		p.err = err
	}
}

// time reads a time and clamps it to earliest and latest.
func (p *params) time(name string, def int64) int64 {
	return min(max(p.anyTime(name, def), earliest), latest)
}

func (p *params) anyTime(name string, def int64) int64 {
	s := p.form.Get(name)
	if s == "" {
		return def
	}
	t, err := parseTime(truncate.Short(s))
	if err != nil {
		p.fail(badRequest("could not parse '%s' parameter: %v", name, err))
	}
	return t
}

// bounds reads the parameters start, end and since. The argument is the default of since. start defaults to since
// before the earlier of end and now.
func (p *params) bounds(since time.Duration) (start, end int64) {
	end = p.anyTime("end", p.now)
	if s := p.form.Get("since"); s != "" {
		d, err := prommodel.ParseDuration(truncate.Short(s))
		if err != nil {
			p.fail(badRequest("could not parse 'since' parameter: %v", err))
		}
		since = time.Duration(d)
	}
	start = p.anyTime("start", max(min(end, p.now), earliest)-int64(since))
	if end < start {
		p.fail(badRequest("end timestamp must not be before or equal to start time"))
	}
	if end-start < 0 {
		p.fail(badRequest("the query time range is too long: more than 292 years lie between start and end"))
	}
	return min(max(start, earliest), latest), min(max(end, earliest), latest)
}

// interval is bounds as a half-open interval; equal bounds select that one timestamp.
func (p *params) interval(since time.Duration) model.Interval {
	start, end := p.bounds(since)
	return model.Interval{Start: start, End: max(end, start+1)}
}

// seriesInterval reads the bounds of a request for series. Its end is inclusive and is rounded up to the millisecond,
// the unit of the index, as Loki does.
func (p *params) seriesInterval() model.Interval {
	start, end := p.bounds(labelsSince)
	if rest := end % int64(time.Millisecond); rest > 0 {
		end += int64(time.Millisecond) - rest
	}
	return model.Interval{Start: start, End: max(end, start) + 1}
}

// checkList refuses the values of a header or parameter that is split into a list, if they are longer than a query may
// be. The work for each stream, or for each frame of a tail, grows with such a list.
func checkList(name string, values ...string) error {
	size := 0
	for _, value := range values {
		size += len(value)
	}
	if size > syntax.MaxQueryLength {
		return badRequest("%s has %d bytes, but only %d are allowed", name, size, syntax.MaxQueryLength)
	}
	return nil
}

func (p *params) int(name string, def int) int {
	s := p.form.Get(name)
	if s == "" {
		return def
	}
	n, err := strconv.Atoi(truncate.Short(s))
	if err != nil {
		p.fail(badRequest("%v (parameter %s)", err, name))
	}
	return n
}

// limit reads a limit, which must be above 0.
func (p *params) limit(name string, def int) int {
	n := p.int(name, def)
	if n < 1 {
		p.fail(badRequest("limit must be a positive value"))
	}
	return n
}

func (p *params) direction() model.Direction {
	switch s := p.form.Get("direction"); strings.ToLower(s) {
	case "", "backward":
	case "forward":
		return model.Forward
	default:
		p.fail(badRequest("invalid direction '%s'", truncate.Short(s)))
	}
	return model.Backward
}

// duration reads float seconds or a duration such as 5m or 250ms.
func (p *params) duration(name string, def time.Duration) time.Duration {
	s := truncate.Short(p.form.Get(name))
	if s == "" {
		return def
	}
	if f, err := strconv.ParseFloat(s, 64); err == nil {
		ns := f * float64(time.Second)
		if math.IsNaN(ns) || ns >= math.MaxInt64 || ns < math.MinInt64 {
			p.fail(badRequest("cannot parse %q to a valid duration. It overflows int64", s))
			return def
		}
		return time.Duration(ns)
	}
	d, err := prommodel.ParseDuration(s)
	if err != nil {
		p.fail(badRequest("cannot parse %q to a valid duration", s))
		return def
	}
	return time.Duration(d)
}

func (p *params) step(start, end int64) time.Duration {
	step := p.duration("step", time.Duration(max(1, (end-start)/250/int64(time.Second)))*time.Second)
	if step <= 0 {
		p.fail(badRequest("zero or negative query resolution step widths are not accepted. Try a positive integer"))
	} else if (end-start)/int64(step) > querier.MaxPoints { // log queries are held to it too
		p.fail(badRequest("exceeded maximum resolution of 11,000 points per time series. Try increasing the value of the step parameter"))
	}
	return step
}

// query parses the parameter of that name. The result has no time range yet.
func (p *params) query() engine.Query {
	query := engine.Query{Text: p.form.Get("query")}
	if err := query.Parse(); err != nil {
		p.fail(err)
	}
	return query
}

func (p *params) selector() []*labels.Matcher {
	matchers, err := syntax.ParseSelector(p.form.Get("query"))
	if err != nil {
		p.fail(err)
	}
	return matchers
}
