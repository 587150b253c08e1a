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
	text: "a web page with a non-local host name may not call a store on the loopback address: use localhost, " +
		"or add the page's host and port to logstore.allowed_origins",
}

// isForeignHost reports whether a stranger may have made the name in a Host header point to the loopback address (DNS
// rebinding). The browser then takes the store for the server of the stranger's page, and lets that page read. Only
// the name counts: its owner has all its ports, and proxies drop the port.
func (a *API) isForeignHost(host string) bool {
	nameOf := func(page *url.URL) string { return strings.ToLower(strings.TrimSuffix(page.Hostname(), ".")) }
	name := nameOf(&url.URL{Host: host})
	isListed := slices.ContainsFunc(a.cfg.AllowedOrigins, func(s string) bool { return nameOf(listedPage(s)) == name })
	return net.ParseIP(name) == nil && !strings.HasSuffix("."+name, ".localhost") && !isListed
}

// serveRoute passes a request to its route, unless Config.LocalHostsOnly forbids it.
func (a *API) serveRoute(w http.ResponseWriter, r *http.Request) {
	if a.cfg.LocalHostsOnly && a.isForeignHost(r.Host) && mayBeBrowser(r) {
		writeError(w, r, errRebound)
		return
	}
	a.mux.ServeHTTP(w, r)
}

// mayBeBrowser also recognises a page that calls its own origin, for which some browsers let it choose User-Agent. It
// cannot remove Accept-Language. Node's fetch sends that header, too, but with Sec-Fetch-Mode, which no page can add.
func mayBeBrowser(r *http.Request) bool {
	_, hasLanguage := r.Header["Accept-Language"]
	return auth.SentByBrowser(r, nil) || hasLanguage && r.Header.Get("Sec-Fetch-Mode") == ""
}
