package api

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
	"logstore/integration/harness/testservers"
	"logstore/internal/certs/certstest"
)

// syslogStore is a store that listens for syslog on ports that the kernel has chosen.
type syslogStore struct {
	*harness.Process
	ca *certstest.CA
	// ports has the port of each transport.
	ports map[string]string
}

// startSyslogStore starts a store whose listener for TLS wants client certificates, and that masks secrets.
func startSyslogStore(t *testing.T) *syslogStore {
	t.Helper()
	dir := t.TempDir()
	s := &syslogStore{ca: certstest.NewCA(t, "ca"), ports: map[string]string{}}
	cert, key := s.ca.Issue(t, "store")
	harness.WriteFile(t, dir, "ca.pem", string(s.ca.PEM))
	harness.WriteFile(t, dir, "cert.pem", string(cert))
	harness.WriteFile(t, dir, "key.pem", string(key))
	harness.WriteFile(t, dir, "rules.yaml",
		`rules: [{name: secrets, match: '{host=~".+"}', action: mask, detect: [card, email, bearer]}]`)
	config := harness.WriteFile(t, dir, "logstore.yaml", `auth_enabled: false
common: {path_prefix: data}
logstore:
  ingest_rules: {file: rules.yaml}
  syslog:
    listen_udp: 127.0.0.1:0
    listen_tcp: 127.0.0.1:0
    listen_tls: 127.0.0.1:0
    tls_config: {cert_file: cert.pem, key_file: key.pem, client_ca_file: ca.pem}
`)
	s.Process = harness.NewProcess(t, dir, "-config.file="+config)
	s.Start()
	addresses := regexp.MustCompile(` (udp|tcp|tls)=127\.0\.0\.1:(\d+)`)
	harness.Eventually(t, time.Minute, "the log names the ports", func() bool {
		for _, m := range addresses.FindAllStringSubmatch(s.Log(), -1) {
			s.ports[m[1]] = m[2]
		}
		return len(s.ports) == 3
	})
	return s
}

// lines returns the lines of all streams in the order of their timestamps.
func (s *syslogStore) lines(t *testing.T, query string) (lines []string) {
	t.Helper()
	var answer struct {
		Data struct {
			Result []struct{ Values [][2]string }
		}
	}
	harness.GetJSON(t, s.URL, "/loki/api/v1/query_range", url.Values{"query": {query}, "limit": {"5000"}}, &answer)
	var entries [][2]string
	for _, stream := range answer.Data.Result {
		entries = append(entries, stream.Values...)
	}
	slices.SortFunc(entries, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	for _, entry := range entries {
		lines = append(lines, entry[1])
	}
	return lines
}

func (s *syslogStore) await(t *testing.T, query string, want ...string) {
	t.Helper()
	harness.Eventually(t, time.Minute, query, func() bool { return len(s.lines(t, query)) >= len(want) })
	require.Equal(t, want, s.lines(t, query))
}

func (s *syslogStore) send(t *testing.T, text string) {
	t.Helper()
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", "127.0.0.1:"+s.ports["tcp"])
	require.NoError(t, err)
	defer conn.Close()
	_, err = io.WriteString(conn, text)
	require.NoError(t, err)
}

func runLogger(t *testing.T, input string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), needs.Program(t, "logger"), args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func TestSyslogFromLogger(t *testing.T) {
	t.Parallel()
	s := startSyslogStore(t)
	for i, options := range []string{
		"--udp", "--udp --rfc3164 --id=7", "--udp --octet-count", "--udp --rfc5424=notime,nohost",
		"--tcp", "--tcp --rfc3164", "--tcp --octet-count", "--tcp --octet-count --rfc3164",
	} {
		tag := fmt.Sprint("job", i)
		args := []string{"-n", "127.0.0.1", "-P", s.ports[options[2:5]], "-t", tag, "-p", "local3.err"}
		runLogger(t, "same\nsame\n404 größer\n", append(args, strings.Fields(options)...)...)
		s.await(t, `{service_name="`+tag+`"} | detected_level="error" | syslog_facility="local3"`,
			"same", "same", "404 größer")
	}
	runLogger(t, "paid\n", "-n", "127.0.0.1", "-P", s.ports["udp"], "-t", "shop", "--msgid", "PAY",
		"--sd-id", "order@1", "--sd-param", `item="a \"b\""`)
	s.await(t, `{service_name="shop"} | syslog_msgid="PAY" | sd_order_1_item="a \"b\""`, "paid")
}

// copyOfRsyslogd returns the path of a copy of rsyslogd. On Ubuntu, AppArmor confines /usr/sbin/rsyslogd by its path,
// even in a container, and lets it open none of the test's files.
func copyOfRsyslogd(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rsyslogd")
	// If this process wrote the copy, a child of a parallel test could inherit the open file: "text file busy".
	out, err := exec.CommandContext(t.Context(), "cp", needs.Program(t, "rsyslogd"), path).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return path
}

// rsyslogSnippets returns the configurations of the manual for this store: for TCP, and for TLS.
func (s *syslogStore) rsyslogSnippets(t *testing.T) (plain, secure string) {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(harness.Root, "docs/syslog.md"))
	require.NoError(t, err)
	blocks := regexp.MustCompile("(?s)```\n((?:action|global)\\(.*?)```").FindAllStringSubmatch(string(page), -1)
	require.Len(t, blocks, 2)
	local := strings.NewReplacer(`Peers="logs.example.com"`, `Peers="localhost"`, "logs.example.com", "127.0.0.1",
		"1514", s.ports["tcp"], "6514", s.ports["tls"], "/etc/rsyslog.d", s.Dir)
	clientPair := fmt.Sprintf(`global(DefaultNetstreamDriverCertFile="%s/cert.pem"
		DefaultNetstreamDriverKeyFile="%[1]s/key.pem")`, s.Dir)
	return local.Replace(blocks[0][1]), clientPair + "\n" + local.Replace(blocks[1][1])
}

// startRsyslog starts the program with actions and a working directory, and returns the socket for its messages.
func startRsyslog(t *testing.T, program, dir, actions string) (daemon *harness.Process, socket string) {
	t.Helper()
	socket = filepath.Join(dir, "log")
	config := harness.WriteFile(t, dir, "rsyslog.conf", fmt.Sprintf(`global(LocalHostname="web1" workDirectory="%s")
module(load="imuxsock" SysSock.Use="off")
input(type="imuxsock" Socket="%s")
%s
`, dir, socket, actions))
	daemon = harness.NewBareProcess(t, dir, "-n", "-f", config, "-i", filepath.Join(dir, "pid"))
	daemon.Bin = program
	daemon.Launch()
	harness.Eventually(t, time.Minute, "rsyslog listens", func() bool {
		_, err := os.Stat(socket)
		return err == nil
	})
	return daemon, socket
}

// TestRsyslogOutlastsOutage logs more lines than rsyslog queues in memory while the store is down, and restarts
// rsyslog. The host's own log must go on, and the store must get each line when it is back.
func TestRsyslogOutlastsOutage(t *testing.T) {
	t.Parallel()
	rsyslogd := copyOfRsyslogd(t)
	needs.Program(t, "rsyslog-gnutls")
	s := startSyslogStore(t)
	plain, secure := s.rsyslogSnippets(t)
	// Nobody listens at this address, and no other test gets it.
	down := `port="` + strconv.Itoa(testservers.FreePort(t)) + `"`
	var want []string
	for i := range 2000 {
		want = append(want, fmt.Sprintf("order %04d paid", i))
	}

	for tag, snippet := range map[string]string{"plain": plain, "secure": secure} {
		dir := t.TempDir()
		own := filepath.Join(dir, "syslog")
		inOutage := regexp.MustCompile(`port="\d+"`).ReplaceAllString(snippet, down)
		daemon, socket := startRsyslog(t, rsyslogd, dir, inOutage+"*.* -"+own)
		runLogger(t, strings.Join(want, "\n"), "-u", socket, "-t", tag)
		harness.Eventually(t, time.Minute, "the host's own log has all lines", func() bool {
			text, _ := os.ReadFile(own) // It may not exist yet.
			return strings.Count(string(text), " paid") == len(want)
		})
		require.NoError(t, daemon.Stop())

		daemon, _ = startRsyslog(t, rsyslogd, dir, snippet)
		harness.Eventually(t, 3*time.Minute, "the store has all lines", func() bool {
			got := s.lines(t, `{service_name="`+tag+`"}`)
			slices.Sort(got)
			return slices.Equal(want, slices.Compact(got)) // rsyslog may repeat a line after its restart.
		})
		daemon.Kill()
	}
}

// TestSyslogFromRsyslog runs the configurations of the manual, and rsyslog's defaults.
func TestSyslogFromRsyslog(t *testing.T) {
	t.Parallel()
	rsyslogd := copyOfRsyslogd(t)
	needs.Program(t, "rsyslog-gnutls")
	s := startSyslogStore(t)
	plain, secure := s.rsyslogSnippets(t)
	for tag, action := range map[string]string{
		"counted": plain,
		"secure":  secure,
		"lines":   "*.* @@127.0.0.1:" + s.ports["tcp"],
		"packets": "*.* @127.0.0.1:" + s.ports["udp"],
	} {
		daemon, socket := startRsyslog(t, rsyslogd, t.TempDir(), action)
		runLogger(t, "same\nsame\nlast\n", "-u", socket, "-t", tag, "-p", "daemon.warning")
		s.await(t, `{host="web1", service_name="`+tag+`"} | detected_level="warn"`, "same", "same", "last")
		daemon.Kill()
	}
}

// TestSyslogFromBusybox gives busybox a /dev and a /run of its own, because its socket and its PID file are fixed.
func TestSyslogFromBusybox(t *testing.T) {
	t.Parallel()
	needs.Program(t, "mount")
	private := []string{needs.Program(t, "unshare"), "--map-root-user", "--mount", "sh", "-c",
		`mount -t tmpfs none /dev && mount -t tmpfs none /run && : >/dev/null && exec "$@"`, "sh"}
	probe := exec.CommandContext(t.Context(), private[0], append(private[1:], "true")...)
	needs.Permission(t, "mount in a namespace", probe)
	s := startSyslogStore(t)
	daemon := harness.NewBareProcess(t, t.TempDir(), "sh", "-c", `
		(for i in $(seq 600); do [ -S /dev/log ] && break; sleep 0.1; done
		 printf 'same\nsame\nlast\n' | "$0" logger -t udhcpc -p daemon.notice) &
		exec "$0" syslogd -n -R 127.0.0.1:`+s.ports["udp"], needs.Program(t, "busybox"))
	daemon.Bin, daemon.Through = daemon.Args[3], private
	daemon.Launch()
	s.await(t, `{host="127.0.0.1", service_name="udhcpc"} | detected_level="notice"`, "same", "same", "last")
}

func TestSyslogWantsClientCertificates(t *testing.T) {
	t.Parallel()
	s := startSyslogStore(t)
	for name, ca := range map[string]*certstest.CA{"stranger": certstest.NewCA(t, "other"), "known": s.ca} {
		config := &tls.Config{RootCAs: s.ca.Pool(), Certificates: []tls.Certificate{ca.Pair(t, name)}}
		conn, err := (&tls.Dialer{Config: config}).DialContext(t.Context(), "tcp", "127.0.0.1:"+s.ports["tls"])
		require.NoError(t, err)
		_, _ = io.WriteString(conn, "<13>app: "+name) // The store may have closed the stranger's connection.
		_ = conn.Close()
	}
	harness.Eventually(t, time.Minute, "the stranger is refused", func() bool {
		return s.Metric("logstore_syslog_closed_connections_total", `reason="handshake"`) == 1
	})
	s.await(t, `{service_name="app"}`, "known")
}

// TestSyslogSecretsAreMasked also stops the store right after the messages, which it must deliver.
func TestSyslogSecretsAreMasked(t *testing.T) {
	t.Parallel()
	s := startSyslogStore(t)
	secrets := []string{"4111111111111111", "ann@example.com", "mF9B5f41JqM0c2VjcmV0"}
	messages := fmt.Sprintf(`<13>1 - web shop - - [pay card="%[1]s" by="%[2]s" auth="Bearer %[3]s"] paid with %[1]s
<13>Mar  1 2020 08:15:01 web %[2]s: Authorization: Bearer %[3]s
unreadable %[1]s
`, secrets[0], secrets[1], secrets[2])
	want := []string{"paid with [masked]", "[masked]: Authorization: Bearer [masked]", "unreadable [masked]"}
	s.send(t, messages)
	s.await(t, `{host=~".+"}`, want...)
	s.await(t, `{host="web"} | sd_pay_card="[masked]" | sd_pay_by="[masked]" | sd_pay_auth="Bearer [masked]"`, want[0])
	var stored []byte
	for _, file := range harness.FilesBelow(t, s.Dir, "") {
		content, _ := os.ReadFile(file) // The store may have removed a temporary file.
		stored = append(stored, content...)
	}
	require.True(t, bytes.Contains(stored, []byte("paid with")), "the write-ahead log is not compressed")
	for _, secret := range secrets {
		require.False(t, bytes.Contains(stored, []byte(secret)), secret)
	}

	s.send(t, strings.Repeat("<13>last: words\n", 1000))
	require.NoError(t, s.Stop())
	s.Start()
	require.Len(t, s.lines(t, `{service_name="last"}`), 1000)
}
