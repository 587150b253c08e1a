package api

import (
	"net/http"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/querier"
)

// runningQueries lists the tenant's active queries on all members, the oldest first.
func (a *API) runningQueries(w http.ResponseWriter, r *http.Request) error {
	list, err := a.deps.Querier.Running(r.Context())
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, map[string][]querier.Running{"queries": list})
}

// stopQuery cancels one of the tenant's queries, on whichever member it runs. Its client receives the reason.
func (a *API) stopQuery(w http.ResponseWriter, r *http.Request) error {
	stopped, err := a.deps.Querier.Stop(r.Context(), r.PathValue("id"))
	if err != nil {
		return err
	}
	if !stopped {
		return &statusError{status: http.StatusNotFound, text: "no such query is running"}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

const tagsHeader = "X-Query-Tags"

const pathRunningQuery = "/logstore/api/v1/queries/{id}"

// tagsOf returns the tags that the client gave its query, such as "Source=logvolhist,Other=x".
func tagsOf(r *http.Request) string {
	return truncate.Prefix(r.Header.Get(tagsHeader), querier.MaxShownTags)
}

// sourceOf returns the source of a query: the value of Source in its tags, or all tags if they have no Source.
func sourceOf(tags string) string {
	for tag := range strings.SplitSeq(tags, ",") {
		if name, value, ok := strings.Cut(tag, "="); ok && strings.EqualFold(strings.TrimSpace(name), "source") {
			return strings.TrimSpace(value)
		}
	}
	return tags
}
