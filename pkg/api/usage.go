package api

import (
	"net/http"
	"time"

	"logstore/pkg/analysis/usage"
	"logstore/pkg/auth"
	"logstore/pkg/model/tenant"
)

const (
	pathUsage  = "/logstore/api/v1/usage"
	usageSince = 24 * time.Hour
)

func (a *API) usageRoutes() {
	ofTenants := a.withForm(a.withDeadlines(a.withAllTenants(a.withGzip(a.usage))))
	a.queryRoute(pathUsage, auth.Read, ofTenants, http.MethodGet)
	// All tenants have a path instead of a parameter, so that a gateway can keep tenants away from it.
	a.route(pathUsage+"/all", auth.Admin, a.withGzip(a.usageOfAll), http.MethodGet)
}

// usage answers with the report of the request's tenants.
func (a *API) usage(w http.ResponseWriter, r *http.Request) error {
	if ids, _ := tenant.IDs(r.Context()); len(ids) > 1 && !a.cfg.MultiTenantQueries {
		return tenant.ErrTooManyOrgIDs
	}
	user, in := auth.From(r.Context()), a.params(r)
	req := usage.Request{Operator: user == nil || user.May(auth.Admin)}
	switch r.Form.Get("traffic") {
	case "", "true":
		req.Traffic = in.interval(usageSince)
	case "false":
	default:
		return badRequest("invalid parameter traffic: expected true or false")
	}
	if in.err != nil {
		return in.err
	}

	report, err := a.deps.Usage.Tenants(r.Context(), req)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, report)
}

// usageOfAll answers with the report of all tenants. An operator need not have the right to read, and then sees no
// streams.
func (a *API) usageOfAll(w http.ResponseWriter, r *http.Request) error {
	user := auth.From(r.Context())
	readsAllStreams := func(id string) bool {
		ids := []string{id}
		return user == nil || (user.MayIn(auth.Read, ids) && user.SelectorsFor(auth.Read, ids) == nil)
	}
	return writeJSON(w, http.StatusOK, a.deps.Usage.All(r.Context(), readsAllStreams))
}
