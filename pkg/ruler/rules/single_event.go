package rules

import (
	"cmp"
	"fmt"
	"time"

	"github.com/prometheus/common/model"

	"logstore/pkg/logql/syntax"
)

// MissedEvents returns a warning for each rule that asks for any line, as with > 0, but whose `for` is too long for a
// single line. Such a rule is valid: it fires if lines keep coming.
func (g *Group) MissedEvents(defaultInterval time.Duration) []error {
	var warnings []error
	for i := range g.Rules {
		r := &g.Rules[i]
		expr, err := syntax.Parse(r.Expr)
		if err != nil {
			continue
		}
		message := missedEventWarning(expr, time.Duration(r.For), cmp.Or(time.Duration(g.Interval), defaultInterval))
		if message == "" {
			continue
		}
		warnings = append(warnings, &Error{
			position: cmp.Or(r.positions["for"], r.position),
			Group:    g.Name,
			Rule:     i + 1,
			RuleName: r.Name(),
			Message:  message,
		})
	}
	return warnings
}

// missedEventWarning returns the warning of MissedEvents for one rule, or "". hold is the rule's `for`.
func missedEventWarning(expr syntax.Expr, hold, interval time.Duration) string {
	window := anyLineWindow(expr)
	// At least window/interval evaluations see a line. The alert is pending from the first of them to the last.
	pending := max(0, window.Truncate(interval)-interval)
	if window == 0 || hold <= pending {
		return ""
	}

	outcome := "never fires this alert"
	if hold < window {
		outcome = fmt.Sprintf("may not fire this alert at an interval of %s", model.Duration(interval))
	}
	return fmt.Sprintf(`a single line %s: it leaves the range [%s] before "for: %s" has passed. `+
		`Remove "for" if one line should be enough`, outcome, model.Duration(window), model.Duration(hold))
}

// mirrored has the comparisons that change when their operands are swapped.
var mirrored = map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<="}

// anyLineWindow returns for how long a single line satisfies a comparison such as > 0. For other expressions it
// returns 0.
func anyLineWindow(expr syntax.Expr) time.Duration {
	e, ok := expr.(*syntax.BinaryExpr)
	switch {
	case !ok || e.ReturnBool:
		return 0
	case e.Op == "or":
		return max(anyLineWindow(e.Left), anyLineWindow(e.Right))
	case syntax.IsSetOperator(e.Op):
		return anyLineWindow(e.Left)
	}

	value, op, other := e.Left, e.Op, e.Right
	if _, swapped := value.(*syntax.Literal); swapped {
		value, op, other = other, cmp.Or(mirrored[op], op), value
	}
	switch threshold, ok := other.(*syntax.Literal); {
	case ok && threshold.Value == 0 && (op == ">" || op == "!="):
		return positiveWindow(value, false)
	case ok && threshold.Value == 1 && op == ">=":
		return positiveWindow(value, true)
	}
	return 0
}

// positiveWindow returns for how long a single line makes a value positive, or 0 if that is unknown. With onlyCounts,
// the value must be a number of lines.
func positiveWindow(expr syntax.Expr, onlyCounts bool) time.Duration {
	switch e := expr.(type) {
	case *syntax.RangeAggregation:
		op := e.Properties()
		isCount := op.SumsLines() && e.Unwrap == nil && !op.LineLength && !op.PerSecond
		if isCount || (!onlyCounts && !op.Absence) {
			return e.Range
		}
	case *syntax.VectorAggregation:
		return positiveWindow(e.Expr, onlyCounts)
	case *syntax.LabelReplace:
		return positiveWindow(e.Expr, onlyCounts)
	case *syntax.Call:
		return 0 // A function may make anything of a positive value, as floor and ln do.
	case *syntax.BinaryExpr:
		switch {
		case e.Op == "or", e.Op == "+":
			return max(positiveWindow(e.Left, onlyCounts), positiveWindow(e.Right, onlyCounts))
		case !onlyCounts && (e.Op == "/" || e.Op == "*"):
			return positiveWindow(e.Left, onlyCounts)
		}
	}
	return 0
}
