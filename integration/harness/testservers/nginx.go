package testservers

import (
	"os"
	"path/filepath"
	"testing"

	"logstore/integration/harness/needs"
)

// StartNginx starts nginx with server blocks, and waits until it listens on the address. nginx runs as one process, so
// that no worker outlives the test.
func StartNginx(tb testing.TB, address, servers string) {
	tb.Helper()
	dir := tb.TempDir()
	config := "daemon off; master_process off; pid nginx.pid; events {}\nhttp {\naccess_log off;\n"
	if os.Getuid() == 0 {
		config = "user root;\n" + config // A user namespace has no other user.
	}
	for _, module := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		config += module + "_temp_path " + module + ";\n"
	}
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(config+servers+"\n}\n"), 0o600); err != nil {
		tb.Fatal(err)
	}

	p := startProcess(tb, needs.Program(tb, "nginx"), nil, "-e", "stderr", "-p", dir, "-c", file)
	if err := p.waitListening(address); err != nil {
		tb.Fatal(err)
	}
}
