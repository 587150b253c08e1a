package deploy

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
	"logstore/integration/harness/testservers"
)

// TestExportBehindNginx kills a store during exports through the load balancer, through the proxy of the sign-in
// recipe, and through an nginx that speaks HTTP/1.0 to the load balancer.
func TestExportBehindNginx(t *testing.T) {
	t.Parallel()
	needs.Program(t, "nginx")
	p := harness.NewProcess(t, t.TempDir(), harness.Unlimited...)
	p.Start()
	lines := harness.NewNumbered()
	lines.Push(t, http.DefaultClient, p.URL, 0, lines.Lines)

	start := func(config string) string {
		address := testservers.FreeAddress(t)
		member := regexp.MustCompile(`(logs-\d|127\.0\.0\.1):3100\b`)
		config = member.ReplaceAllString(config, strings.TrimPrefix(p.URL, "http://"))
		config = regexp.MustCompile(`listen \d+`).ReplaceAllString(config, "listen "+address)
		testservers.StartNginx(t, address, config)
		return "http://" + address
	}
	balancer := start(projectFile(t, "deploy/nginx/balancer.conf"))
	sessions := start("server { listen 80; return 202; }")
	recipe := blockWith(t, "docs/recipes.md", "auth_request")
	signIn := start(strings.ReplaceAll(recipe, "http://127.0.0.1:4180", sessions))
	plain := start(fmt.Sprintf(
		"server { listen 80; proxy_http_version 1.0; proxy_buffering off; location / { proxy_pass %s; } }", balancer))

	status, _ := lines.Export(t, plain, "text")
	require.Equal(t, http.StatusBadRequest, status, "HTTP/1.0 would hide a cut")
	var texts []io.Reader
	for _, gateway := range []string{balancer, signIn} {
		status, text := lines.Export(t, gateway, "text")
		require.Equal(t, http.StatusOK, status)
		texts = append(texts, text)
	}
	failing, resuming := lines.Query(t, plain, "-retries=0"), lines.Query(t, balancer)
	failing.ReadTo(1100)
	resuming.ReadTo(1100)
	// A gateway that buffers would have taken the earlier exports whole by the end of this one.
	require.Regexp(t, `requests +2\n`, lines.Query(t, signIn, "-stats").Succeeds())

	p.Kill()
	for _, text := range texts {
		_, err := io.Copy(io.Discard, text)
		require.Error(t, err)
	}
	require.Contains(t, failing.Fails(), "502")
	p.Start()
	resuming.Succeeds()
}
