package docs

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// TestReadmeKeepsOtherMachinesOut starts the store in each way of the README, and asks it from a second machine.
func TestReadmeKeepsOtherMachinesOut(t *testing.T) {
	t.Parallel()
	needs.Root(t)
	for _, program := range []string{"curl", "mount", "nsenter"} {
		needs.Program(t, program)
	}
	probe := exec.CommandContext(t.Context(), needs.Program(t, "unshare"), "--mount", "--net", "true")
	needs.Permission(t, "mount in a namespace", probe)
	binary, err := os.ReadFile(harness.Binary(t))
	require.NoError(t, err)
	if !harness.OnLoopbackAlone(t) {
		return
	}
	shared := t.TempDir()
	harness.WriteFile(t, shared, "logstore", string(binary))
	machines := bootMachines(t, shared)
	m, other := machines[0], machines[1]
	m.run("install /mnt/logstore /usr/bin/")
	m.write("/etc/logstore.yaml", codeBlocks(t, "README.md", "A first configuration")[0])
	readme := documents(t)["README.md"]
	inDocker := regexp.MustCompile("`(-config.file=/etc/logstore.yaml[^`]*)`").FindStringSubmatch(readme)
	require.NotNil(t, inDocker)

	// curl prints this status if it cannot connect.
	const closed = "000"
	status := func(from *machine, host, flags string) string {
		return from.run("curl -s -o /dev/null -w '%{http_code}' "+flags+` "$1" || true`, "http://"+host+":3100/config")
	}
	const rebound = "-A Mozilla/5.0 -H Host:evil.test:3100"
	for _, c := range []struct{ command, outside, ipv6, rebound, log string }{
		{"logstore", closed, "200", "403", "addresses=127.0.0.1:3100,[::1]:3100 to_open="},
		{"logstore -config.file=/etc/logstore.yaml", closed, closed, "403", "addresses=127.0.0.1:3100 to_open="},
		{"logstore -server.http-listen-address=localhost", closed, closed, "403", "addresses=127.0.0.1:3100 to_open="},
		{"LOGSTORE_IMAGE=1 logstore -common.path-prefix=data", "200", "200", "403", "everybody on the network"},
		{"LOGSTORE_IMAGE=1 logstore " + inDocker[1], "200", "200", "200", "everybody on the network"},
		{"ip addr del ::1/128 dev lo; logstore", closed, closed, "403", "addresses=127.0.0.1:3100 to_open="},
	} {
		m.run(c.command + " >/run/logstore.log 2>&1 & echo $! >/run/logstore.pid\n" +
			"until logstore health; do kill -0 $!; sleep 0.1; done")
		require.Equal(t, "200", status(m, "localhost", "-A Mozilla/5.0"), c.command)
		require.Equal(t, c.outside, status(other, m.name, ""), c.command)
		require.Equal(t, c.ipv6, status(m, "[::1]", ""), c.command)
		require.Equal(t, c.rebound, status(m, "127.0.0.1", rebound), c.command)
		_, err := other.try("exec 3<>/dev/tcp/" + m.name + "/9095")
		require.Equal(t, c.outside == closed, err != nil, "the gRPC port of %s", c.command)

		m.run("kill $(cat /run/logstore.pid); until grep -q 'logstore stopped' /run/logstore.log; do sleep 0.1; done")
		require.Contains(t, m.storeLog(), c.log, c.command)
	}
}
