package ruletool

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestListWarnsWithoutAlertmanager(t *testing.T) {
	for features, warns := range map[string]bool{
		`{"alertmanager":false}`: true,
		`{"alertmanager":true}`:  false,
		"not a logstore":         false,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/features") {
				_, _ = io.WriteString(w, features)
				return
			}
			_, _ = io.WriteString(w, "ns: [{name: g, rules: [{alert: A, expr: vector(1)}]}]")
		}))
		code, _, notes := runRules(t, "list", "-addr", server.URL)
		server.Close()
		require.Equal(t, cli.ExitOK, code)
		require.Equal(t, warns, strings.Contains(notes, "no Alertmanager is configured"), features)
	}
}
