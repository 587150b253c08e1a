package config

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/auth"
)

// TestScopesOfUsers checks that a missing list means the default scopes, and that an empty one is rejected: whoever empties
// it intends to revoke scopes.
func TestScopesOfUsers(t *testing.T) {
	f := func(scopes, wantErr string, want ...auth.Scope) {
		t.Helper()
		users, err := parseUsers("users.yaml", []byte("users:\n- name: ann\n  tenants: [a]\n  token_hashes: ["+auth.HashToken([]byte("x"))+"]\n"+scopes), false)
		require.NoError(t, err)
		if wantErr != "" {
			require.ErrorContains(t, auth.Check(users), wantErr)
			for _, s := range []auth.Scope{auth.Read, auth.Write, auth.Manage, auth.Metrics, auth.Admin} {
				require.False(t, users.Users[0].May(s), s)
			}
			return
		}
		require.NoError(t, auth.Check(users))
		for _, s := range want {
			require.True(t, users.Users[0].May(s), s)
		}
	}
	f("", "", auth.Read, auth.Write, auth.Manage)
	f("  scopes: [metrics]", "", auth.Metrics)
	f("  scopes: []", `user "ann": scopes is empty`)
	f("  scopes:", `user "ann": scopes is empty`)
	f("  scopes: ''", `user "ann": scopes is empty`)
}

// TestEmptyProxyTokens checks that removing the last hash does not remove the demand for a token.
func TestEmptyProxyTokens(t *testing.T) {
	for _, value := range []string{"", "[]", "''"} {
		file, err := parseUsers("users.yaml", []byte("proxy:\n  token_hashes: "+value), false)
		require.NoError(t, err)
		require.ErrorContains(t, auth.Check(file), "proxy.token_hashes is empty")
	}
}
