package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"

	"logstore/internal/redact"
	"logstore/pkg/api/mcp"
	"logstore/pkg/auth"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// maxMCPBody limits the body of a request to /mcp. It has room for the longest query.
const maxMCPBody = 256 << 10

// maxMCPBatch limits the messages of a JSON-RPC batch.
const maxMCPBatch = 100

// mcpRoutes registers the route for agents. A client lists the tools before it names a tenant, so each call of a tool
// finds its tenants, not the route.
func (a *API) mcpRoutes() {
	if a.cfg.MCP == nil {
		return
	}
	deps := mcp.Deps{
		Querier:    a.deps.Querier,
		Detector:   a.detector(),
		Patterns:   a.deps.Patterns,
		Version:    a.deps.Build.Version,
		Logger:     a.deps.Logger,
		Registerer: a.deps.Registerer,
		Now:        a.deps.Now,
	}
	if a.deps.Ruler != nil {
		deps.Rules = a.deps.Ruler.AllStatus
	}
	handler := mcp.NewHandler(*a.cfg.MCP, deps)
	serve := a.withDeadlines(func(w http.ResponseWriter, r *http.Request) error {
		handler.Serve(w, r, mcpCaller{a, r})
		return nil
	})
	route := Route{Method: http.MethodPost, Path: "/mcp", Scope: auth.Read, ObeysPolicy: true}
	a.handle(route, a.withErrors(func(w http.ResponseWriter, r *http.Request) error {
		if !a.sameSite(r) {
			return errOtherSite // also without built-in authentication, as the protocol demands
		}
		if a.mayBeRebound(r) {
			return errRebound
		}
		// The body is read while the server's read timeout still holds.
		body, err := io.ReadAll(io.LimitReader(r.Body, maxMCPBody+1))
		if err != nil {
			return badRequest("cannot read the request: %v", err)
		}
		if len(body) > maxMCPBody {
			return &statusError{status: http.StatusRequestEntityTooLarge, text: "an MCP request may be at most 256 KiB"}
		}
		if err := checkBatch(body); err != nil {
			return err
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		return serve(w, withCacheControl(r))
	}))
}

// mayBeRebound reports whether a request may come from a foreign page whose name was made to point to the loopback
// address (DNS rebinding). The browser takes the store for the page's own server, so the page can set X-Forwarded-Host
// and the like. But the page has neither credentials nor a certificate, and its name is in both Host and Origin.
//
// On other addresses the store does not know its own names, so it cannot tell them from foreign ones.
func (a *API) mayBeRebound(r *http.Request) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if !ok || !local.IP.IsLoopback() || a.deps.Auth != nil {
		return false
	}

	origin := r.Header.Get("Origin")
	return (origin == "null" || strings.EqualFold(origin, "http://"+r.Host)) && a.isForeignHost(r.Host)
}

// checkBatch refuses a batch of too many messages before any of them is run.
func checkBatch(body []byte) error {
	if !bytes.HasPrefix(bytes.TrimSpace(body), []byte("[")) {
		return nil
	}

	var batch []json.RawMessage
	if err := json.NewDecoder(bytes.NewReader(body)).Decode(&batch); err != nil {
		return badRequest("invalid batch: %v", err)
	}
	if len(batch) > maxMCPBatch {
		return badRequest("the batch has %d messages, and none was run: send at most %d in a request",
			len(batch), maxMCPBatch)
	}
	return nil
}

// mcpCaller implements mcp.Caller.
type mcpCaller struct {
	api     *API
	request *http.Request
}

// Tenants lets the argument of a call choose among the tenants of the request. It never adds one, because a gateway may
// have set X-Scope-OrgID, or left it out for a stranger.
func (c mcpCaller) Tenants(ctx context.Context, named string, read model.Interval) (context.Context, error) {
	a, header := c.api, c.api.namedTenant(c.request)
	switch all := header == tenant.All && a.cfg.AllTenantsQueries; {
	case !a.cfg.AuthEnabled && named != "" && named != tenant.Default:
		return nil, badRequest(`this store has no tenants, so omit the "tenant" argument`)
	case named == "" || !a.cfg.AuthEnabled:
		named = header
	case header == "" && a.deps.Auth == nil:
		return nil, errNoTenantHeader
	case header != "" && !all && !namesTenants(header, named):
		return nil, &statusError{
			status: http.StatusForbidden,
			text:   `the "tenant" argument may only choose among the tenants of the header X-Scope-OrgID: ` + header,
		}
	}
	id, err := a.tenantOf(c.request, named, true)
	switch {
	case errors.Is(err, tenant.ErrNoOrgID) && a.deps.Auth == nil:
		return nil, errNoTenantHeader
	case errors.Is(err, tenant.ErrNoOrgID):
		return nil, badRequest("set the argument tenant; your tenants are %q", auth.From(ctx).Tenants)
	case err != nil:
		a.countRefusal(err)
		return nil, err
	}
	return a.withTenantsOf(tenant.Inject(a.strictContext(ctx, c.request), id), read)
}

var errNoTenantHeader = &statusError{
	status: http.StatusUnauthorized,
	text: "no org id: the MCP client must send the header X-Scope-OrgID (with logstore mcp, set -org-id); " +
		"a store with auth_enabled: false needs no tenant",
}

// namesTenants reports whether a value of X-Scope-OrgID names all tenants of another one.
func namesTenants(all, some string) bool {
	ids, err := tenant.IDs(tenant.Inject(context.Background(), all))
	wanted, wantedErr := tenant.IDs(tenant.Inject(context.Background(), some))
	return err == nil && wantedErr == nil &&
		!slices.ContainsFunc(wanted, func(id string) bool { return !slices.Contains(ids, id) })
}

// Explain returns the text that the other routes answer with. An internal error is logged with the location of data.
func (c mcpCaller) Explain(err error) string {
	if cause := revoked(c.request.Context()); cause != nil {
		err = cause
	}
	status, text := statusOf(c.request, err)
	if status < http.StatusInternalServerError {
		return text
	}
	c.api.deps.Logger.Warn("call of an MCP tool failed", "err", text)
	return redact.Places(text)
}
