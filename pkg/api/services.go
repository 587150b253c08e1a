package api

import (
	"context"
	"net/http"
	"time"

	"logstore/pkg/analysis/services"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const maxServiceSteps = 500

// serviceOverview answers with the rows of the first page.
func (a *API) serviceOverview(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	start, end := in.bounds(defaultSince)
	length := time.Duration(end - start)
	step := in.duration("step", services.StepFor(length))
	only := r.Form.Get("only")
	switch {
	case in.err != nil:
		return in.err
	case length <= 0:
		return badRequest("invalid time range: expected an end after the start")
	case step <= 0 || step%time.Millisecond != 0 || length/step > maxServiceSteps || step/2 > max(length, time.Second):
		return badRequest("invalid step: "+
			"expected a whole number of milliseconds that divides the time range into 1 to %d steps", maxServiceSteps)
	case only != "" && only != "counts" && only != "latency":
		return badRequest(`invalid parameter "only": expected counts or latency`)
	}

	req := services.Request{
		Range:   model.Interval{Start: start, End: end},
		Step:    step,
		Shift:   in.duration("shift", length),
		Now:     a.deps.Now(),
		Counts:  only != "latency",
		Latency: only != "counts",
	}
	if scope := r.Form.Get("scope"); scope != "" {
		var err error
		if req.Scope, err = syntax.ParseMatchers(scope); err != nil {
			in.fail(badRequest(`invalid scope: expected a stream selector such as {namespace="prod"}: %v`, err))
		}
	}
	if req.Shift <= 0 {
		in.fail(badRequest("invalid shift: expected a positive duration"))
	}
	if in.err != nil {
		return in.err
	}

	var out struct {
		services.Overview
		Warnings []string `json:"warnings,omitempty"`
	}
	r, warnings := withWarnings(r)
	err := a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) (err error) {
		out.Overview, err = services.Read(ctx, a.deps.Querier, req)
		return err
	})
	if err != nil {
		return err
	}
	out.Warnings = warnings.List()
	return writeJSON(w, http.StatusOK, out)
}
