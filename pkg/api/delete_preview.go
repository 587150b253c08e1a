package api

import (
	"net/http"
	"strconv"

	"logstore/pkg/analysis/search"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// pathDeletePreview is a route of its own, not a parameter of the route that creates requests. Loki and earlier
// releases ignore unknown parameters, and would delete the lines.
const pathDeletePreview = "/logstore/api/v1/delete_preview"

// deletePreview is the JSON of what a delete request would select.
type deletePreview struct {
	Query          string          `json:"query"`
	Lines          int64           `json:"lines"`
	SparedLines    int64           `json:"spared_lines"`
	Examples       []deleteExample `json:"examples"`
	Warnings       []string        `json:"warnings,omitempty"`
	Left           *search.Left    `json:"left,omitempty"`
	*search.Advice                 // nil for a query
}

type deleteExample struct {
	// Timestamp is in nanoseconds, and a string as in the results of queries.
	Timestamp string `json:"timestamp"`
	Stream    string `json:"stream"`
	Line      string `json:"line"`
}

// previewDelete takes the parameters of makeDelete, and refuses the same requests. It stores nothing.
func (a *API) previewDelete(w http.ResponseWriter, r *http.Request, id string) error {
	if err := a.deps.Deletes.Allowed(id); err != nil {
		return deleteError(r, err)
	}
	p, searched, err := a.deleteParams(r.URL.Query())
	if err != nil {
		return err
	}
	draft, err := a.deps.Deletes.Draft(id, p)
	if err != nil {
		return deleteError(r, err)
	}
	found, err := a.deps.PreviewDelete(r.Context(), draft, p.Query)
	if err != nil {
		return err
	}

	out := deletePreview{
		Query:       draft.Query,
		Lines:       found.Lines,
		SparedLines: found.Spared,
		Examples:    []deleteExample{},
		Warnings:    found.Warnings,
	}
	for _, e := range found.Examples {
		out.Examples = append(out.Examples, deleteExample{
			Timestamp: strconv.FormatInt(e.Timestamp, 10),
			Stream:    e.Stream.String(),
			Line:      e.Line,
		})
	}
	if searched != nil {
		out.Advice = searched.NewAdvice()
		span := model.Interval{Start: draft.First, End: draft.Last + 1}
		ctx := querier.WithDeletionQueries(r.Context())
		if out.Left = searched.Left(ctx, a.deps.Querier, span); out.Left != nil {
			out.Notes = append(out.Notes, out.Left.Note)
		}
		searched.Advise(ctx, a.deps.Querier, span, out.Advice)
	}
	return writeJSON(w, http.StatusOK, out)
}
