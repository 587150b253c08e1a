package api

import (
	"context"
	"net/http"
	"slices"
	"time"

	"logstore/pkg/auth"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

const pathChanged = "/logstore/api/v1/changed"

// readableTenants replaces tenant.All by the tenants of a user that may not read every tenant. Other names stay.
func (a *API) readableTenants(r *http.Request, named string) string {
	user := auth.From(r.Context())
	isWildcard := named == tenant.All && (a.cfg.AllTenantsQueries || a.listsAllQueries(r))
	if !isWildcard || user == nil || user.Allowed(tenant.All) {
		return named
	}
	return tenant.Several(user.Tenants)
}

// withAllTenants replaces tenant.All by the tenants that have streams in the time that the request reads.
func (a *API) withAllTenants(h handlerFunc) handlerFunc {
	if !a.cfg.AllTenantsQueries {
		return h
	}
	return func(w http.ResponseWriter, r *http.Request) error {
		if named, _ := tenant.Raw(r.Context()); named != tenant.All {
			return h(w, r)
		}
		span, err := a.timeRead(r)
		if err != nil {
			return err
		}
		r, _ = withWarnings(r) // The answer begins with the warnings about tenants that may be missing.
		ctx, err := a.withTenantsOf(r.Context(), span)
		if err != nil {
			return err
		}
		return h(w, r.WithContext(ctx))
	}
}

// withTenantsOf returns a context in which the tenants that have streams in an interval replace tenant.All.
func (a *API) withTenantsOf(ctx context.Context, span model.Interval) (context.Context, error) {
	if named, _ := tenant.Raw(ctx); named != tenant.All || !a.cfg.AllTenantsQueries {
		return ctx, nil
	}
	var ids, warnings []string
	err := a.deps.Querier.WithTimeout(ctx, func(ctx context.Context) (err error) {
		ids, warnings, err = a.deps.AllTenants(ctx, span)
		querier.PassOn(ctx, warnings)
		return err
	})
	return tenant.InjectAll(ctx, ids), err
}

// checkNotAllTenants refuses a new rule or delete request for tenant.All. Its author expects it to cover every tenant,
// but it would cover only a tenant of that name, which exists only if somebody has pushed to it.
func (a *API) checkNotAllTenants(ctx context.Context) error {
	if id, _ := tenant.ID(ctx); id != tenant.All { // The handler reports an invalid ID.
		return nil
	}
	ids, warnings, err := a.deps.AllTenants(ctx, model.Interval{End: latest})
	if err != nil || slices.Contains(ids, tenant.All) {
		return err
	}
	return withRuleWarnings(badRequest(`rules and delete requests cover one tenant, and no tenant named "*" has `+
		"lines: repeat the request for each tenant, with its ID in X-Scope-OrgID or -org-id"), warnings)
}

// timeRead returns an interval that includes all that a request reads, whichever of the reading routes it is for.
func (a *API) timeRead(r *http.Request) (model.Interval, error) {
	in := a.params(r)
	start, end := in.bounds(labelsSince)
	if r.URL.Path == pathNearest || r.URL.Path == pathUsage {
		return model.Interval{End: latest}, in.err
	}
	if r.Form.Has("time") {
		at := in.time("time", end)
		start, end = min(start, at), max(end, at)
	}
	if r.URL.Path == pathChanged {
		otherEnd := in.time("other_end", start)
		start, end = min(start, in.time("other_start", max(otherEnd-(end-start), earliest))), max(end, otherEnd)
	}
	if expr, err := syntax.Parse(r.Form.Get("query")); err == nil {
		// Steps are aligned, so the first one may lie before the start, and the last one after the end.
		before, ahead := querier.Reach(expr)
		step := max(0, in.duration("step", time.Duration(end-start)/250))
		start = max(start-int64(min(before, maxReach))-int64(min(step, maxReach)), earliest)
		end = min(end+int64(min(ahead, maxReach))+int64(min(step, maxReach)), latest)
	}
	return model.Interval{Start: start, End: end + 1}, in.err
}

// maxReach bounds windows and steps, so that they can be added to a time without overflow.
const maxReach = time.Duration(1 << 60)
