package refeval

import "logstore/pkg/logql/logqltest/rangegen"

// This file draws queries as dashboards write them, which the optimizer rewrites.

// IdleStage returns a stage that keeps and leaves alone every entry, or one that only looks as if it did.
func (r Random) IdleStage() string {
	name := r.name()
	expression := r.of(".*", "(?i).*", "^(.*)$", ".*.*", "a|.*", "(?-s:.*)", "(?i)", ".*7?", "a*", "^.*$.")
	all := name + "=~`" + expression + "`"
	other := r.of(r.valueFilter(r.name()), "n > 5", "__error__!=``", "__error__=``")
	switch r.IntN(6) {
	case 0:
		// Right after drop or keep, a negation would be a condition of the last label.
		return "|= ``" + r.of("", " or `zzz`", " |= `zzz` or ``", " != ``", " |> ``", " != `zzz` or ``")
	case 1:
		return r.of("|~", "|~", "|= `` !~") + " `" +
			r.of("", "(?i)", "(?i)()", "^.*$", "zzz|", "^$", "^z*$", `\bz*`, "z*7") + "`"
	case 2:
		return "| " + all
	case 3:
		return "| " + r.of(all+r.of(" or ", " and ")+other, other+r.of(" or ", " and ")+all)
	case 4:
		return "| " + r.of("__error__=``", "__error__!=`LabelFilterErr`", "__error__=~`.*` | drop __error_details__")
	}
	return "| drop " + r.of("__error__, __error_details__", "__error__, __error_details__, "+name) + " | " + all
}

// Panel returns a vector aggregation, and the range aggregation that it has once in its text.
func (r Random) Panel() (query, inner string) {
	r = r.about()
	inner = r.Selector() + r.some(2, " "+r.IdleStage()) + r.of(" "+r.parser(), " "+r.parser(), r.Stages(3))
	inner += r.some(4, " | keep n, app, "+r.name()) + r.some(2, " "+r.IdleStage())
	errors := r.of("", " | __error__=``", " | __error__=``")
	window := " [" + r.of("30s", "1m", "5m", "10m") + "])"

	op := r.of("max", "min", "avg", "sum", "count", "stddev")
	switch r.IntN(5) {
	case 0:
		inner = rangegen.Open(r.Rand, rangegen.OfLines...) + inner + errors + window
	case 1:
		inner = rangegen.Open(r.Rand, rangegen.Unwrapped...) + inner + " | unwrap n" + errors + window
	default:
		op = r.of("max", "min", "avg")
		inner = r.of(op, op, op, "max") + "_over_time(" + inner + " | unwrap n" + errors + window
	}
	query = op + r.of("", r.grouping(), r.grouping(), " by (app)", " by (__error__)") + " (" + inner + ")"
	if r.IntN(4) == 0 {
		query = r.of("count", "count", "sum") + r.some(2, " by (app)") + " (" + query + ")"
	}
	return query, inner
}
