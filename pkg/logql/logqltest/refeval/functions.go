package refeval

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// call evaluates a function at one timestamp. It knows each function by its name, and not by the table of the parser.
func (q *Metric) call(c *syntax.Call, at int64) (out []Sample, isNumber bool, err error) {
	now := []Sample{{Value: float64(at/1e6) / 1000}}
	in := now
	var numbers []float64
	for i, arg := range c.Args {
		samples, _, err := q.At(arg, at)
		if err != nil {
			return nil, false, err
		}
		if i == 0 {
			in = samples
		} else {
			numbers = append(numbers, samples[0].Value)
		}
	}

	switch c.Func {
	case "time":
		return now, true, nil
	case "vector":
		return in, false, nil
	case "scalar":
		only := Sample{Value: math.NaN()}
		if len(in) == 1 {
			only.Value = in[0].Value
		}
		for _, s := range in {
			only.Counted = append(only.Counted, s.Counted...)
		}
		return []Sample{only}, true, nil
	case "absent":
		if len(in) == 0 {
			out = []Sample{{Value: 1}}
		}
		return out, false, nil
	case "label_join":
		out, err = join(in, c.Strings[0], c.Strings[1], c.Strings[2:])
		return out, false, err
	}
	if c.Func == "clamp" && numbers[0] > numbers[1] {
		return nil, false, nil
	}
	for _, s := range in {
		out = append(out, Sample{s.Labels, apply(c.Func, s.Value, numbers), s.Counted})
	}
	return out, false, nil
}

func join(in []Sample, name, separator string, sources []string) (out []Sample, _ error) {
	for _, s := range in {
		var values []string
		for _, source := range sources {
			values = append(values, s.Labels.Get(source))
		}
		s.Labels = labels.NewBuilder(s.Labels).Set(name, strings.Join(values, separator)).Labels()
		if slices.ContainsFunc(out, func(other Sample) bool { return labels.Equal(other.Labels, s.Labels) }) {
			return nil, ErrDuplicate
		}
		out = append(out, s)
	}
	return out, nil
}

// apply returns what a function makes of one value and the numbers behind it.
func apply(function string, v float64, numbers []float64) float64 {
	date := time.Unix(int64(math.Floor(v)), 0).UTC()
	switch function {
	case "abs":
		return max(v, -v)
	case "ceil":
		return -math.Floor(-v)
	case "floor":
		return math.Floor(v)
	case "round":
		unit := append(numbers, 1)[0]
		return unit * math.Floor(v/unit+0.5)
	case "sgn":
		if v > 0 || v < 0 {
			return min(1, max(-1, v*math.Inf(1)))
		}
		return v
	case "sqrt":
		return math.Sqrt(v)
	case "exp":
		return math.Exp(v)
	case "ln":
		return math.Log(v)
	case "log2":
		return math.Log2(v)
	case "log10":
		return math.Log10(v)
	case "clamp":
		return math.Max(math.Min(v, numbers[1]), numbers[0])
	case "clamp_min":
		return math.Max(v, numbers[0])
	case "clamp_max":
		return math.Min(v, numbers[0])
	case "minute":
		return float64(date.Minute())
	case "hour":
		return float64(date.Hour())
	case "day_of_week":
		return float64(date.Weekday())
	case "day_of_month":
		return float64(date.Day())
	case "month":
		return float64(date.Month())
	case "year":
		return float64(date.Year())
	}
	panic("BUG: unknown function " + function)
}
