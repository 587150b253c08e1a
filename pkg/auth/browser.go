package auth

import (
	"net/http"
	"slices"
	"strings"
)

// browserHeaders are headers that browsers add by themselves, and that HTTP clients of scripts do not.
var browserHeaders = []string{"Origin", "Referer", "Sec-Fetch-Site", "Upgrade-Insecure-Requests"}

// SentByBrowser reports whether a browser may have added the request's credentials, whatever page caused the request.
// A browser does so with a password that somebody typed, a client certificate and the cookie of the proxy, but never
// with a token of the store. u is nil without users, and a token then proves nothing: a proxy may have added it.
//
// Over plain HTTP a page can make a browser omit all of browserHeaders. It cannot change User-Agent without causing
// the header Origin, and the User-Agent of browsers begins with "Mozilla/". So does that of PowerShell, which is none.
func SentByBrowser(r *http.Request, u *User) bool {
	if _, token := bearerToken(r); token && u != nil && !u.ViaProxy() {
		return false
	}
	if slices.ContainsFunc(browserHeaders, func(name string) bool { return r.Header.Get(name) != "" }) {
		return true
	}
	agent := r.UserAgent()
	return (strings.HasPrefix(agent, "Mozilla/") || strings.HasPrefix(agent, "Opera/")) &&
		!strings.Contains(agent, "PowerShell/")
}
