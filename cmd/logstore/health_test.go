package main

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHealth(t *testing.T) {
	status := http.StatusOK
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = w.Write([]byte("as it is\n"))
	}))
	defer srv.Close()
	ask := func() (int, string) {
		var out bytes.Buffer
		code := run([]string{"health", "-url", srv.URL + "/ready"}, &out, &out)
		return code, out.String()
	}
	code, out := ask()
	require.Equal(t, 0, code, out)
	require.Equal(t, "as it is\n", out)
	status = http.StatusServiceUnavailable
	code, out = ask()
	require.Equal(t, 1, code)
	require.Contains(t, out, "not ready: as it is")
	srv.Close()
	code, out = ask()
	require.Equal(t, 1, code)
	require.Contains(t, out, "does not answer")
}

func TestHealthAddr(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/prefix/ready", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ready")) })
	srv := httptest.NewServer(mux)
	defer srv.Close()
	t.Setenv("LOKI_ADDR", srv.URL+"/other")
	for _, address := range []string{srv.URL + "/prefix", srv.Listener.Addr().String() + "/prefix/"} {
		var out bytes.Buffer
		require.Equal(t, 0, run([]string{"health", "-addr", address}, &out, &out), out.String())
	}
	var out bytes.Buffer
	require.Equal(t, 2, run([]string{"health", "-addr", srv.URL, "-url", srv.URL}, &out, &out), out.String())
}

// TestLokisHealthFlags checks that the flags ask a store, and neither read the file nor start a store.
func TestLokisHealthFlags(t *testing.T) {
	mux := http.NewServeMux()
	mux.HandleFunc("/ready", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ready")) })
	srv := httptest.NewServer(mux)
	defer srv.Close()
	t.Setenv("LOKI_ADDR", srv.URL)
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"-health"}, 0, "ready\n"},
		{[]string{"-config.file=absent.yaml", "--health"}, 0, "ready\n"},
		{[]string{"-health.url", srv.URL + "/ready", "-health=true"}, 0, "ready\n"},
		{[]string{"-health", "-health.url=" + srv.URL + "/other"}, 1, "not ready"},
		{[]string{"--health.url=" + srv.URL + "/other"}, 1, "not ready"},
		{[]string{"-health=false", "-verify-config"}, 0, "config is valid"},
	} {
		var out bytes.Buffer
		require.Equal(t, c.code, run(c.args, &out, &out), "%v: %s", c.args, &out)
		require.Contains(t, out.String(), c.says, c.args)
	}
}
