package deploy

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const (
	pushPath  = "/loki/api/v1/push"
	queryPath = "/loki/api/v1/query_range"
)

// gatewayTest is an nginx in front of servers that stand in for members, and answer as each request asks them to.
type gatewayTest struct {
	*testing.T
	names *nameServer
	// requests counts the requests that have reached a member.
	requests atomic.Int64
}

// startMember starts a server that answers with its address. The parameter status is the status of the response, or
// "close" for none, and the parameter after is its delay.
func (g *gatewayTest) startMember(address string) (stop func()) {
	listener, err := net.Listen("tcp", address+":3100")
	require.NoError(g, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		g.requests.Add(1)
		delay, _ := time.ParseDuration(r.FormValue("after"))
		time.Sleep(delay)
		status, err := strconv.Atoi(cmp.Or(r.FormValue("status"), "200"))
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(status)
		fmt.Fprint(w, address)
	})}
	go func() { _ = server.Serve(listener) }()
	stop = func() { _ = server.Close() }
	g.Cleanup(stop)
	return stop
}

// startNginx runs a configuration in which only the paths and the address to listen on are changed.
func (g *gatewayTest) startNginx(config string) {
	dir := g.TempDir()
	var paths string
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		paths += fmt.Sprintf(" %s_temp_path %s/%s;", kind, dir, kind)
	}
	config = regexp.MustCompile(`(pid|\w+_temp_path|error_log) [^;]*;`).ReplaceAllString(config, "")
	config = regexp.MustCompile(`listen \d+`).ReplaceAllString(config, "listen 127.0.0.1:8080")
	config = strings.Replace(config, "http {", "http {"+paths, 1)
	file := harness.WriteFile(g.T, dir, "nginx.conf", config)
	settings := "daemon off; master_process off; user root; error_log stderr warn; pid " + dir + "/pid;"
	serve(g.T, "nginx", "-e", "stderr", "-c", file, "-g", settings)
}

// ask posts a form through the gateway. It returns the status, or 0, and the address of the member that answered.
func (g *gatewayTest) ask(path, form string) (int, string) {
	values, err := url.ParseQuery(form)
	require.NoError(g, err)
	resp, err := http.PostForm("http://127.0.0.1:8080"+path, values)
	if err != nil {
		return 0, ""
	}
	defer resp.Body.Close()
	var member string
	_, _ = fmt.Fscan(resp.Body, &member)
	return resp.StatusCode, member
}

// reaches waits until a request is answered by a member.
func (g *gatewayTest) reaches(path, member string) {
	g.Helper()
	harness.Eventually(g.T, 30*time.Second, path+" reaches "+member, func() bool {
		_, from := g.ask(path, "")
		return from == member
	})
}

// runs returns the status of a query, and the number of members that have run it.
func (g *gatewayTest) runs(form string) []int {
	before := g.requests.Load()
	status, _ := g.ask(queryPath, form)
	return []int{status, int(g.requests.Load() - before)}
}

// check tests a gateway of three members. publish sets their addresses in the DNS, where an empty one is not known.
func (g *gatewayTest) check(config string, publish func(addresses ...string)) {
	stopFirst := g.startMember("127.0.1.1")
	publish("127.0.1.1", "", "")
	g.startNginx(config)
	g.reaches(pushPath, "127.0.1.1")

	g.startMember("127.0.1.2")
	g.startMember("127.0.1.3")
	g.startMember("127.0.1.4")
	stopFirst()
	publish("127.0.1.4", "127.0.1.2", "127.0.1.3")
	for _, member := range []string{"127.0.1.4", "127.0.1.2", "127.0.1.3"} {
		g.reaches(pushPath, member)
	}

	require.Equal(g, []int{504, 1}, g.runs("status=504"), "a query that has timed out")
	require.Equal(g, []int{503, 1}, g.runs("status=503&after=6s"), "a query that fails after a long time")
	require.Equal(g, []int{503, 3}, g.runs("status=503"), "a query that is refused at once")
	for _, failure := range []string{"status=504", "status=503", "status=close"} {
		for _, path := range []string{queryPath, pushPath} {
			for range 4 {
				g.ask(path, failure)
				status, _ := g.ask(pushPath, "")
				require.Equal(g, http.StatusOK, status, "a push after %s with %s", path, failure)
			}
		}
	}
}

func TestRealComposeGateway(t *testing.T) {
	if version, err := exec.Command("nginx", "-v").CombinedOutput(); err == nil && os.Getenv(deployTest) != "" {
		if regexp.MustCompile(`/1\.(1\d|2[0-6])\.`).Match(version) {
			t.Skip("needs nginx 1.27.3 or later")
		}
	}
	if !beside(t, "nginx") {
		return
	}
	g := &gatewayTest{T: t, names: startNameServer(t)}
	g.check(projectFile(t, "deploy/nginx.conf"), func(addresses ...string) {
		for i, address := range addresses {
			g.names.set(fmt.Sprint("logstore-", i+1), strings.Fields(address)...)
		}
	})
}

// chartGateway returns the gateway's configuration from the manifests of a values file of deploy/check.
func chartGateway(t *testing.T, values string) string {
	text := projectFile(t, "deploy/check/testdata/"+values+".yaml")
	m := regexp.MustCompile(`(?s)nginx\.conf: \|\n(.*?)\n---`).FindStringSubmatch(text)
	require.NotNil(t, m)
	return strings.Replace(m[1], "kube-dns.kube-system.svc.cluster.local", dockerDNS, 1)
}

const gossipService = "logs-logstore-gossip.logs.svc.cluster.local"

func TestRealChartGateway(t *testing.T) {
	if !beside(t, "nginx") {
		return
	}
	g := &gatewayTest{T: t, names: startNameServer(t)}
	g.check(chartGateway(t, "gateway"), func(addresses ...string) {
		g.names.set(gossipService, strings.Fields(strings.Join(addresses, " "))...)
	})
}

func TestRealChartGatewayWithReaders(t *testing.T) {
	if !beside(t, "nginx") {
		return
	}
	const member, reader = "127.0.1.1", "127.0.2.1"
	g := &gatewayTest{T: t, names: startNameServer(t)}
	g.names.set(gossipService, member)
	g.names.set("logs-logstore-read.logs.svc.cluster.local", reader)
	g.startMember(member)
	stopReader := g.startMember(reader)
	g.startNginx(chartGateway(t, "readers"))
	for _, path := range []string{queryPath, "/loki/api/v1/label/push/values", "/loki/api/v1/index/volume", "/mcp"} {
		g.reaches(path, reader)
	}
	g.reaches("/logstore/api/v1/export", reader)
	for _, path := range []string{pushPath, "/otlp/v1/logs", "/loki/api/v1/rules/ns", "/loki/api/v1/delete", "/ring"} {
		g.reaches(path, member)
	}
	require.Equal(t, []int{504, 1}, g.runs("status=504"), "a query that has timed out")
	require.Equal(t, []int{502, 1}, g.runs("status=close"), "a query over which a reader has died")
	stopReader()
	require.Equal(t, []int{201, 1}, g.runs("status=201"), "without readers a member gets the query, with its body")
}
