package ruler

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"logstore/internal/truncate"
	"logstore/pkg/ruler/rules"
)

// TestAlert returns a test alert of a stored rule, on any member. rule is the name of the rule, or its position in the
// group, counted from 1, since rules may share a name.
func (r *Ruler) TestAlert(ctx context.Context, tenant, namespace, group, rule string) (rules.DueAlert, error) {
	g, err := r.Group(ctx, tenant, namespace, group)
	if err != nil {
		return rules.DueAlert{}, err
	}

	index := slices.IndexFunc(g.Rules, func(other rules.Rule) bool { return other.Alert == rule })
	if position, err := strconv.Atoi(rule); index < 0 && err == nil {
		index = position - 1
	}
	if index < 0 || index >= len(g.Rules) || g.Rules[index].Alert == "" {
		return rules.DueAlert{}, invalid(fmt.Sprintf("the group has no alerting rule %q: "+
			"set the parameter rule to a name, or to a position counted from 1", truncate.Short(rule)))
	}
	return rules.NewEvaluator(g, r.Options(tenant)).TestAlert(ctx, index, time.Now()), nil
}
