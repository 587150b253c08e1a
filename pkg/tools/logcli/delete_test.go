package logcli

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestDeleteSendsItsBoundsWhole(t *testing.T) {
	bounds := make(chan [2]string, 1)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		bounds <- [2]string{r.FormValue("start"), r.FormValue("end")}
		w.WriteHeader(http.StatusNoContent)
	}))
	defer srv.Close()
	create := func(flags ...string) [2]string {
		var out bytes.Buffer
		root := &cli.Command{Name: "logstore", Sub: []*cli.Command{deleteCommand()}}
		args := append([]string{"delete", "create", "-addr=" + srv.URL}, flags...)
		code := root.Main(t.Context(), &cli.IO{Stdout: &out, Stderr: &out}, append(args, `{a="b"}`))
		require.Zero(t, code, out.String())
		return <-bounds
	}
	require.Equal(t, [2]string{"2026-01-31T10:00:00.250700001Z", "1769857200"},
		create("-from=2026-01-31T10:00:00.250700001Z", "-to=2026-01-31T11:00:00Z"))

	// Only the store knows when "now" is.
	require.Equal(t, [2]string{"1700000000", ""}, create("-from=1700000000"))
	require.Equal(t, [2]string{"1700000000", ""}, create("-from=1700000000", "-to=now"))
}
