package ui

import (
	"testing"

	"logstore/integration/harness"
	"logstore/pkg/auth"
)

// TestUISignIn tests the page behind a sign-in proxy: the user, an expired session, and a user without access.
func TestUISignIn(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	users := harness.WriteFile(t, dir, "users.yaml", `
proxy: {peers: [127.0.0.1], user_header: Remote-User, groups_header: Remote-Groups}
users:
- {name: developers, proxy_groups: [dev], tenants: [red, blue], scopes: [read, write]}
- {name: reader, token_hashes: ["`+auth.HashToken([]byte("reader"))+`"], tenants: [red, blue], scopes: [read]}
`)
	config := harness.WriteFile(t, dir, "logstore.yaml", "auth_enabled: true\nlogstore: {auth: {file: "+users+"}}\n")
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	pageTests(t, "signin.test.mjs", "UI_URL="+p.URL)
}
