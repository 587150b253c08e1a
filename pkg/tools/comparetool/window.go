package comparetool

import (
	"strconv"
	"time"

	"github.com/prometheus/common/model"

	"logstore/pkg/tools/client"
)

// window is the time range of the comparison, and the step of its metric queries.
type window struct {
	client.TimeRange
	step time.Duration
}

// maxPoints is the number of points that a series should not exceed.
const maxPoints = 250

// steps divide a day, so that Loki's splits by time move no point.
var steps = []time.Duration{
	time.Second, 5 * time.Second, 15 * time.Second, time.Minute, 5 * time.Minute, 15 * time.Minute,
	time.Hour, 3 * time.Hour, 12 * time.Hour,
}

func newWindow(span client.TimeRange) window {
	w := window{TimeRange: span}
	for _, w.step = range steps {
		if span.End.Sub(span.Start)/w.step <= maxPoints {
			break
		}
	}
	return w
}

// aligned returns the first and the last multiple of the step in the time range. Loki may align a range query, and
// would then read lines after the end, which only Loki has.
func (w window) aligned() (start, end time.Time) {
	start, end = w.Start.Add(w.step-1).Truncate(w.step), w.End.Truncate(w.step)
	if start.After(end) {
		start = end
	}
	return start, end
}

// builtIns returns the values of Grafana's own variables for a kind of query.
func (w window) builtIns(k kind) map[string]string {
	length := max(w.End.Sub(w.Start).Round(time.Second), time.Second)
	seconds := strconv.Itoa(int(length.Seconds()))
	step := model.Duration(w.step).String()
	auto := step
	if k == instantQuery {
		auto = seconds + "s"
	}
	return map[string]string{
		"__auto":          auto,
		"__interval":      step,
		"__interval_ms":   strconv.FormatInt(w.step.Milliseconds(), 10),
		"__rate_interval": model.Duration(4 * w.step).String(),
		"__range":         seconds + "s",
		"__range_s":       seconds,
		"__range_ms":      strconv.FormatInt(length.Milliseconds(), 10),
		"__from":          strconv.FormatInt(w.Start.UnixMilli(), 10),
		"__to":            strconv.FormatInt(w.End.UnixMilli(), 10),
	}
}
