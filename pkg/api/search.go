package api

import (
	"context"
	"net/http"

	"logstore/pkg/analysis/search"
	"logstore/pkg/model"
)

// search translates the search q into LogQL. The time range only matters to notes, subsearches and units.
func (a *API) search(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	var interval model.Interval
	interval.Start, interval.End = in.bounds(defaultSince)
	zone := in.zone()
	if !r.Form.Has("q") {
		in.fail(badRequest("the parameter q is missing; an empty q searches all services"))
	}
	if in.err != nil {
		return in.err
	}
	parse := search.ParseLines // A client that knows no pipes would list the lines before them as the result.
	if r.Form.Get("pipes") == "true" {
		parse = search.Parse
	}
	q, err := parse(r.Form.Get("q"))
	if err != nil {
		return err
	}
	// A client that asks only for notes has the result already, and the lookups need no values of a subsearch.
	onlyNotes := r.Form.Get("lookups") == "only"
	advice := q.NewAdvice()
	var description *search.Description
	var panel []search.Column
	if !onlyNotes && (q.HasSubsearch() || q.Pipes().Written != nil) {
		err := a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) (err error) {
			if q, err = q.In(zone).Resolve(ctx, a.deps.Querier, interval, advice); err != nil {
				return err
			}
			description, err = q.Describe(ctx, a.deps.Querier, interval, advice)
			if err == nil && r.Form.Get("panel") == "true" {
				panel, err = q.Panel(ctx, a.deps.Querier, interval)
			}
			return refusedAsBadRequest(err)
		})
		if err != nil {
			return err
		}
	}
	out := struct {
		search.Translation
		Panel    []search.Column `json:"panel,omitempty"`
		Warnings []string        `json:"warnings,omitempty"`
	}{Translation: q.Translation(advice), Panel: panel}
	out.Description = description
	if r.Form.Get("lookups") == "false" {
		return writeJSON(w, http.StatusOK, out)
	}

	r, warnings := withWarnings(r)
	err = a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) error {
		q.Advise(ctx, a.deps.Querier, interval, &out.Advice)
		return nil
	})
	if err != nil {
		return err
	}
	out.Warnings = warnings.List()
	out.Notes = append(out.Notes, out.Warnings...)
	return writeJSON(w, http.StatusOK, out)
}
