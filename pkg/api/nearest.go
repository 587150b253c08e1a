package api

import (
	"cmp"
	"net/http"

	"logstore/pkg/analysis/search"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const pathNearest = "/logstore/api/v1/nearest"

// nearest says where the lines of a search or a query are, outside of the time range.
func (a *API) nearest(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	var interval model.Interval
	interval.Start, interval.End = in.bounds(defaultSince)
	if in.err != nil {
		return in.err
	}
	translation, err := search.Translate(r.Form.Get("query"))
	if err != nil {
		return err
	}
	expr, err := syntax.Parse(translation.LogQL)
	if err != nil {
		return err
	}

	var out struct {
		search.Nearest
		Warnings []string `json:"warnings,omitempty"`
	}
	r, warnings := withWarnings(r)
	out.Nearest, err = search.FindNearest(r.Context(), a.deps.Querier, expr, interval)
	if err := cmp.Or(err, completeness.Refusal(r.Context())); err != nil {
		return err
	}
	out.Warnings = warnings.List()
	return writeJSON(w, http.StatusOK, out)
}
