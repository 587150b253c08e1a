package logcli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestPatternsSortByLinesOrBytes(t *testing.T) {
	run := func(answer string, flags ...string) (code int, out, notes string) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, answer)
		}))
		defer server.Close()
		root := &cli.Command{Name: "logstore", Sub: []*cli.Command{patternsCommand()}}
		var stdout, stderr bytes.Buffer
		args := append(append([]string{"patterns", "-addr=" + server.URL}, flags...), `{a="b"}`)
		code = root.Main(t.Context(), &cli.IO{Stdout: &stdout, Stderr: &stderr}, args)
		return code, stdout.String(), stderr.String()
	}
	const answer = `{"warnings":["a sample"],"data":[{"pattern":"many","samples":[[1,4],[2,5]],"bytes":100},
		{"pattern":"large","samples":[[1,2]],"bytes":300}]}`
	code, out, notes := run(answer)
	require.Zero(t, code)
	require.Regexp(t, `(?i)^lines +level +pattern\n9 [ -]+many\n`, out)
	_, out, _ = run(answer, "-bytes")
	require.Regexp(t, `\n9 +100 ?B +25.0% .*many\n2 +300 ?B +75.0% .*large\n$`, out)
	require.Contains(t, notes, "Warning: a sample")
	_, out, _ = run(answer, "-sort=bytes")
	require.Regexp(t, `large\n.*many\n$`, out)
	_, out, _ = run(answer, "-sort=bytes", "-json")
	require.Regexp(t, `(?s)"bytes": ?300,\s*"share": ?0.75.*"bytes": ?100`, out)

	code, _, notes = run(answer, "-sort=size")
	require.NotZero(t, code)
	require.Contains(t, notes, "must be lines or bytes")
	code, _, notes = run(`{"data":[{"pattern":"of Loki","samples":[[1,4]]}]}`, "-sort=bytes")
	require.NotZero(t, code)
	require.Contains(t, notes, "does not report the bytes")
}
