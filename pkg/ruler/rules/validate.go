package rules

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/common/model"

	"logstore/internal/truncate"
	"logstore/pkg/logql/syntax"
)

// Validate returns all errors of the group. Their texts are Loki's, which clients search for.
func (g *Group) Validate() []error {
	var errs []error
	if g.Name == "" {
		errs = append(errs, &Error{position: g.position, Message: "group 0: Groupname must not be empty"})
	}
	if !utf8.ValidString(g.Name) {
		errs = append(errs, &Error{position: g.position, Message: "the name of a group must be valid UTF-8"})
	}
	if g.Limit < 0 {
		errs = append(errs, &Error{position: g.position, Group: g.Name, Message: "limit must not be negative"})
	}
	for _, msg := range badLabels(g.Labels) {
		errs = append(errs, &Error{position: g.position, Group: g.Name, Message: msg})
	}
	for i := range g.Rules {
		errs = append(errs, g.validateRule(i)...)
	}
	return errs
}

// LogQueries returns an error for each rule whose expression is a log query: every evaluation of it would fail. It is not
// part of Validate, since Loki stores such rules, and the other rules of their group work.
func (g *Group) LogQueries() []error {
	var errs []error
	for i := range g.Rules {
		r := &g.Rules[i]
		expr, err := syntax.Parse(r.Expr)
		if _, ok := expr.(*syntax.LogQuery); err != nil || !ok {
			continue
		}
		example := strings.TrimSpace(r.Expr)
		if !truncate.IsShort(example) || strings.Contains(example, "\n") {
			example = `{app="web"} |= "error"`
		}
		at, ok := r.positions["expr"]
		if !ok {
			at = r.position
		}
		errs = append(errs, &Error{position: at, Group: g.Name, Rule: i + 1, RuleName: r.Name(), Message: "expr is not a metric query: it returns log lines, but a rule needs numbers. " +
			"Count the lines: sum(count_over_time(" + example + " [5m]))"})
	}
	return errs
}

func (g *Group) validateRule(i int) (errs []error) {
	r := &g.Rules[i]
	bad := func(key, format string, args ...any) {
		at, ok := r.positions[key]
		if !ok {
			at = r.position
		}
		for i := range args {
			if text, ok := args[i].(string); ok {
				args[i] = truncate.Short(text)
			}
		}
		errs = append(errs, &Error{position: at, Group: g.Name, Rule: i + 1, RuleName: r.Name(), Message: fmt.Sprintf(format, args...)})
	}
	switch {
	case r.Record != "" && r.Alert != "":
		bad("alert", "only one of 'record' and 'alert' must be set")
	case r.Record == "" && r.Alert == "":
		bad("", "one of 'record' or 'alert' must be set")
	case r.Record != "":
		r.validateRecord(bad)
	default:
		r.validateAlert(bad)
	}
	if r.Expr == "" {
		bad("expr", "field 'expr' must be set in rule")
	} else if err := checkExpr(r.Expr); err != nil {
		kind := "alert"
		if r.Record != "" {
			kind = "record"
		}
		bad("expr", "could not parse expression for %s '%s' in group '%s': %v", kind, truncate.Name(r.Name()), truncate.Name(g.Name), err)
	}
	for _, msg := range badLabels(r.Labels) {
		bad("labels", "%s", msg)
	}
	return errs
}

func (r *Rule) validateRecord(bad func(key, format string, args ...any)) {
	if len(r.Annotations) > 0 {
		bad("annotations", "invalid field 'annotations' in recording rule")
	}
	if r.For != 0 {
		bad("for", "invalid field 'for' in recording rule")
	}
	if r.KeepFiringFor != 0 {
		bad("keep_firing_for", "invalid field 'keep_firing_for' in recording rule")
	}
	if !model.LegacyValidation.IsValidMetricName(r.Record) {
		bad("record", "invalid recording rule name: %s", r.Record)
	}
}

func (r *Rule) validateAlert(bad func(key, format string, args ...any)) {
	for _, name := range slices.Sorted(maps.Keys(r.Annotations)) {
		if !model.LegacyValidation.IsValidLabelName(name) {
			bad("annotations", "invalid annotation name: %s", name)
		}
		if err := checkTemplate(r.Alert, r.Annotations[name]); err != nil {
			bad("annotations", "annotation %q: %s", name, err.Error())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Labels)) {
		if err := checkLabelTemplate(r.Alert, r.Labels[name]); err != nil {
			bad("labels", "label %q: %s", name, err.Error())
		}
	}
}

func badLabels(set map[string]string) (msgs []string) {
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if !model.LegacyValidation.IsValidLabelName(name) || name == model.MetricNameLabel {
			msgs = append(msgs, "invalid label name: "+truncate.Short(name))
		}
		if !utf8.ValidString(set[name]) {
			msgs = append(msgs, "invalid label value: "+truncate.Short(strings.ToValidUTF8(set[name], "\ufffd")))
		}
	}
	return msgs
}

// checkExpr returns an error if a text cannot be the expression of a rule.
func checkExpr(text string) error {
	expr, err := syntax.Parse(text)
	if err != nil {
		return err
	}
	return syntax.RefuseFound(expr)
}
