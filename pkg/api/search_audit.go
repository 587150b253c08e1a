package api

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"logstore/pkg/querier/search"
)

// searchAudit checks the expression of a rule against the lines of the last week, and saves nothing.
func (a *API) searchAudit(w http.ResponseWriter, r *http.Request) error {
	expr := r.Form.Get("expr")
	if expr == "" {
		return badRequest("expected the parameter expr with the expression of a rule")
	}

	var out search.Audit
	r, warnings := withWarnings(r)
	err := a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) (err error) {
		out, err = search.AuditRule(ctx, a.deps.Querier, expr, time.Now())
		return refusedAsBadRequest(err)
	})
	if err != nil {
		return err
	}
	// Lines that an incomplete result lacks would look like lines that have stopped.
	if incomplete := warnings.List(); len(incomplete) > 0 {
		out.Unchecked = cmp.Or(out.Unchecked, incomplete[0])
		out.Warnings = out.Warnings[:0]
		if warning := search.NeverFires(expr); warning != "" {
			out.Warnings = append(out.Warnings, warning)
		}
	}
	// At the top, clients would take the key warnings for those of an incomplete result.
	return writeJSON(w, http.StatusOK, map[string]any{"audit": out})
}
