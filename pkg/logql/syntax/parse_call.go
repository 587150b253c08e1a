package syntax

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// signature returns how a function is written. Arguments in brackets may be left out.
func signature(name string) string {
	f := functions[name]
	var params []string
	for _, p := range f.params {
		if p.preset != nil {
			p.name = "[" + p.name + "]"
		}
		params = append(params, p.name)
	}
	if f.joins {
		params = append(params, `"label", "separator", "source", ...`)
	}
	return name + "(" + strings.Join(params, ", ") + ")"
}

// parseCall reads one of functions, whose name and opening parenthesis are next.
func (p *parser) parseCall(name string) (SampleExpr, error) {
	p.take()
	p.take()
	f, call, usage := functions[name], &Call{Func: name}, "write "+signature(name)
	for i, param := range f.params {
		if p.peek().is(")") {
			if param.preset == nil {
				return nil, p.fail(p.peek(), name+" is missing an argument", usage)
			}
			break
		}
		if i > 0 && !p.accept(",") {
			return nil, p.unexpectedHint(usage, ",")
		}
		parseArg := p.parseVectorOperand
		if param.scalar {
			parseArg = p.parseScalarOperand
		}
		arg, err := parseArg(name)
		if err != nil {
			return nil, err
		}
		call.Args = append(call.Args, arg)
	}
	if f.joins {
		if err := p.parseJoined(call, usage); err != nil {
			return nil, err
		}
	}
	if !p.accept(")") {
		return nil, p.unexpectedHint(usage, ")")
	}
	return call, nil
}

func (p *parser) parseScalarOperand(function string) (SampleExpr, error) {
	t := p.peek()
	expr, err := p.parseExpr(0)
	if err != nil {
		return nil, err
	}
	if !IsScalar(expr) {
		return nil, p.fail(t, function+" takes a number here, not a vector", "did you mean scalar(...)?")
	}
	return expr, nil
}

// parseJoined reads the strings of label_join: a label, the separator, and more labels.
func (p *parser) parseJoined(call *Call, usage string) error {
	const separator = 1
	for p.accept(",") {
		t := p.peek()
		text, err := p.parseString("a string")
		if err != nil {
			return err
		}
		if len(call.Strings) != separator && (text == "" || !utf8.ValidString(text)) {
			return p.fail(t, t.describe()+" is not a valid label name", usage)
		}
		call.Strings = append(call.Strings, text)
	}
	if len(call.Strings) <= separator {
		return p.unexpectedHint(usage, ",")
	}
	return nil
}

const (
	errSubquery  = "LogQL has no subqueries"
	hintSubquery = "record the inner query with a recording rule, and query the result in Prometheus"
)

// substitutes has the functions of PromQL that LogQL lacks, by what to write in their place.
var substitutes = map[string]string{
	"count_over_time for lines, or sum_over_time with unwrap": "increase",
	"rate": "irate",
	"last_over_time(...) - first_over_time(...)":             "delta",
	"(last_over_time(...) - first_over_time(...)) / seconds": "deriv",
	"quantile_over_time(0.99, {...} | unwrap x [5m])":        "histogram_quantile quantile",
	"max_over_time({...} | unwrap __timestamp__ [5m])":       "timestamp ts_of_last_over_time",
	"min_over_time({...} | unwrap __timestamp__ [5m])":       "ts_of_first_over_time",
	"count_over_time(...) > bool 0":                          "present_over_time",
	"sum by (label) (count_over_time(...))":                  "count_values",
	"sgn(count by (...) (...))":                              "group",
	"topk":                                                   "limitk",
	"3.141592653589793":                                      "pi",
	"v * 57.29577951308232":                                  "deg",
	"v / 57.29577951308232":                                  "rad",
	"": "acos acosh asin asinh atan atanh cos cosh sin sinh tan tanh changes resets predict_linear holt_winters " +
		"double_exponential_smoothing day_of_year days_in_month histogram_avg histogram_count histogram_sum " +
		"histogram_fraction histogram_stddev histogram_stdvar info limit_ratio mad_over_time sort_by_label " +
		"sort_by_label_desc ts_of_max_over_time ts_of_min_over_time idelta",
}

// hintForCall returns the hint for an unknown name in front of arguments. A similar name would mislead someone who
// means a function of PromQL.
func hintForCall(name string) string {
	const lacked = "PromQL has it, but LogQL does not"
	for substitute, names := range substitutes {
		switch {
		case !slices.Contains(strings.Fields(names), name):
		case substitute == "":
			return lacked
		default:
			return lacked + ": write " + substitute
		}
	}
	return didYouMean(name, slices.Concat(aggregations, FunctionNames())...)
}
