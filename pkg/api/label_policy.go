package api

import (
	"net/http"
	"slices"
	"strings"

	"logstore/pkg/auth"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model/tenant"
)

// errRestricted refuses a route that could show or change what a label policy hides.
var errRestricted = &statusError{
	status: http.StatusForbidden,
	text: "a label policy restricts this request, so it may only query and push: rules, alerts, delete requests, " +
		"saved queries and the pages for operators concern all streams, and need credentials without a label policy",
}

// withLabelPolicy puts the label policy of a request into its context, where the querier enforces it. If the route does
// not obey policies, a restricted request is refused.
func (a *API) withLabelPolicy(route Route, h http.Handler) http.Handler {
	return a.withErrors(func(w http.ResponseWriter, r *http.Request) error {
		policy, err := a.labelPolicy(r, route.Scope)
		if err != nil {
			return badRequest("%s", err)
		}
		if policy == nil {
			h.ServeHTTP(w, r)
			return nil
		}
		if ids, err := tenant.IDs(r.Context()); !route.ObeysPolicy &&
			(err != nil || slices.ContainsFunc(ids, policy.Restricts)) {
			return errRestricted
		}
		h.ServeHTTP(w, r.WithContext(labelpolicy.Inject(r.Context(), policy)))
		return nil
	})
}

// labelPolicy returns the policy of the request's user, narrowed by that of its header.
func (a *API) labelPolicy(r *http.Request, scope auth.Scope) (policy *labelpolicy.Policy, err error) {
	if user := auth.From(r.Context()); user != nil {
		ids, _ := tenant.IDs(r.Context()) // Some routes have no tenant.
		if policy, err = labelpolicy.New(user.SelectorsFor(scope, ids)); err != nil {
			return nil, err
		}
	}
	narrower, err := a.headerPolicy(r)
	return policy.And(narrower), err
}

// headerPolicy returns the policy of the request's header.
func (a *API) headerPolicy(r *http.Request) (*labelpolicy.Policy, error) {
	if !a.cfg.LabelPolicies {
		return nil, nil
	}
	values := slices.Clone(r.Header.Values(labelpolicy.Header))
	for i := 0; a.cfg.FormEncodedPolicies && i < len(values); i++ {
		values[i] = strings.ReplaceAll(values[i], "+", "%20")
	}
	return labelpolicy.ParseHeader(values)
}
