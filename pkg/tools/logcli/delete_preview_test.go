package logcli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestDeleteDryRun(t *testing.T) {
	const preview = `{"query":"{a=\"b\"} | json | __error__=\"\"","lines":12,"spared_lines":1,
		"warnings":["a member is away"],"examples":[{"timestamp":"1","stream":"{a=\"b\"}","line":"two\nrows"}]}`
	for name, c := range map[string]struct {
		// answers has the bodies by path. Other paths do not exist.
		answers        map[string]string
		code           int
		stdout, stderr []string
	}{
		"preview": {
			answers: map[string]string{"/logstore/api/v1/delete_preview": preview},
			stdout:  []string{"Would delete 12 lines.", `| __error__=""`, "keep 1 line on", `{a="b"} "two\nrows"`},
			stderr:  []string{"Warning: a member is away"},
		},
		"Loki or an earlier release": {
			answers: map[string]string{"/loki/api/v1/delete": "[]"},
			code:    1,
			stderr:  []string{"cannot preview", "no request was created"},
		},
		"a gateway that answers everything": {
			answers: map[string]string{"/logstore/api/v1/delete_preview": "{}"},
			code:    1,
			stderr:  []string{"cannot preview"},
		},
		"no delete requests": {code: 1, stderr: []string{"set compactor.retention_enabled"}},
	} {
		t.Run(name, func(t *testing.T) {
			srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				assert.Equal(t, http.MethodGet, r.Method)
				if answer, ok := c.answers[r.URL.Path]; ok {
					_, _ = io.WriteString(w, answer)
				} else {
					http.NotFound(w, r)
				}
			}))
			defer srv.Close()

			var stdout, stderr bytes.Buffer
			root := &cli.Command{Name: "logstore", Sub: []*cli.Command{deleteCommand()}}
			args := []string{"delete", "create", "-dry-run", "-addr=" + srv.URL, "-since=1h", `{a="b"} | json`}
			require.Equal(t, c.code, root.Main(t.Context(), &cli.IO{Stdout: &stdout, Stderr: &stderr}, args), &stderr)
			for _, text := range c.stdout {
				require.Contains(t, stdout.String(), text)
			}
			for _, text := range c.stderr {
				require.Contains(t, stderr.String(), text)
			}
		})
	}
}
