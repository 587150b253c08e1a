package docs

import (
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/testservers"
)

func signIn(r *recipe) {
	r.run("exec <<<'correct horse'\n" + r.next())
	r.configure(r.next())
	r.store.Start()
	const push = "echo paid | LOKI_USERNAME=ann LOKI_PASSWORD='correct horse' logstore push -label app=shop"
	r.run(push)
	require.Contains(r, r.run("! logstore labels"), "credentials are missing")
	r.stop()

	secrets := strings.Fields(r.run(`logstore auth token 2>/dev/null | sed -nE 's/^(token|hash)://p'`))
	require.Len(r, secrets, 2)
	r.write("users.yaml", r.run("cat users.yaml")+r.next("HASH", secrets[1]))
	r.store.Start()
	r.run(push)

	// This server stands in for oauth2-proxy. The cookie is the group of the person.
	sessions := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("X-Auth-Request-User", "bob")
		w.Header().Set("X-Auth-Request-Groups", "staff,"+req.Header.Get("Cookie"))
		if req.URL.Path == "/oauth2/auth" && req.Header.Get("Cookie") == "" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer sessions.Close()
	testservers.StartNginx(r, "127.0.0.1:8080", r.next("TOKEN", secrets[0], "http://127.0.0.1:4180", sessions.URL))

	const forged = "logstore labels app -header=Remote-User:ann -header=Remote-Groups:dev -addr=http://127.0.0.1:"
	require.Contains(r, r.run(forged+"8080 -header=Cookie:dev"), "shop")
	require.Contains(r, r.run("! "+forged+"8080 -header=Cookie:sales"), `signed in as "bob"`)
	require.Contains(r, r.run("! "+forged+"8080"), "401")
	require.Contains(r, r.run("! "+forged+"3100"), "X-Proxy-Token")
}
