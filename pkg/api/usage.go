package api

import (
	"errors"
	"net/http"
	"time"

	"logstore/internal/membudget"
	"logstore/pkg/auth"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
	"logstore/pkg/querier/usage"
)

const (
	pathUsage  = "/logstore/api/v1/usage"
	usageSince = 24 * time.Hour
)

func (a *API) usageRoutes() {
	ofTenants := a.withForm(a.withDeadlines(a.withAllTenants(a.withGzip(a.usage))))
	a.queryRoute(pathUsage, auth.Read, ofTenants, http.MethodGet)
	// All tenants have a path instead of a parameter, so that a gateway can keep tenants away from it.
	a.route(pathUsage+"/all", auth.Admin, a.withGzip(func(w http.ResponseWriter, r *http.Request) error {
		return writeJSON(w, http.StatusOK, a.deps.Usage.All(r.Context()))
	}), http.MethodGet)
}

// usage answers with the report of the request's tenants.
func (a *API) usage(w http.ResponseWriter, r *http.Request) error {
	if ids, _ := tenant.IDs(r.Context()); len(ids) > 1 && !a.cfg.MultiTenantQueries {
		return tenant.ErrTooManyOrgIDs
	}
	user, in := auth.From(r.Context()), a.params(r)
	req := usage.Request{Disks: user == nil || user.May(auth.Admin)}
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

// refuseUnreadable counts a push whose body cannot be decoded, and returns the error for its client.
func (a *API) refuseUnreadable(r *http.Request, cause error) error {
	answer := unreadable(r, cause)
	id, err := tenant.ID(r.Context())
	status, _ := statusOf(r, answer)
	if err != nil || status == statusClientClosed { // A client that is gone has not been refused.
		return answer
	}

	key := discards.Key{Tenant: id, Reason: discards.InvalidPush, Outcome: discards.ForStatus(status)}
	switch large, isLarge := errors.AsType[*wire.SizeError](cause); {
	case isLarge && large.Limit == wire.LimitDecompressed:
		key.Reason = discards.DecompressedTooLarge
	case isLarge:
		key.Reason = discards.PushTooLarge
	case errors.Is(cause, membudget.ErrTooLarge), errors.Is(cause, membudget.ErrFull):
		key.Reason = discards.MemoryLimit
	case errors.Is(answer, errStalled):
		key.Reason = discards.PushTooSlow
	}
	a.deps.Discards.Add(key, discards.Amount{Pushes: 1, Bytes: max(r.ContentLength, 0)})
	return answer
}
