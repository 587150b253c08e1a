package api

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"logstore/pkg/analysis/search"
	"logstore/pkg/model"
)

// searchRule returns the rule for a search and a condition, and saves nothing. With expr alone, it explains that
// metric query or rule.
func (a *API) searchRule(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	var interval model.Interval
	interval.Start, interval.End = in.bounds(defaultSince)
	form := search.RuleForm{
		Query:     r.Form.Get("q"),
		When:      r.Form.Get("when"),
		Threshold: r.Form.Get("threshold"),
		Window:    r.Form.Get("window"),
		MinLines:  in.int("min_lines", 0),
	}
	if r.Form.Has("by") {
		form.By = strings.Fields(strings.ReplaceAll(r.Form.Get("by"), ",", " "))
	}
	if !r.Form.Has("q") && !r.Form.Has("expr") {
		in.fail(badRequest("expected the parameter q with a search, or expr with a metric query"))
	}
	if in.err != nil {
		return in.err
	}

	var out *search.Meaning
	err := a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) (err error) {
		if r.Form.Has("q") {
			out, err = search.DraftRule(ctx, a.deps.Querier, interval, form, r.Form.Get("expr"))
		} else {
			out, err = search.MeaningOf(r.Form.Get("expr"), r.Form.Get("group"))
		}
		return refusedAsBadRequest(err)
	})
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, out)
}

func refusedAsBadRequest(err error) error {
	if refusal, ok := errors.AsType[search.RefusalError](err); ok {
		return badRequest("%s", refusal)
	}
	return err
}

// explain sets the meanings of the rules of a page.
func (p *groupPage) explain() {
	p.Meanings = map[string]*search.Meaning{}
	for i := range p.Groups {
		for k := range p.Groups[i].Rules {
			query := p.Groups[i].Rules[k].Query
			p.Meanings[query], _ = search.MeaningOf(query, "") // A newer member may run what this one cannot parse.
		}
	}
}
