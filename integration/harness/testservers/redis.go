package testservers

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"logstore/integration/harness/needs"
)

// RedisPassword is the password of servers that require one. Its characters need escaping in URLs.
const RedisPassword = "p@ss:w/rd%"

// Redis is a running redis-server.
type Redis struct {
	*Process
	// Address is host:port.
	Address string

	args []string
}

// StartRedis starts a server without persistence. args are additional options, such as "--requirepass", "secret".
func StartRedis(tb testing.TB, args ...string) *Redis {
	tb.Helper()
	var failed error
	for range 3 {
		r := &Redis{Address: FreeAddress(tb), args: args}
		if failed = r.start(tb); failed == nil {
			return r
		}
		r.Kill()
	}
	tb.Fatal(failed)
	return nil
}

func (r *Redis) start(tb testing.TB) error {
	tb.Helper()
	_, port, err := net.SplitHostPort(r.Address)
	if err != nil {
		return err
	}
	args := []string{"--bind", "127.0.0.1", "--save", "", "--appendonly", "no", "--dir", tb.TempDir(), "--enable-debug-command", "yes"}
	if !contains(r.args, "--tls-port") {
		args = append(args, "--port", port)
	}
	for _, a := range r.args {
		args = append(args, strings.ReplaceAll(a, "$PORT", port))
	}
	r.Process = startProcess(tb, needs.Program(tb, "redis-server"), nil, args...)
	return r.waitListening(r.Address)
}

func contains(list []string, s string) bool {
	for _, v := range list {
		if v == s {
			return true
		}
	}
	return false
}

// Restart starts a killed server again on its address, empty.
func (r *Redis) Restart(tb testing.TB) {
	tb.Helper()
	if err := r.start(tb); err != nil {
		tb.Fatal(err)
	}
}

// Pause stops the process with SIGSTOP: it accepts connections and does not respond. Resume continues it.
func (r *Redis) Pause() error { return r.cmd.Process.Signal(syscall.SIGSTOP) }

// Resume continues a paused process.
func (r *Redis) Resume() error { return r.cmd.Process.Signal(syscall.SIGCONT) }

// CLI runs a command with redis-cli and returns its output.
func (r *Redis) CLI(tb testing.TB, args ...string) string {
	tb.Helper()
	_, port, err := net.SplitHostPort(r.Address)
	if err != nil {
		tb.Fatal(err)
	}
	cmd := exec.Command(needs.Program(tb, "redis-cli"), append([]string{"-p", port}, args...)...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		tb.Fatalf("redis-cli %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// waitListening returns nil as soon as a server listens on the address.
func (p *Process) waitListening(address string) error {
	for deadline := time.Now().Add(startTimeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if c, err := net.DialTimeout("tcp", address, time.Second); err == nil {
			return c.Close()
		}
		select {
		case <-p.exited:
			return fmt.Errorf("%s ended at once:\n%s", p.cmd.Path, p.Output())
		default:
		}
	}
	return fmt.Errorf("%s is not ready after %s:\n%s", p.cmd.Path, startTimeout, p.Output())
}

// StartRedisTLS starts a server that accepts only TLS, with a self-signed certificate.
func StartRedisTLS(tb testing.TB, args ...string) *Redis {
	tb.Helper()
	cert, key := selfSigned(tb)
	return StartRedis(tb, append([]string{
		"--port", "0", "--tls-port", "$PORT", "--tls-cert-file", cert, "--tls-key-file", key, "--tls-ca-cert-file", cert, "--tls-auth-clients", "no",
	}, args...)...)
}

// StartRedisCluster starts three nodes that share the slots. Each continues without the others.
func StartRedisCluster(tb testing.TB) []*Redis {
	tb.Helper()
	var nodes []*Redis
	args := []string{"--cluster", "create"}
	for range 3 {
		bus := FreeAddress(tb)
		_, port, err := net.SplitHostPort(bus)
		if err != nil {
			tb.Fatal(err)
		}
		n := StartRedis(tb, "--cluster-enabled", "yes", "--cluster-port", port, "--cluster-node-timeout", "2000", "--cluster-require-full-coverage", "no")
		nodes = append(nodes, n)
		args = append(args, n.Address)
	}
	cmd := exec.Command(needs.Program(tb, "redis-cli"), append(args, "--cluster-yes")...)
	if out, err := cmd.CombinedOutput(); err != nil {
		tb.Fatalf("cannot make a cluster: %v\n%s", err, out)
	}
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(50 * time.Millisecond) {
		ready := 0
		for _, n := range nodes {
			if strings.Contains(n.CLI(tb, "cluster", "info"), "cluster_state:ok") {
				ready++
			}
		}
		if ready == len(nodes) {
			return nodes
		}
		if time.Now().After(deadline) {
			tb.Fatal("the cluster does not get ready")
		}
	}
}

// SentinelMaster is the name of the master that the sentinels of StartRedisSentinels monitor.
const SentinelMaster = "logs"

// StartRedisSentinels starts a master with a replica, and three sentinels that fail over after a second.
func StartRedisSentinels(tb testing.TB) (master, replica *Redis, sentinels []*Redis) {
	tb.Helper()
	return startSentinels(tb)
}

// StartRedisGuarded starts a master and a sentinel that both have the user logs, with different passwords.
func StartRedisGuarded(tb testing.TB, password, sentinelPassword string) (sentinel string) {
	tb.Helper()
	master := StartRedis(tb, "--user", "logs", "on", ">"+password, "~*", "&*", "+@all", "--user", "default", "off")
	host, port, err := net.SplitHostPort(master.Address)
	if err != nil {
		tb.Fatal(err)
	}
	file := filepath.Join(tb.TempDir(), "sentinel.conf")
	text := fmt.Sprintf("user logs on >%s ~* &* +@all\nuser default off\nsentinel monitor %[2]s %[3]s %[4]s 1\nsentinel auth-user %[2]s logs\nsentinel auth-pass %[2]s %[5]s\n",
		sentinelPassword, SentinelMaster, host, port, password)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
	s := &Redis{Address: FreeAddress(tb)}
	_, sentinelPort, err := net.SplitHostPort(s.Address)
	if err != nil {
		tb.Fatal(err)
	}
	s.Process = startProcess(tb, needs.Program(tb, "redis-server"), nil, file, "--sentinel", "--bind", "127.0.0.1", "--port", sentinelPort)
	if err := s.waitListening(s.Address); err != nil {
		tb.Fatal(err)
	}
	return s.Address
}

func startSentinels(tb testing.TB) (master, replica *Redis, sentinels []*Redis) {
	tb.Helper()
	master = StartRedis(tb)
	host, port, err := net.SplitHostPort(master.Address)
	if err != nil {
		tb.Fatal(err)
	}
	replica = StartRedis(tb, "--replicaof", host+" "+port, "--repl-diskless-sync-delay", "0")
	for range 3 {
		// A sentinel rewrites its configuration file.
		file := filepath.Join(tb.TempDir(), "sentinel.conf")
		text := fmt.Sprintf("sentinel monitor %s %s %s 2\nsentinel down-after-milliseconds %[1]s 1000\nsentinel failover-timeout %[1]s 5000\n",
			SentinelMaster, host, port)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			tb.Fatal(err)
		}
		s := &Redis{Address: FreeAddress(tb)}
		_, sentinelPort, err := net.SplitHostPort(s.Address)
		if err != nil {
			tb.Fatal(err)
		}
		s.Process = startProcess(tb, needs.Program(tb, "redis-server"), nil, file, "--sentinel", "--bind", "127.0.0.1", "--port", sentinelPort)
		if err := s.waitListening(s.Address); err != nil {
			tb.Fatal(err)
		}
		sentinels = append(sentinels, s)
	}
	for deadline := time.Now().Add(startTimeout); ; time.Sleep(50 * time.Millisecond) {
		info := sentinels[0].CLI(tb, "sentinel", "master", SentinelMaster)
		if strings.Contains(info, "num-slaves\n1") && strings.Contains(info, "num-other-sentinels\n2") {
			return master, replica, sentinels
		}
		if time.Now().After(deadline) {
			tb.Fatalf("the sentinels do not find each other:\n%s", info)
		}
	}
}

// Addresses returns the addresses of the servers, separated by commas.
func Addresses(servers []*Redis) string {
	var list []string
	for _, s := range servers {
		list = append(list, s.Address)
	}
	return strings.Join(list, ",")
}

// selfSigned writes a certificate for 127.0.0.1 and its key.
func selfSigned(tb testing.TB) (certFile, keyFile string) {
	tb.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		tb.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: "redis " + strconv.Itoa(os.Getpid())},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		tb.Fatal(err)
	}
	keyDER, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		tb.Fatal(err)
	}
	dir := tb.TempDir()
	certFile, keyFile = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	for file, block := range map[string]*pem.Block{certFile: {Type: "CERTIFICATE", Bytes: der}, keyFile: {Type: "EC PRIVATE KEY", Bytes: keyDER}} {
		if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	return certFile, keyFile
}
