package api

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"logstore/pkg/analysis/audit"
	"logstore/pkg/auth"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ruler/rules"
)

// searchAudit checks the expression of a rule against the lines of the last week, and saves nothing.
func (a *API) searchAudit(w http.ResponseWriter, r *http.Request) error {
	expr := r.Form.Get("expr")
	if expr == "" {
		return badRequest("expected the parameter expr with the expression of a rule")
	}

	rule, err := a.auditedRule(r, expr)
	if err != nil {
		return err
	}
	p := a.params(r)
	if rule.Range = p.interval(audit.ReplayedTime); p.err != nil {
		return p.err
	}

	var out audit.Report
	r, warnings := withWarnings(r)
	err = a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) (err error) {
		out, err = audit.Check(ctx, a.deps.Querier, rule, time.Unix(0, p.now))
		return refusedAsBadRequest(err)
	})
	if err != nil {
		return err
	}
	// Lines that an incomplete result lacks would look like lines that have stopped.
	if incomplete := warnings.List(); len(incomplete) > 0 {
		out.Unchecked = cmp.Or(out.Unchecked, strings.Join(incomplete, "; "))
		out.Warnings = out.Warnings[:0]
		out.Summary, out.Firings, out.Replayed = "", out.Firings[:0], nil
		if warning := audit.NeverFires(expr); warning != "" {
			out.Warnings = append(out.Warnings, warning)
		}
	}
	// At the top, clients would take the key warnings for those of an incomplete result.
	return writeJSON(w, http.StatusOK, map[string]any{"audit": out})
}

// auditedRule returns the rule with an expression. The parameter group has its other settings.
func (a *API) auditedRule(r *http.Request, expr string) (audit.Rule, error) {
	text := []byte(cmp.Or(r.Form.Get("group"), "rules: [{}]"))
	if err := takeDecoding(r, text); err != nil {
		return audit.Rule{}, err
	}
	group, err := rules.DecodeGroup(text)
	if err != nil {
		return audit.Rule{}, badRequest("invalid parameter group: %v", err)
	}
	if len(group.Rules) != 1 {
		return audit.Rule{}, badRequest("invalid parameter group: %d rules instead of one", len(group.Rules))
	}
	group.Rules[0].Expr = expr
	ids, err := tenant.IDs(r.Context())
	if err != nil {
		return audit.Rule{}, err
	}
	// Templates can take much time and memory, so only those who may store them can have them run.
	user, policy := auth.From(r.Context()), labelpolicy.From(r.Context())
	if user != nil && !user.MayIn(auth.Manage, ids) || slices.ContainsFunc(ids, policy.Restricts) {
		for _, set := range []map[string]string{group.Labels, group.Rules[0].Labels} {
			maps.DeleteFunc(set, func(_, value string) bool { return rules.IsTemplate(value) })
		}
	}
	options := rules.Options{ExternalURL: &url.URL{}, DefaultInterval: time.Minute}
	if a.deps.Ruler != nil {
		options = a.deps.Ruler.Options(ids[0])
	}
	return audit.Rule{Group: group, Options: options}, nil
}
