package api

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"logstore/pkg/auth"
)

var errRebound = &statusError{
	status: http.StatusForbidden,
	text: "a web page with a non-local host name may not call this store over plain HTTP: use localhost, an IP " +
		"address or HTTPS, or add the page's host and port to logstore.allowed_origins",
}

// localDomains have only names that no stranger can register.
var localDomains = []string{".localhost", ".local", ".internal", ".home.arpa"}

// isForeignHost reports whether a stranger may have made the name in a Host header point to the loopback address (DNS
// rebinding). The browser then takes the store for the server of the stranger's page, and lets that page read. Only
// the name counts: its owner has all its ports, and proxies drop the port.
func (a *API) isForeignHost(host string) bool {
	nameOf := func(page *url.URL) string { return strings.ToLower(strings.TrimSuffix(page.Hostname(), ".")) }
	name := nameOf(&url.URL{Host: host})
	isListed := slices.ContainsFunc(a.cfg.AllowedOrigins, func(s string) bool { return nameOf(listedPage(s)) == name })
	isLocal := slices.ContainsFunc(localDomains, func(domain string) bool { return strings.HasSuffix(name, domain) })
	return strings.Contains(name, ".") && net.ParseIP(name) == nil && !isLocal && !isListed
}

// RefuseForeignHosts makes all routes refuse the pages that may have come by DNS rebinding. Call it before ServeHTTP.
func (a *API) RefuseForeignHosts() { a.refusesForeignHosts = true }

// serveRoute passes a request to its route, unless RefuseForeignHosts forbids it.
func (a *API) serveRoute(w http.ResponseWriter, r *http.Request) {
	isGuarded := a.refusesForeignHosts && r.URL.Path != "/ready"
	if isGuarded && a.isForeignHost(r.Host) && mayBeBrowser(r) && !isFromSecurePage(r) {
		writeError(w, r, errRebound)
		return
	}
	a.mux.ServeHTTP(w, r)
}

// isFromSecurePage reports whether a page came by HTTPS, so that its name was not rebound. Over plain HTTP, browsers
// send no Sec-Fetch-Site to a foreign name. Websockets and MCP clients may lack it, too. Their Origin suffices, because
// a secure page can send nothing but a form over plain HTTP.
func isFromSecurePage(r *http.Request) bool {
	origin := r.Header.Get("Origin")
	isNoForm := isUpgrade(r) || strings.HasPrefix(r.Header.Get("Content-Type"), "application/json")
	return r.Header.Get("Sec-Fetch-Site") != "" && !strings.HasPrefix(origin, "http://") ||
		isNoForm && strings.HasPrefix(origin, "https://")
}

// mayBeBrowser also recognises a page that calls its own origin, for which some browsers let it choose User-Agent. It
// cannot remove Accept-Language. Node's fetch sends that header, too, but with Sec-Fetch-Mode, which no page can add.
func mayBeBrowser(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return r.Header.Get("Origin") != "" // Browsers add it to all other methods, and no page can remove it.
	}
	_, hasLanguage := r.Header["Accept-Language"]
	return auth.SentByBrowser(r, nil) || hasLanguage && r.Header.Get("Sec-Fetch-Mode") == ""
}
