package auth

import (
	"regexp"
	"slices"
	"strings"
)

// placeholder matches the text that proxies and templates send for a variable without a value. A GUID in braces and a
// machine account such as host$ are real names.
var placeholder = regexp.MustCompile(strings.Join([]string{
	`\{\w+\.[^{}]+\}`,               // Caddy: {http.auth.user.id}
	`^\{([A-Za-z_]+|>.+)\}$`,        // Caddy's shorthands: {user}
	`^\$[A-Za-z_]\w*$`,              // nginx: $remote_user
	`[$%][{(\[].+[})\]]`,            // shells, Kubernetes, Apache, HAProxy: ${USER}, %{REMOTE_USER}e
	`^%[A-Z_]+(\(.*\))?%$`,          // Envoy: %REQ(x-user)%
	`\{\{.*\}\}`,                    // templates: {{ .User }}
	`^(\(null\)|<no value>|<nil>)$`, // a missing value in Apache and in Go's templates
}, "|"))

// namesSomebody reports whether a value of the user header is a name. If a placeholder counted as one, visitors whom
// the proxy lets pass without a sign-in would get the permissions of everybody who is signed in.
func (p *trustedProxy) namesSomebody(value string) bool {
	if !placeholder.MatchString(value) {
		return value != ""
	}
	// A real name that looks like a placeholder can be listed.
	return slices.ContainsFunc(p.entries, func(u *User) bool { return slices.Contains(u.ProxyUsers, value) })
}
