package harness

import (
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
)

// ownNetwork is set to the name of the test that runs in its own network namespace.
const ownNetwork = "LOGSTORE_TEST_NETWORK"

// skipReason matches the message with which package needs skips a test.
var skipReason = regexp.MustCompile(`(?m)^ +\S+\.go:\d+: (needs .*)$`)

// WithOwnNetwork changes the attributes so that the process starts in a new network namespace, where it is root. It
// skips the test if such a process cannot configure its network.
func WithOwnNetwork(t testing.TB, attr *syscall.SysProcAttr) {
	t.Helper()
	needs.Linux(t, "network namespaces")
	probe := exec.Command(needs.Program(t, "ip"), "link", "set", "lo", "up")
	probe.SysProcAttr = &syscall.SysProcAttr{}
	unshareNetwork(probe.SysProcAttr)
	needs.Permission(t, "create a network namespace", probe)
	unshareNetwork(attr)
}

// MayLayCables reports whether the test runs in its own network namespace, where it may create links. If not, it runs
// the test again, as a process in a new namespace, and the caller has to return. Nothing of it stays on the machine.
func MayLayCables(t *testing.T) bool {
	t.Helper()
	if os.Getenv(ownNetwork) == t.Name() {
		return true
	}
	attr := diesWithParent()
	WithOwnNetwork(t, attr)
	limit := 10 * time.Minute
	if deadline, ok := t.Deadline(); ok {
		limit = time.Until(deadline) - 5*time.Second
	}
	// go test matches each level of a name by itself.
	onlyThisTest := "^" + strings.ReplaceAll(t.Name(), "/", "$/^") + "$"
	cmd := exec.Command(os.Args[0], "-test.run="+onlyThisTest, "-test.v", "-test.timeout="+limit.String())
	cmd.Env = append(os.Environ(), ownNetwork+"="+t.Name(), "LOGSTORE_BIN="+Binary(t))
	cmd.SysProcAttr = attr
	runtime.LockOSThread() // the kernel kills the process when the thread that started it exits
	defer runtime.UnlockOSThread()
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	t.Logf("in a network of its own:\n%s", out)
	if strings.Contains(string(out), "--- SKIP: ") {
		if reason := skipReason.FindSubmatch(out); reason != nil {
			t.Skip(string(reason[1]))
		}
		t.Skip("was skipped in its own network, wholly or in part")
	}
	require.Contains(t, string(out), "--- PASS: "+t.Name()+" ", "the test has not run in its own network")
	return false
}

// OnLoopbackAlone is MayLayCables for a test whose configuration names foreign hosts: only loopback is up, so it
// reaches none of them.
func OnLoopbackAlone(t *testing.T) bool {
	t.Helper()
	if !MayLayCables(t) {
		return false
	}
	out, err := exec.Command(needs.Program(t, "ip"), "link", "set", "lo", "up").CombinedOutput()
	require.NoError(t, err, string(out))
	return true
}

// gatewayIP is the address of this process in the namespace. The members have addresses of the same subnet.
const gatewayIP = "10.77.0.254"

// cables is a network in which each member has its own namespace, connected by one veth pair to this process, which
// routes between them.
type cables struct {
	t    testing.TB
	keep map[int]*exec.Cmd // processes that keep the members' namespaces alive, by member number
	cuts []string          // routing rules that drop packets
}

// newCables configures the namespace of this process. The table of local addresses gets a lower priority than the rules
// of cuts, so that packets to this process can be dropped, too.
func newCables(t testing.TB) *cables {
	t.Helper()
	c := &cables{t: t, keep: map[int]*exec.Cmd{}}
	c.ip("link set lo up")
	c.ip("addr add " + gatewayIP + "/32 dev lo")
	c.ip("rule add pref 200 lookup local")
	c.ip("rule del pref 0")
	require.NoError(t, os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0o600))
	return c
}

func (c *cables) ip(args string) {
	c.t.Helper()
	out, err := exec.Command(needs.Program(c.t, "ip"), strings.Fields(args)...).CombinedOutput()
	require.NoError(c.t, err, "ip %s: %s", args, out)
}

func MachineIP(n int) string { return "10.77.0." + strconv.Itoa(n) }

// plug creates the namespace of member n, and returns the command prefix that runs a program in it.
func (c *cables) plug(n int) []string {
	c.t.Helper()
	keep := exec.Command(needs.Program(c.t, "unshare"), "--net", "sleep", "infinity")
	keep.SysProcAttr = diesWithParent()
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		err := keep.Start()
		started <- err
		if err == nil {
			_ = keep.Wait() // it was killed
		}
	}()
	require.NoError(c.t, <-started)
	c.t.Cleanup(func() { _ = keep.Process.Kill() })
	c.keep[n] = keep
	pid := strconv.Itoa(keep.Process.Pid)
	own, err := os.Readlink("/proc/self/ns/net")
	require.NoError(c.t, err)
	require.Eventually(c.t, func() bool {
		its, err := os.Readlink("/proc/" + pid + "/ns/net")
		return err == nil && its != own
	}, time.Minute, 5*time.Millisecond)
	there := []string{needs.Program(c.t, "nsenter"), "--net=/proc/" + pid + "/ns/net", "--"}
	name, ip := "member"+strconv.Itoa(n), MachineIP(n)
	c.ip("link add " + name + " type veth peer name eth0 netns " + pid)
	c.ip("link set " + name + " up")
	c.ip("route add " + ip + "/32 dev " + name + " src " + gatewayIP)
	for _, line := range []string{
		"link set lo up", "addr add " + ip + "/32 dev eth0", "link set eth0 up", "route add " + gatewayIP + " dev eth0", "route add default via " + gatewayIP,
	} {
		cmd := append(append(there[1:], needs.Program(c.t, "ip")), strings.Fields(line)...)
		out, err := exec.Command(there[0], cmd...).CombinedOutput()
		require.NoError(c.t, err, "%s: %s", line, out)
	}
	return there
}

// cut drops all packets between two members without an error, like a switch without power.
func (c *cables) cut(a, b string) {
	c.t.Helper()
	c.Lose(a, b)
	c.Lose(b, a)
}

// Lose drops the packets from one member to another, but not those in the other direction.
func (c *cables) Lose(from, to string) {
	c.t.Helper()
	rule := "pref 100 from " + from + " to " + to
	c.ip("rule add " + rule + " blackhole")
	c.cuts = append(c.cuts, rule)
}

// Isolate drops all packets from a member, and those from the other members to it. This process can still send to it,
// but gets no replies.
func (c *cables) Isolate(n int) {
	c.t.Helper()
	for other := range c.keep {
		if other != n {
			c.cut(MachineIP(n), MachineIP(other))
		}
	}
	rule := "pref 100 from " + MachineIP(n) + " to " + gatewayIP
	c.ip("rule add " + rule + " blackhole")
	c.cuts = append(c.cuts, rule)
}

// Split cuts every member of one side off from every member of the other.
func (c *cables) Split(one, other []int) {
	c.t.Helper()
	for _, a := range one {
		for _, b := range other {
			c.cut(MachineIP(a), MachineIP(b))
		}
	}
}

// Heal removes all cuts.
func (c *cables) Heal() {
	c.t.Helper()
	for _, rule := range c.cuts {
		c.ip("rule del " + rule + " blackhole")
	}
	c.cuts = nil
}

// serve makes a server on this process's loopback interface reachable for the members, and returns the address for
// them.
func (c *cables) serve(server string) string {
	c.t.Helper()
	l, err := net.Listen("tcp", gatewayIP+":0")
	require.NoError(c.t, err)
	c.t.Cleanup(func() { _ = l.Close() }) // connections end with the members
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go relay(conn, server)
		}
	}()
	return l.Addr().String()
}

// relay copies data between a connection and a new one to the server.
func relay(conn net.Conn, server string) {
	defer func() { _ = conn.Close() }()
	up, err := net.Dial("tcp", server)
	if err != nil {
		return
	}
	defer func() { _ = up.Close() }()
	done := make(chan struct{}, 2)
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		done <- struct{}{}
	}
	go pass(up, conn)
	go pass(conn, up)
	<-done
}
