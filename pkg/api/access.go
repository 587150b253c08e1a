package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"logstore/pkg/auth"
	"logstore/pkg/model/tenant"
)

// Route is a path that is served.
type Route struct {
	// Method is empty for all methods.
	Method string
	// Path may have wildcards as in http.ServeMux.
	Path string
	// Scope is required of the user, with built-in authentication.
	Scope auth.Scope
	// Tenant is true if the path serves the data of the request's tenants. Other paths are about the process, or the
	// same for all tenants.
	Tenant bool
	// Changes is true if a request changes or stops something. Pages of other sites may not send it, and browsers
	// may not send it as a GET (see refuseForgery). Scripts use such GETs of Loki.
	Changes bool
	// ObeysPolicy is true if the route shows nothing that the label policy of a request hides. Other routes that need a
	// scope refuse a restricted request, except for pushes, to which policies do not apply.
	ObeysPolicy bool
}

// pattern returns the route as a pattern of http.ServeMux.
func (r Route) pattern() string { return strings.TrimSpace(r.Method + " " + r.Path) }

// Routes returns all paths that are served.
func (a *API) Routes() []Route { return a.routes }

// handle registers a route.
func (a *API) handle(route Route, h http.Handler) {
	a.routes = append(a.routes, route)
	h = a.unlessReadOnly(route, h)
	if route.Changes && route.Method == http.MethodGet {
		h = refuseHead(h)
	}
	if a.deps.Auth != nil && route.Scope != auth.Open && !route.Changes {
		h = a.untilRevoked(route, h)
	}
	if route.Scope != auth.Open && route.Scope != auth.Any && route.Scope != auth.Write {
		h = a.withLabelPolicy(route, h)
	}
	if route.Tenant {
		h = a.withTenant(route, h)
	}
	if route.Changes {
		h = a.refuseForgery(h)
	}
	if a.deps.Auth != nil && route.Scope != auth.Open {
		h = a.withAuth(route, h)
	}
	a.mux.Handle(route.pattern(), h)
}

// refuseHead rejects HEAD, which http.ServeMux serves as a GET: a probe must not change anything.
func refuseHead(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead {
			w.Header().Set("Allow", "GET, POST")
			w.WriteHeader(http.StatusMethodNotAllowed)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// tenantRoute registers a path that needs a tenant: without one the status is 401.
func (a *API) tenantRoute(path string, scope auth.Scope, h handlerFunc, methods ...string) {
	for _, m := range methods {
		changes := scope == auth.Write || scope == auth.Manage
		a.handle(Route{Method: m, Path: path, Scope: scope, Tenant: true, Changes: changes}, a.withErrors(h))
	}
}

// queryRoute registers a path of a tenant that obeys label policies: the querier answers it, or it shows no data.
func (a *API) queryRoute(path string, scope auth.Scope, h handlerFunc, methods ...string) {
	for _, m := range methods {
		route := Route{Method: m, Path: path, Scope: scope, Tenant: true, Changes: scope == auth.Manage, ObeysPolicy: true}
		a.handle(route, a.withErrors(h))
	}
}

// forTenant calls h with the tenant of the request, which must have exactly one.
func forTenant(h func(w http.ResponseWriter, r *http.Request, id string) error) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		id, err := tenant.ID(r.Context())
		if err != nil {
			return err
		}
		return h(w, r, id)
	}
}

// route registers a path that needs no tenant.
func (a *API) route(path string, scope auth.Scope, h handlerFunc, methods ...string) {
	for _, m := range methods {
		a.handle(Route{Method: m, Path: path, Scope: scope}, a.withErrors(h))
	}
}

// actionRoute registers a path for operators that changes or stops something.
func (a *API) actionRoute(path string, h handlerFunc, methods ...string) {
	for _, m := range methods {
		a.handle(Route{Method: m, Path: path, Scope: auth.Admin, Changes: true}, a.withErrors(h))
	}
}

// withTenant puts the tenant into the context, and whether reads are strict. The ID is validated where it is used, or
// with the credentials.
func (a *API) withTenant(route Route, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		id, err := a.tenantOf(r, a.namedTenant(r), route.ObeysPolicy)
		switch {
		case errors.Is(err, tenant.ErrNoOrgID) && a.deps.Auth == nil && !isOTLP(r):
			writeError(w, r, &statusError{status: http.StatusUnauthorized, text: err.Error() + "\n", cause: err})
			return
		case err != nil:
			if user := auth.From(r.Context()); user != nil && errors.Is(err, tenant.ErrNoOrgID) {
				w.Header().Set("X-Allowed-Tenants", strings.Join(user.Tenants, "|")) // The web page offers them.
			}
			a.refuse(w, r, err)
			return
		}
		if rec, ok := w.(*responseRecorder); ok {
			rec.tenant = id
		}
		h.ServeHTTP(w, r.WithContext(tenant.Inject(a.strictContext(r.Context(), r), id)))
	})
}

// tenantOf returns the tenants of a request that names some, or none, as the value of X-Scope-OrgID. Only a query may
// name tenant.All.
func (a *API) tenantOf(r *http.Request, id string, query bool) (string, error) {
	if !a.cfg.AuthEnabled {
		id = tenant.Default
	}
	if err := checkList("the list of tenants", id); err != nil {
		return "", err
	}
	if strings.Contains(id, tenant.Nobody) {
		text := "the tenant ID " + tenant.Nobody + " is reserved"
		return "", &statusError{status: http.StatusBadRequest, text: text, cause: tenant.ErrInvalid}
	}
	if query {
		id = a.readableTenants(r, id)
	}
	if user := auth.From(r.Context()); user != nil {
		return user.OrgID(id)
	}
	if id == "" {
		return "", tenant.ErrNoOrgID
	}
	return id, nil
}

// namedTenant returns the tenant that a request names. For the upgrade to a websocket that may be the parameter
// `tenant`, since browsers cannot set headers there. Pages of other sites may not use it, as they cannot set headers of
// other requests either.
func (a *API) namedTenant(r *http.Request) string {
	id := r.Header.Get("X-Scope-OrgID")
	if id == "" && isUpgrade(r) && a.sameSite(r) {
		id = r.URL.Query().Get("tenant")
	}
	return id
}

func isUpgrade(r *http.Request) bool { return strings.EqualFold(r.Header.Get("Upgrade"), "websocket") }

// sameSite reports whether a request comes from a page of this server, or from no web page at all. It compares headers
// that browsers set and that pages cannot change.
//
// A proxy that changes the header Host hides the origin of its pages, unless it sets X-Forwarded-Host.
// Config.AllowedOrigins lists them.
func (a *API) sameSite(r *http.Request) bool {
	u, err := url.Parse(r.Header.Get("Origin"))
	if err != nil {
		return false
	}
	if a.allowsOrigin(u) {
		return true
	}
	switch r.Header.Get("Sec-Fetch-Site") {
	case "same-origin", "none":
		return true
	case "":
	default:
		return false
	}
	if r.Header.Get("Origin") == "" {
		return true
	}
	return u.Host != "" && (strings.EqualFold(u.Host, r.Host) || strings.EqualFold(u.Host, r.Header.Get("X-Forwarded-Host")))
}

// allowsOrigin reports whether Config.AllowedOrigins lists the host of an origin. Browsers omit the default port.
func (a *API) allowsOrigin(u *url.URL) bool {
	withPort := u.Host + map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	return u.Host != "" && slices.ContainsFunc(a.cfg.AllowedOrigins, func(allowed string) bool {
		host := listedPage(allowed).Host
		return strings.EqualFold(host, u.Host) || strings.EqualFold(host, withPort)
	})
}

// listedPage reads an entry of Config.AllowedOrigins, whose scheme is ignored.
func listedPage(allowed string) *url.URL {
	_, host, ok := strings.Cut(allowed, "://")
	if !ok {
		host = allowed
	}
	return &url.URL{Host: strings.TrimSuffix(host, "/")}
}

// errOtherSite rejects cross-site requests, to which the browser lends its credentials and its place in the network.
var errOtherSite = &statusError{status: http.StatusForbidden, text: "requests from a web page on another site " +
	"are not allowed: if you trust the page, or a proxy hides this store's own host name, add the page's host and " +
	"port to logstore.allowed_origins"}

// errGet rejects a GET of a browser that would change something.
var errGet = &statusError{
	status: http.StatusMethodNotAllowed,
	text: "GET is not allowed here from a browser, because any web page can make a browser send it: " +
		"use POST, or a bearer token of the users file",
}

// refuseForgery guards a route that changes something against cross-site request forgery (CSRF), with or without users.
// Over plain HTTP browsers do not send the origin of a GET, so no GET of a browser changes anything.
func (a *API) refuseForgery(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !a.sameSite(r):
			writeError(w, r, errOtherSite)
		case r.Method == http.MethodGet && auth.SentByBrowser(r, auth.From(r.Context())):
			w.Header().Set("Allow", http.MethodPost)
			writeError(w, r, errGet)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

// withAuth serves only requests whose credentials allow the route. Pages of other sites may use the credentials only
// for a plain GET, such as a link.
func (a *API) withAuth(route Route, h http.Handler) http.Handler {
	guarded := route.Method != http.MethodGet
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, err := a.deps.Auth.Identify(r)
		if err != nil {
			writeError(w, r, err)
			return
		}
		if rec, ok := w.(*responseRecorder); ok {
			rec.user = user
		}
		switch {
		case (guarded || isUpgrade(r)) && !a.sameSite(r):
			err = errOtherSite
		case !user.May(route.Scope):
			err = auth.ErrScope
		}
		if err != nil {
			a.refuse(w, r, err)
			return
		}
		h.ServeHTTP(w, r.WithContext(auth.Inject(r.Context(), user.For(route.Scope))))
	})
}

// untilRevoked cancels a read when its user loses the permission. A request that changes something runs to its end, so
// that nothing is left half done.
func (a *API) untilRevoked(route Route, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, done := a.deps.Auth.Watch(r, auth.From(r.Context()), route.Scope)
		defer done()
		h.ServeHTTP(w, r.WithContext(ctx))
	})
}

// revoked returns why the context of untilRevoked ended, or nil if it did not.
func revoked(ctx context.Context) error {
	if cause := context.Cause(ctx); errors.Is(cause, auth.ErrRevoked) {
		return cause
	}
	return nil
}

// refuse answers a request that is not allowed.
func (a *API) refuse(w http.ResponseWriter, r *http.Request, err error) {
	a.countRefusal(err)
	writeError(w, r, err)
}

// countRefusal counts an error if it says that a user lacks a scope or a tenant.
func (a *API) countRefusal(err error) {
	if errors.Is(err, auth.ErrScope) || errors.Is(err, auth.ErrTenant) {
		a.deps.Auth.Refused(err)
	}
}
