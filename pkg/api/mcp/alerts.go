package mcp

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/redact"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
	"logstore/pkg/ruler/rules"
)

// maxAlertsOfRule is the most alerts that are listed of one rule.
const maxAlertsOfRule = 10

// alerts lists the rules that have firing alerts. The ruler knows only the present, whatever the range of the call.
func (c *call) alerts(ctx context.Context) error {
	ids, err := tenant.IDs(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(ids, labelpolicy.From(ctx).Restricts) {
		return refuse("alerts cover all streams, so they require credentials without a label policy")
	}
	if c.deps.Rules == nil {
		return refuse("this store does not show its alerts, because ruler.enable_api is false")
	}
	c.out.span = model.Interval{Start: c.now.Add(-time.Second).UnixNano(), End: c.now.UnixNano()}
	var rows []string
	var firing []candidate
	evaluated := 0
	for _, id := range tenant.Real(ids) {
		groups, warnings, err := c.deps.Rules(tenant.Inject(ctx, id))
		if err != nil {
			return err
		}
		querier.PassOn(ctx, warnings)
		owner := ""
		if len(ids) > 1 {
			owner = " of tenant " + word(id)
		}
		for _, g := range groups {
			for i := range g.Rules {
				if rule := &g.Rules[i]; rule.Alerts != nil {
					evaluated++
					if row := c.ruleRow(ctx, rule, owner); row != "" {
						rows = append(rows, row)
						severity := ofLevel("", rule.Labels["severity"]).urgency
						firing = append(firing, candidate{name: quote(rule.Name, valueWidth), urgency: severity})
					}
				}
			}
		}
	}
	c.out.list(len(rows), "firing rule", "ask for one tenant")
	c.out.gapAdvice = "pass a rule's query to the metric tool"
	c.out.note("the current state of %s; start and end do not apply", count(evaluated, "alerting rule"))
	return c.out.keep(firing, len(rows), func(i int) (string, error) { return rows[i], nil })
}

// ruleRow returns the row of a rule that fires, or "". A rule that fails cannot fire, so it gives a warning.
func (c *call) ruleRow(ctx context.Context, rule *rules.RuleStatus, owner string) string {
	if rule.LastError != "" {
		querier.Warn(ctx, warn.Remark, "the rule %s is failing: %s", rule.Name, redact.Places(rule.LastError))
	}
	isPending := func(a rules.AlertStatus) bool { return a.State != "firing" }
	firing := slices.DeleteFunc(slices.Clone(*rule.Alerts), isPending)
	if len(firing) == 0 {
		return ""
	}
	query := rule.Query
	if expr, err := syntax.Parse(query); err == nil {
		query = expr.String() // on one line
	}
	row := fmt.Sprintf("%s%s: %s", quote(rule.Name, valueWidth), owner, count(len(firing), "alert"))
	row += c.out.logQLLine(query)
	width := c.out.width()
	listed := min(len(firing), maxAlertsOfRule, max(1, c.out.budget/(4*min(width, usualWidth))))
	for _, a := range firing[:listed] {
		value, _ := strconv.ParseFloat(a.Value, 64) // The ruler has formatted it.
		own := labels.NewBuilder(a.Labels).Del(labels.AlertName).Labels()
		row += fmt.Sprintf("\n  since %s, value %s: %s", c.out.clock(a.ActiveAt.UnixNano(), time.TimeOnly),
			numberText(value), labelsText(own, width))
		if !a.Annotations.IsEmpty() {
			row += " " + labelsText(a.Annotations, width)
		}
	}
	if listed < len(firing) {
		row += "\n " + andMore(len(firing)-listed)
	}
	return row
}
