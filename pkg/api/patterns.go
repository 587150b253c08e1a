package api

import (
	"cmp"
	"context"
	"net/http"

	"logstore/pkg/analysis/patterns"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// patternItem has the members of Loki's response, and further ones. The timestamps of samples are in seconds.
type patternItem struct {
	Pattern  string     `json:"pattern"`
	Level    string     `json:"level,omitempty"`
	Samples  [][2]int64 `json:"samples"`
	Bytes    int64      `json:"bytes,omitempty"`
	Message  string     `json:"message,omitempty"`
	Filter   string     `json:"filter,omitempty"`
	Services []string   `json:"services,omitempty"`
	Previous int64      `json:"previous_lines,omitempty"`
	Query    string     `json:"query,omitempty"`
	// Selection has the parts of Query for the page, because a query with a subsearch is too long to repeat.
	Selection *patterns.Selection `json:"selection,omitempty"`
	Wildcards []patterns.Wildcard `json:"wildcards,omitempty"`
}

// patternRequest reads the parameters of a request for patterns.
func (a *API) patternRequest(r *http.Request) (req patterns.Request, err error) {
	in := a.params(r)
	req.Range.Start, req.Range.End = in.bounds(defaultSince)
	req.Step, req.Compare = int64(in.step(req.Range.Start, req.Range.End)), r.Form.Get("compare") == "true"
	req.Select = req.Compare || r.Form.Get("queries") == "true"
	req.Wildcards = req.Compare
	if in.err != nil {
		return req, in.err
	}
	req.Query, err = syntax.ParseLog(r.Form.Get("query"))
	return req, err
}

// patterns answers with the patterns of the lines of a log query.
func (a *API) patterns(w http.ResponseWriter, r *http.Request) error {
	req, err := a.patternRequest(r)
	if err != nil {
		return err
	}
	if cfg := &a.deps.Patterns.Config; cfg.AtIngest {
		req.LeastLength = cfg.Keep
	}
	var found patterns.Result
	err = a.deps.Querier.WithTimeout(r.Context(), func(ctx context.Context) (err error) {
		found, err = a.deps.Patterns.Find(querier.WithInternalQueries(ctx, r.Form.Get("query")), req)
		return err
	})
	if err != nil {
		return err
	}
	items := make([]patternItem, len(found.Patterns))
	for i := range items {
		p := &found.Patterns[i]
		items[i] = patternItem{Pattern: cmp.Or(p.Exact, p.Text), Level: p.Level, Bytes: p.Bytes(), Filter: p.Filter}
		if req.Compare {
			items[i].Message, items[i].Services, items[i].Previous = p.Message, p.Services, p.Previous
			items[i].Selection = &p.Selection
			items[i].Wildcards = p.Wildcards
		}
		if r.Form.Get("queries") == "true" {
			own, err := p.Query(req.Query)
			if err != nil {
				return err
			}
			items[i].Query = own.String()
		}
		for _, s := range p.Samples {
			items[i].Samples = append(items[i].Samples, [2]int64{s.T / 1e9, s.Count})
		}
	}
	return writeJSON(w, http.StatusOK, struct {
		Status   string        `json:"status"`
		Data     []patternItem `json:"data"`
		Sampled  bool          `json:"sampled,omitempty"`
		Warnings []string      `json:"warnings,omitempty"`
	}{"success", items, found.Sampled, found.Warnings})
}
