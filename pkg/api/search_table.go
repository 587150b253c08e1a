package api

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/warn"
)

// tableAnswer is the answer of searchTable without its lines.
type tableAnswer struct {
	search.Translation
	search.Result
	Doubtful bool     `json:"doubtful,omitzero"`
	Warnings []string `json:"warnings,omitempty"`
}

// searchTable runs the search q with its pipes, and returns a table or lines. In place of q it takes a log query, and
// the label by which its lines are sorted.
func (a *API) searchTable(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	req := search.Request{Limit: in.int("limit", 0), Direction: in.direction()}
	req.Interval.Start, req.Interval.End = in.bounds(defaultSince)
	zone := in.zone()
	if req.Limit < 0 {
		in.fail(badRequest("limit must not be negative"))
	}
	if r.Form.Has("q") == r.Form.Has("sort") {
		in.fail(badRequest("expected either the parameter q, or both parameters query and sort"))
	}
	if in.err != nil {
		return in.err
	}

	var out tableAnswer
	var q *search.Query
	r, warnings := withWarnings(r)
	err := a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) (err error) {
		if r.Form.Has("sort") {
			out.Result, err = a.sortLogQL(ctx, req, r.Form.Get("query"), r.Form.Get("sort"))
			return err
		}
		if q, err = search.Parse(r.Form.Get("q")); err != nil {
			return err
		}
		advice := q.NewAdvice()
		if q, err = q.In(zone).Resolve(ctx, a.deps.Querier, req.Interval, advice); err != nil {
			return err
		}
		if out.Result, err = q.Run(ctx, a.deps.Querier, req, advice); err == nil {
			q.CheckUnits(ctx, a.deps.Querier, req.Interval, &out.Result)
		}
		out.Translation = q.Translation(advice)
		return err
	})
	if err != nil {
		return err
	}
	out.Warnings = warnings.List()
	out.Doubtful = slices.ContainsFunc(out.Warnings, warn.DoubtsUnit)
	if q != nil && r.Form.Get("lookups") != "false" {
		r, _ = withWarnings(r) // The warnings of the lookups are not about the result.
		q.Advise(r.Context(), a.deps.Querier, req.Interval, &out.Advice)
	}
	if out.Columns != nil {
		return writeJSON(w, http.StatusOK, out)
	}
	return a.writeSorted(w, r, &out)
}

// zone returns the parameter tz.
func (p *params) zone() search.Zone {
	zone, err := search.ParseZone(p.form.Get("tz"))
	if err != nil {
		p.fail(badRequest("invalid parameter tz: %v", err))
	}
	return zone
}

// sortLogQL takes the label as unwrap does: took, duration(took) or bytes(size).
func (a *API) sortLogQL(ctx context.Context, req search.Request, query, by string) (search.Result, error) {
	lines, err := syntax.ParseLog(query)
	if err != nil {
		return search.Result{}, err
	}
	conversion, label, converts := strings.Cut(strings.TrimSuffix(by, ")"), "(")
	if !converts {
		conversion, label = "", by
	}
	return search.SortLogQL(ctx, a.deps.Querier, req, lines, label, conversion)
}

// writeSorted streams an answer with its lines.
func (a *API) writeSorted(w http.ResponseWriter, r *http.Request, out *tableAnswer) error {
	head, err := json.Marshal(out)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", jsonType)
	flags, _ := encodingFlags(r)
	e := encoders.Get().(*encoder)
	e.w, e.cpu, e.err, e.reads = w, a.slotOf(r), nil, readingsOf(flags)
	defer e.release()
	e.raw(strings.TrimSuffix(string(head), "}") + `,"lines":`)
	e.streams(out.Lines, true)
	e.raw("}")
	e.flush()
	return ignoreGone(e.err)
}
