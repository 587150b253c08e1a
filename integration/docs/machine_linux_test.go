package docs

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// bridgeIP is the test's own address in the network of the machines, which has no route to any other network.
const bridgeIP = "10.77.0.254"

// hostNames are the load balancer and the members of the recipes.
var hostNames = []string{"logs", "logs-1", "logs-2", "logs-3"}

// bootScript is the first process of a machine. Its root is an overlay of this system whose changes stay in memory,
// and $1 is mounted on /mnt. When its input ends, the kernel ends all processes and mounts of the machine.
const bootScript = `umask 022
mount --make-rprivate /
mount -t tmpfs tmpfs "$0"
cd "$0"
mkdir upper work root
mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
for dir in dev tmp run root; do mount -t tmpfs tmpfs root/$dir; done
for device in null urandom; do touch root/dev/$device; mount --bind /dev/$device root/dev/$device; done
mount -t proc proc root/proc
mount --bind "$1" root/mnt
exec chroot root bash -c 'echo booted; while read -r; do :; done'`

// machine is a copy of this system with its own files, processes, host name and address.
type machine struct {
	*testing.T
	name string
	pid  string
}

// bootMachines starts a machine for each of hostNames. The test must have its own network namespace.
func bootMachines(t *testing.T, shared string) (machines []*machine) {
	ip := func(args ...string) {
		out, err := exec.CommandContext(t.Context(), needs.Program(t, "ip"), args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	ip("link", "add", "lan", "up", "type", "bridge")
	ip("addr", "add", bridgeIP+"/24", "dev", "lan")
	hosts := "127.0.0.1 localhost\n"
	for i, name := range hostNames {
		hosts += harness.MachineIP(i+1) + " " + name + "\n"
	}

	for i, name := range hostNames {
		m := boot(t, name, shared)
		ip("link", "add", name, "up", "master", "lan", "type", "veth", "peer", "name", "eth0", "netns", m.pid)
		m.run(fmt.Sprintf("hostname %s; ip addr add %s/24 dev eth0", name, harness.MachineIP(i+1)))
		m.run(`ip link set eth0 up; ip link set lo up
			rm -rf /etc/{hosts,resolv.conf,logstore,default/logstore} /var/lib/logstore
			mkdir -p /run/systemd/system /etc/logstore`)
		m.write("/etc/hosts", hosts)
		m.write("/usr/bin/systemctl", checkoutFile(t, "integration/docs/testdata/systemctl.sh"))
		m.run("chmod +x /usr/bin/systemctl; cd /etc/logstore")
		machines = append(machines, m)
	}
	return machines
}

func boot(t *testing.T, name, shared string) *machine {
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", bootScript, t.TempDir(), shared)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS | syscall.CLONE_NEWPID,
	}
	cmd.Stderr = os.Stderr
	_, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // The end of the test has killed it.

	// No command may enter the machine before it has its own root.
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "booted\n", line)
	return &machine{T: t, name: name, pid: strconv.Itoa(cmd.Process.Pid)}
}

// try runs commands as root. As in one terminal, the directory and exported variables carry over to the next call.
func (m *machine) try(script string, args ...string) (string, error) {
	const session = `umask 022; touch ~/.session; . ~/.session; trap '{ export -p; echo "cd $PWD"; } >~/.session' EXIT
`
	ctx, cancel := context.WithTimeout(m.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, needs.Program(m, "nsenter"), "--target", m.pid,
		"--mount", "--net", "--uts", "--pid", "--root", "--wd", "bash", "-ec", session+script, "bash")
	cmd.Args = append(cmd.Args, args...)
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "AWS_EC2_METADATA_DISABLED=true"}
	cmd.WaitDelay = patience / 10
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run is try for commands that must succeed.
func (m *machine) run(script string, args ...string) string {
	m.Helper()
	out, err := m.try(script, args...)
	if err != nil {
		m.Fatalf("%s: %v\n%s\n%s\nThe store's log:\n%s", m.name, err, script, out, m.storeLog())
	}
	return out
}

func (m *machine) write(file, text string) {
	m.Helper()
	m.run(`printf %s "$2" >"$1"`, file, text)
}

// storeLog returns what the store has logged since its last start.
func (m *machine) storeLog() string {
	out, _ := m.try("cat /run/logstore.log") // The load balancer has none.
	return out
}
