package refeval

import (
	"hash/fnv"
	"math/rand/v2"
	"strings"

	"logstore/pkg/logql/logqltest/rangegen"
	"logstore/pkg/logql/syntax"
)

// withFunctions returns a metric query, sometimes inside functions, or a query of timestamps in its place. Its draws
// follow from the query's text, so that a seed keeps all its other lines and queries.
func (r Random) withFunctions(query string) string {
	h := fnv.New64a()
	_, _ = h.Write([]byte(query)) // never fails
	r.Rand = rand.New(rand.NewPCG(h.Sum64(), 2))
	switch k := r.IntN(8); {
	case k == 0:
		return r.TimestampQuery()
	case k == 1:
		return r.aroundCounts(2)
	case k == 2 && !strings.Contains(query, "std"): // A root would amplify the last digits of a deviation.
		// These functions make no step of a difference in the last digit.
		return strings.ReplaceAll(r.of("abs(X)", "sum(abs(X - 2))", "clamp(X, 1, 3)", "clamp_min(X, time() % 3)",
			"clamp_max(X, 2)", "absent(X)", "vector(scalar(X))", "X * (time() % 2)",
			"sqrt(clamp_min(X, 1))"), "X", "("+query+")")
	}
	return query
}

// aroundCounts returns nested functions of whole numbers, which both evaluators round alike.
func (r Random) aroundCounts(depth int) string {
	if depth == 0 {
		count := "count_over_time(" + r.Selector() + r.some(2, " "+r.lineFilter()) + " [" + r.of("1m", "5m") + "])"
		return r.of("", "sum", "sum"+r.grouping()) + "(" + count + ")"
	}
	in, other := r.aroundCounts(r.IntN(depth)), r.aroundCounts(0)
	switch name := r.of(syntax.FunctionNames()...); name {
	case "clamp":
		return "clamp(" + in + ", " + r.of("2", "time() % 7") + ", " + r.of("4", "scalar(max("+other+"))") + ")"
	case "round":
		return "round(" + in + r.of("", ", 2", ", 0.25") + ")"
	case "clamp_min", "clamp_max":
		return name + "(" + in + ", " + r.of("3", "scalar("+other+")") + ")"
	case "label_join":
		return "label_join(" + in + ", `" + r.of("x", "app") + "`, `-`, `" + r.name() + "`, `app`)"
	case "scalar":
		return "(" + in + r.of(" + ", " > ", " <= ") + "scalar(" + other + "))"
	case "time":
		return "(" + r.of("time() % 5 < "+in, in+" and on () minute() % 2 == 0", in+" * (time() % 3 > 1)") + ")"
	case "vector":
		return "vector(scalar(" + in + ") + time() % 2)"
	case "exp": // Large powers have no exact whole digits.
		return "exp(clamp_max(" + in + ", 3))"
	case "minute", "hour", "day_of_week", "day_of_month", "month", "year":
		return name + "(" + in + " * 1234567)"
	default:
		return r.of("", "", "max", "count"+r.grouping()) + "(" + name + "(" + in + r.of("", " - 2") + "))"
	}
}

// TimestampQuery returns a query that unwraps the times of entries. Most ask for a minimum or a maximum without
// reading lines, which the bounds of blocks may answer.
func (r Random) TimestampQuery() string {
	r = r.about()
	stages := r.of("", "", "", "", "", " | "+r.valueFilter(r.name()), " | drop "+r.name(), " "+r.lineFilter(),
		" | logfmt", " | label_format __timestamp__=status", " | drop __timestamp__")
	errors := r.some(4, " | __error__=``")
	if strings.Contains(stages, "label_format") {
		errors = " | __error__=``"
	}
	window := " [" + r.of("30s", "1m", "5m", "10m", "10m", "1h") + "]" + r.some(5, " offset "+r.of("20s", "-30s"))
	in := r.Selector() + stages + " | unwrap __timestamp__" + errors + window + ")"

	extreme, by := r.of("min", "max"), r.of(" by (app)", " by (app)", " by (i)", " by ()", r.grouping())
	switch r.IntN(8) {
	case 0:
		name := r.of(rangegen.Unwrapped...)
		if strings.HasPrefix(name, "std") { // The reference is not exact enough for a small deviation of large values.
			name = "last_over_time"
		}
		return rangegen.Open(r.Rand, name) + in
	case 1:
		return extreme + "_over_time(" + in
	case 2:
		return r.of(extreme, extreme, "min", "count") + by + " (" + extreme + "_over_time(" + in + ")"
	case 3:
		return "max_over_time(" + in + by + " - min_over_time(" + in + by
	}
	return r.of("", "time() - ") + extreme + "_over_time(" + in + by
}
