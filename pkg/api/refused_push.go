package api

import (
	"errors"
	"math"
	"net/http"
	"net/netip"
	"strings"

	"logstore/internal/membudget"
	"logstore/pkg/auth"
	"logstore/pkg/distributor"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/wire"
)

// countRefusedPush counts a push that was refused before the distributor could judge its lines. It looks at the answer
// of every request, so that no handler can refuse a push in silence.
func (a *API) countRefusedPush(rec *responseRecorder, r *http.Request) {
	// A client that is gone has not been refused.
	if rec.status < http.StatusBadRequest || rec.status == statusClientClosed || !meantAsPush(r) {
		return
	}
	if _, judged := errors.AsType[*distributor.PushError](rec.err); judged && !isTenantError(rec.err) {
		return
	}

	key := discards.Key{
		Tenant:  a.tenantOfRefused(rec, r),
		Reason:  refusalReason(rec.status, rec.err),
		Outcome: discards.ForStatus(rec.status),
	}
	// The length is only the client's claim, and must not overflow a sum.
	amount := discards.Amount{Pushes: 1, Bytes: min(max(r.ContentLength, 0), math.MaxInt32)}
	a.deps.Discards.Add(key, discards.Sender{Client: clientOf(r, rec.user)}, amount)
}

// meantAsPush reports whether a request is a push, or would be one with the right path and method. Shippers often
// append their path to an address that has it already.
func meantAsPush(r *http.Request) bool {
	path := strings.TrimRight(r.URL.Path, "/")
	sends := r.Method == http.MethodPost || r.Method == http.MethodPut
	// The pattern tells a push from another route whose last parameter is called push.
	otherRoute := r.Pattern != "" && !isPush(r)
	return sends && !otherRoute && (strings.HasSuffix(path, "/push") || strings.HasSuffix(path, pathOTLPShort))
}

func isTenantError(err error) bool {
	return errors.Is(err, tenant.ErrNoOrgID) || errors.Is(err, tenant.ErrTooManyOrgIDs) ||
		errors.Is(err, tenant.ErrInvalid)
}

// refusalReason returns the reason of a refused push. err is nil if the router has refused it.
func refusalReason(status int, err error) string {
	large, isLarge := errors.AsType[*wire.SizeError](err)
	switch {
	case errors.Is(err, tenant.ErrNoOrgID):
		return discards.NoTenant
	case isTenantError(err):
		return discards.InvalidTenant
	case errors.Is(err, auth.ErrNoCredentials):
		return discards.NoCredentials
	case status == http.StatusUnauthorized:
		return discards.InvalidCredentials
	case errors.Is(err, auth.ErrTenant):
		return discards.TenantNotAllowed
	case errors.Is(err, errOtherSite), errors.Is(err, errRebound):
		return discards.OtherSite
	case status == http.StatusForbidden:
		return discards.WriteNotAllowed
	case errors.Is(err, auth.ErrBusy):
		return discards.PasswordChecksBusy
	case status == http.StatusNotFound, status == http.StatusMethodNotAllowed:
		return discards.WrongEndpoint
	case isLarge && large.Limit == wire.LimitDecompressed:
		return discards.DecompressedTooLarge
	case isLarge:
		return discards.PushTooLarge
	case errors.Is(err, membudget.ErrTooLarge), errors.Is(err, membudget.ErrFull):
		return discards.MemoryLimit
	case errors.Is(err, errStalled):
		return discards.PushTooSlow
	case errors.Is(err, errReadOnlyPush):
		return discards.ReadOnly
	case status >= http.StatusInternalServerError:
		return discards.Unavailable
	}
	return discards.InvalidPush
}

// tenantOfRefused returns the tenant whose readers may see a refused push, or discards.UnknownTenant.
//
// A user's push belongs to a tenant of that user, so that other tenants do not learn the user's name. Without valid
// credentials the header counts only if the users file lists its tenant: a stranger must not fill the counter with
// names, and a secret in the wrong header must not be kept.
func (a *API) tenantOfRefused(rec *responseRecorder, r *http.Request) string {
	named := a.namedTenant(r)
	candidates := []string{named}
	switch {
	case !a.cfg.AuthEnabled:
		return tenant.Default
	case rec.user != nil:
		writer := rec.user.For(auth.Write)
		allowed, _ := writer.OrgID(named) // Both are empty after an error.
		fallback, _ := writer.OrgID("")
		candidates = []string{allowed, fallback}
	case a.deps.Auth != nil && !a.deps.Auth.ListsTenant(named):
		return discards.UnknownTenant
	}
	for _, id := range candidates {
		if id != "" && id != tenant.Nobody && tenant.Valid(id) {
			return id
		}
	}
	return discards.UnknownTenant
}

// clientOf returns the sender of a request. user may be nil.
func clientOf(r *http.Request, user *auth.User) wire.Client {
	client := wire.Client{Address: parseAddress(r.RemoteAddr)}
	if forwarded := r.Header.Get("X-Forwarded-For"); forwarded != "" {
		first, _, _ := strings.Cut(forwarded, ",")
		if origin := parseAddress(strings.TrimSpace(first)); origin.IsValid() && origin != client.Address {
			client.Address, client.Via = origin, client.Address
		}
	}
	if user != nil {
		client.User = user.Name
	}
	return client
}

// parseAddress returns the IP address of a text with or without a port, or the invalid address. It drops the zone of
// IPv6, which can be any text.
func parseAddress(text string) netip.Addr {
	withPort, err := netip.ParseAddrPort(text)
	address := withPort.Addr()
	if err != nil {
		address, _ = netip.ParseAddr(text)
	}
	return address.Unmap().WithZone("")
}
