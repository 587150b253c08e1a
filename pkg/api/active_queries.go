package api

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/auth"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// runningQueries lists the tenant's active queries on all members, the oldest first.
func (a *API) runningQueries(w http.ResponseWriter, r *http.Request) error {
	running, answer := a.deps.Querier.Running, map[string]any{}
	if a.listsAllQueries(r) { // Otherwise * is the name of a tenant, whose empty list says nothing of the others.
		running, answer["all_tenants"] = a.readableQueries, true
	}
	list, err := running(r.Context())
	if err != nil {
		return err
	}
	// The source of a tail may be the name or the address of another user, which only an admin may learn.
	if user := auth.From(r.Context()); user != nil && !user.May(auth.Admin) {
		for i := range list {
			if list[i].Type == "tail" {
				list[i].Source = sourceOf(list[i].Tags)
			}
		}
	}
	answer["queries"] = list
	return writeJSON(w, http.StatusOK, answer)
}

// listsAllQueries reports whether an admin asks for the running queries of all tenants. Only X-Scope-OrgID can ask for
// them, so that a gateway which sets that header keeps tenants apart.
func (a *API) listsAllQueries(r *http.Request) bool {
	if r.URL.Path != pathRunningQueries || a.namedTenant(r) != tenant.All {
		return false
	}
	user := auth.From(r.Context())
	isAdmin := user == nil && a.cfg.AllTenantsQueries || user != nil && user.May(auth.Admin)
	narrower, err := a.headerPolicy(r)
	return isAdmin && err == nil && narrower == nil
}

// readableQueries returns the running queries of the tenants in which the user may read all streams.
func (a *API) readableQueries(ctx context.Context) ([]querier.Running, error) {
	list, err := a.deps.Querier.RunningOfAll(ctx)
	user := auth.From(ctx)
	return slices.DeleteFunc(list, func(q querier.Running) bool {
		ids := strings.Split(q.Tenant, "|")
		return user != nil && (!user.MayIn(auth.Read, ids) || user.SelectorsFor(auth.Read, ids) != nil)
	}), err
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

const pathRunningQueries = "/logstore/api/v1/queries"

const pathRunningQuery = pathRunningQueries + "/{id}"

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
