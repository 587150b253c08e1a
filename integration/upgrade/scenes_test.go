package upgrade

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/integration/harness/testservers"
	"logstore/pkg/auth"
)

var scenes = []scene{
	{"api", playAPI},
	{"commands", playCommands},
	{"limits", playLimits},
	{"users", playUsers},
	{"policies", playPolicies},
	{"alerts", playAlerts},
	{"lone-member", playLoneMember},
	{"cluster", playCluster},
	{"metadata", playMetadata},
	{"strict-reads", playStrictReads},
	{"unsettled-state", playUnsettledState},
	{"export", playExport},
	{"backup", playBackup},
	{"migrate", playMigrate},
	{"tables", playTables},
	{"lost-days", playLostDays},
	{"rules-of-searches", playRulesOfSearches},
	{"stages", playStages},
	{"audit", playAudit},
	{"replays", playReplays},
}

const (
	allStreams  = `query={app=~".+"}`
	shopStream  = `query={app="shop"}`
	countByApp  = `query=sum by (app) (count_over_time({app=~".+"}[1h]))`
	exportPath  = "/logstore/api/v1/export"
	tenantName  = "X-Scope-OrgID"
	ruleGroup   = `{name: g, rules: [{alert: A, expr: 'count_over_time({app="none"}[1m]) > 0'}]}`
	sceneConfig = "common: {path_prefix: data}\npattern_ingester: {enabled: true}\n" +
		"compactor: {retention_enabled: true}\n"
)

// start starts the store of the scene, with a configuration file unless its text is empty.
func (o *observer) start(config string, flags ...string) *harness.Process {
	if config != "" {
		flags = append(flags, "-config.file="+harness.WriteFile(o.t, o.dir, "config.yaml", config))
	}
	p := harness.NewProcess(o.t, o.dir, flags...)
	p.Start()
	o.url = p.URL
	return p
}

// push pushes 40 lines each of text, JSON and logfmt. Each call repeats the same entries.
func (o *observer) push() {
	var streams []any
	for n, s := range [][3]string{
		{"shop", "data science", "ERROR order %d was not paid"},
		{"web", "data+science", `{"level":"info","msg":"request done","status":200,"took":%d}`},
		{"api", "core", `level=warn msg="slow call" took=%dms`},
	} {
		var values [][]string
		for i := range 40 {
			at := o.begin.Add(time.Duration(i+1)*time.Second + time.Duration(n+1)*time.Millisecond)
			values = append(values, []string{fmt.Sprint(at.UnixNano()), fmt.Sprintf(s[2], 100+i)})
		}
		stream := map[string]string{"app": s[0], "team": s[1]}
		streams = append(streams, map[string]any{"stream": stream, "values": values})
	}
	body, err := json.Marshal(map[string]any{"streams": streams})
	require.NoError(o.t, err)
	o.send(http.MethodPost, "push", string(body))
}

// awaitPatterns waits for the releases that mine patterns in the background.
func (o *observer) awaitPatterns() { o.await(".data has 1", "patterns", shopStream) }

// read sends one request of each kind that reads lines.
func (o *observer) read() {
	o.get("query_range", allStreams, "limit=200")
	o.get("query", countByApp)
	o.get("label/team/values")
	o.get("series", `match[]={app=~".+"}`)
	o.get("index/stats", allStreams)
	o.get("detected_fields", `query={app="web"}`)
	o.get("patterns", shopStream)
	o.get("/logstore/api/v1/changed", shopStream)
	o.get("/logstore/api/v1/search", "q=status:200")
	o.tool("overview", `{}`)
	o.tool("search", `{"query":"paid"}`)
}

func playAPI(o *observer) {
	o.start(sceneConfig + "auth_enabled: false")
	o.push()
	o.awaitPatterns()
	o.read()
	for _, query := range []string{
		`{app="web"} | json | took > 130`,
		`{app="api"} | logfmt | took >= 120ms | line_format "{{.msg}}" | drop took`,
		`{app="shop"} | pattern "<_> order <id> <_>" | id="107"`,
		`{app="shop"} | json`,
		`{app="none"}`,
		`sum(rate({app="web"}[1m]))`,
		`topk(1, sum by (app) (bytes_over_time({app=~".+"}[10m])))`,
		`max by (app) (max_over_time({app="web"} | json | unwrap took [10m]))`,
		`count_over_time({app="shop"} | json [10m])`,
		`vector(1) + vector(1)`,
		`{app=`,
		`{}`,
	} {
		o.get("query_range", "query="+query, "step=60")
		o.get("query", "query="+query)
		o.get("format_query", "query="+query)
	}
	for _, param := range []string{"limit=3", "limit=-1", "limit=6000", "direction=up", "start=x", "end=1", "step=0"} {
		o.get("query_range", shopStream, param)
	}
	o.with("categories", "X-Loki-Response-Encoding-Flags", "categorize-labels").get("query_range", shopStream)
	for _, path := range []string{
		"labels", "index/volume", "detected_labels", "detected_field/status/values", "status/buildinfo",
		"drilldown-limits", "/api/prom/query", "/api/prom/label", "/ready", "/config", "/services", "/metrics", "/ui/",
		"/log_level", "/logstore/api/v1/features", "/logstore/api/v1/queries",
	} {
		o.get(path, allStreams)
	}
	for _, tool := range []string{"changed", "patterns", "metric", "fields", "alerts"} {
		o.tool(tool, `{}`)
	}

	for name, body := range map[string]string{
		"not JSON":   `{`,
		"no streams": `{"streams":[]}`,
		"too old":    `{"streams":[{"stream":{"a":"b"},"values":[["1000000000000000000","x"]]}]}`,
		"too new":    `{"streams":[{"stream":{"a":"b"},"values":[["9000000000000000000","x"]]}]}`,
	} {
		o.with(name).send(http.MethodPost, "push", body)
	}
	o.send(http.MethodPost, "/otlp/v1/logs",
		`{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"x"}}]}]}]}`)

	o.get("/logstore/api/v1/usage")
	o.get("/logstore/api/v1/usage", "traffic=false")
	o.get("/logstore/api/v1/usage", "traffic=maybe")
	o.get("/logstore/api/v1/usage/all")
	o.get("/logstore/api/v1/delete_preview", `query={app="web"} | json | took > 130`)
	o.get("/logstore/api/v1/delete_preview", `query={app=`)

	o.manage()
	o.get("delete")
	o.get("rules/team/g")
	o.get("rules/team/none")
	o.get("/logstore/api/v1/saved_queries")
	o.send(http.MethodDelete, "rules/team", "")
	o.send(http.MethodDelete, "delete", "", "request_id=none")
}

// manage sends one request of each kind that needs more than the rights to read and to write.
func (o *observer) manage() {
	o.send(http.MethodPost, "delete", "", `query={app="none"}`)
	o.send(http.MethodPost, "rules/team", ruleGroup)
	o.send(http.MethodPut, "/logstore/api/v1/saved_queries", `{"name":"n","query":"{app=\"web\"}"}`)
	o.get("/config")
}

func playCommands(o *observer) {
	const shop, count = `{app="shop"}`, `sum(count_over_time({app="shop"}[1h]))`
	p := o.start("", "-pattern-ingester.enabled=true", "-compactor.retention-enabled=true")
	o.push()
	o.awaitPatterns()
	for _, line := range []string{
		"labels", "labels app", "series " + shop, "stats " + shop, "patterns " + shop,
		"patterns -sort=bytes " + shop, `detected-fields {app="web"}`, `detected-fields {app="web"} status`,
		"series -analyze-labels " + shop,
	} {
		args := strings.Fields(line)
		o.command(args...)
		o.command(append([]string{args[0], "-json"}, args[1:]...)...)
	}
	for _, line := range []string{
		"query " + shop, "query -output=raw " + shop, "query -output=jsonl " + shop, "query -no-labels " + shop,
		`query -forward -limit=2 {app=~".+"}`, "query paid", "query " + count, "instant-query " + count,
		`query {app="none"}`, `query -fail-if-empty {app="none"}`, "query {app=", "query -since=x " + shop,
		"search status:200", "search -output=jsonl paid", "changed -json " + shop, "fmt " + count, "fmt {",
		"delete list", "delete list -json", "volume " + shop,
	} {
		o.command(strings.Fields(line)...)
	}

	o.exitCode("usage")
	o.command("usage", "-json")
	o.command("usage", "-all-tenants", "-json")
	o.exitCode("delete", "create", "-dry-run", "-since=1h", shop)

	harness.WriteFile(o.t, o.dir, "app.log", "a line\n")
	harness.WriteFile(o.t, o.dir, "rules.yaml", "groups: ["+ruleGroup+"]")
	for _, line := range []string{
		"push -label=app=file app.log", "push -label=app=file none.log", "changed " + shop, "health -url=$URL/ready",
		"rules check rules.yaml", "rules check app.log", "rules set -url=$URL team rules.yaml", "auth token",
		"delete cancel none", "version", "-version", "-help", "completion bash",
	} {
		o.exitCode(strings.Fields(line)...)
	}
	o.command("rules", "list", "-url=$URL")
	o.command("rules", "get", "-url=$URL", "team", "g")

	for _, config := range []string{
		"auth_enabled: false",
		"auth_enable: false",
		"limits_config: {retention_period: soon}",
		"limits_config: {discover_generic_fields: {order: [id]}}",
		"limits_config: {discover_generic_fields: {fields: {order: [id]}}}",
		"common: {ring: {kvstore: {store: consul}}}",
		"logstore: {sidecar: {min_chunk_size: 1KB}}",
	} {
		harness.WriteFile(o.t, o.dir, "check.yaml", config)
		o.with(config).exitCode("-config.file=check.yaml", "-verify-config")
	}

	require.NoError(o.t, p.Stop(), p.Log())
	stopped := o.with("stopped")
	stopped.exitCode("health", "-url=$URL/ready")
	stopped.exitCode("labels")
	stopped.exitCode("check")
	stopped.exitCode("inspect", "bucket")
}

// playLimits has a tenant for each limit.
func playLimits(o *observer) {
	limits := []string{
		"max_query_range: 10s",
		"max_query_series: 2",
		"max_entries_limit_per_query: 5",
		"required_labels: [pod]",
		"minimum_labels_number: 3",
		"blocked_queries: [{types: metric}]",
		"volume_enabled: false",
		"max_query_length: 30m",
		"max_query_lookback: 30m",
		"max_query_bytes_read: 100B",
		"max_line_size: 40B",
		"max_label_value_length: 5",
	}
	overrides := "overrides:\n"
	for i, limit := range limits {
		overrides += fmt.Sprintf("  t%d: {%s}\n", i, limit)
	}
	harness.WriteFile(o.t, o.dir, "overrides.yaml", overrides)
	o.start(sceneConfig + "auth_enabled: true\nruntime_config: {file: overrides.yaml}")

	var tenants []*observer
	for i, limit := range append(limits, "no limit") {
		tenants = append(tenants, o.with(limit, tenantName, fmt.Sprint("t", i)))
		tenants[i].push()
	}
	tenants[len(limits)].awaitPatterns()
	for _, tenant := range tenants {
		tenant.read()
		tenant.exitCode("query", "-limit=30", `{app="shop"}`)
	}
	o.with("no tenant").get("labels")
	o.with("two tenants", tenantName, "t0|t1").get("labels")
}

func basicAuth(user string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+user+"-password"))
}

const usersConfig = sceneConfig + "auth_enabled: true\nlogstore: {auth: {file: users.yaml}}\n"

func playUsers(o *observer) {
	harness.WriteFile(o.t, o.dir, "users.yaml", harness.UsersText(o.t, "ann-password", shipper))
	o.start(usersConfig)
	admin := o.with("setup", "Authorization", basicAuth("operator"), tenantName, "a")
	admin.push()
	admin.awaitPatterns()

	var users []*observer
	for name, credentials := range map[string]string{
		"reader":         basicAuth("ann"),
		"other tenant":   basicAuth("ben"),
		"operator":       basicAuth("operator"),
		"shipper":        "Bearer " + shipper,
		"no credentials": "",
	} {
		user := o.with(name, "Authorization", credentials, tenantName, "a")
		user.read()
		user.get("/logstore/api/v1/usage", "traffic=false")
		user.get("/logstore/api/v1/usage/all")
		user.get("/logstore/api/v1/delete_preview", shopStream)
		users = append(users, user)
	}
	for _, user := range users {
		user.push()
		user.manage()
	}
	o.with("default tenant", "Authorization", basicAuth("ann")).get("labels")
	o.command("labels", "-username=ann", "-password=ann-password")
	o.command("labels", "-username=ann", "-password=wrong")
}

func playPolicies(o *observer) {
	const restricted = `- {name: dev, token_hashes: [%q], tenants: [a], scopes: [read], selectors: ['{app="shop"}']}`
	harness.WriteFile(o.t, o.dir, "users.yaml",
		harness.UsersText(o.t, "ann-password", shipper)+fmt.Sprintf(restricted, auth.HashToken([]byte(ben))))
	o.start(usersConfig + "lbac: {enabled: true}")
	gateway := o.with("gateway", "Authorization", basicAuth("operator"), tenantName, "a")
	gateway.push()
	gateway.awaitPatterns()

	const header = "X-Prom-Label-Policy"
	for _, selector := range []string{
		`{team="data science"}`,
		`{team="data+science"}`,
		`{team=~"data science|core"}`,
		`{team=~"[a-z ]*"}`,
		`{team=~"[^ ]*"}`,
		`{team=~"d.+"}`,
		`{team!="data science"}`,
		`{team!~"data science"}`,
		`{app="shop", team="data science"}`,
		`{team=}`,
	} {
		gateway.with("form "+selector, header, "a:"+url.QueryEscape(selector)).get("label/team/values")
		gateway.with("path "+selector, header, "a:"+url.PathEscape(selector)).get("label/team/values")
	}
	for _, user := range []*observer{
		o.with("selectors", "Authorization", "Bearer "+ben, tenantName, "a"),
		gateway.with("web", header, "a:"+url.QueryEscape(`{app="web"}`)),
	} {
		user.read()
		user.manage()
	}
}

// playAlerts lets an alert fire and resolve, and sends a test alert.
func playAlerts(o *observer) {
	alertmanager := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	o.t.Cleanup(alertmanager.Close)
	o.start(sceneConfig+"auth_enabled: false", "-ruler.alertmanager-url="+alertmanager.URL,
		"-ruler.evaluation-interval=1s", "-ruler.poll-interval=1s")
	const (
		group  = `{name: g, rules: [{alert: A, expr: 'vector(1) > %d'}]}`
		status = "/prometheus/api/v1/rules"
	)

	firing := o.with("firing")
	firing.send(http.MethodPost, "rules/team", fmt.Sprintf(group, 0))
	firing.await(".data.groups[].rules[].history[].firedAt string", status)
	firing.get(status)
	firing.get("/prometheus/api/v1/alerts")
	o.send(http.MethodPost, "rules/team/g/test", "", "rule=A")
	o.send(http.MethodPost, "rules/team/g/test", "", "rule=none")

	resolved := o.with("resolved")
	resolved.send(http.MethodPost, "rules/team", fmt.Sprintf(group, 1))
	resolved.await(".data.groups[].rules[].history[].resolvedAt string", status)
	resolved.get(status)
}

const loneMemberConfig = `auth_enabled: false
common:
  path_prefix: data
  instance_addr: 127.0.0.1
  replication_factor: 3
  ring: {kvstore: {store: memberlist}}
memberlist: {bind_addr: [127.0.0.1], bind_port: %[1]d, advertise_addr: 127.0.0.1, join_members: ["127.0.0.1:%[1]d"]}
ingester: {lifecycler: {min_ready_duration: 0s}}
storage_config: {aws: {s3: %[2]q, s3forcepathstyle: true, insecure: true}}
schema_config:
  configs: [{from: 2024-01-01, store: boltdb-shipper, object_store: s3, schema: v13, index: {prefix: i_, period: 24h}}]
`

// playLoneMember has one member with memberlist, so that all its pushes lack replicas.
func playLoneMember(o *observer) {
	_, proxy, bucket := harness.StartS3(o.t, 1)
	p := o.start(fmt.Sprintf(loneMemberConfig, testservers.FreePort(o.t), bucket))
	o.push()
	o.get("query", countByApp)
	o.with("JSON", "Accept", "application/json").get("/ring")

	proxy.Break(faultproxy.Rule{Fault: faultproxy.Reset()})
	o.with("outage").push()

	p.Kill()
	p.Start()
	o.with("restart in the outage").push()
}

func playCluster(o *observer) {
	c := harness.NewCluster(o.t, 3)
	o.url = c.Members[0].URL
	o.push()
	o.url = c.Members[1].URL
	o.get("query_range", allStreams, "limit=200")
	o.get("query", countByApp)
	o.get("/memberlist")
	o.with("JSON", "Accept", "application/json").get("/ring")

	c.Members[0].Kill()
	degraded := o.with("one member is dead")
	degraded.get("query_range", allStreams, "limit=200")
	degraded.get("label/team/values")
	degraded.push()
}

// playMetadata asks for the values of structured metadata and for ranges of levels, before and after a flush.
func playMetadata(o *observer) {
	o.start(oneTenant)
	o.push()
	const push = `{"streams":[{"stream":{"app":"cart"},"values":[["%d","added",{"user":"ann"}]]}]}`
	o.with("metadata").send(http.MethodPost, "push", fmt.Sprintf(push, o.begin.UnixNano()))
	read := func(o *observer) {
		o.get("labels")
		o.get("label/user/values")
		o.get("label/user/values", shopStream)
		o.get("/logstore/api/v1/search", "q=level>=error")
		o.command("labels", "user")
		o.command("search", "-output=raw", "level>=warn")
	}
	read(o)
	o.send(http.MethodPost, "/flush", "", "wait=maybe")
	o.send(http.MethodPost, "/flush", "", "wait=true")
	read(o.with("flushed"))
}

// playExport exports lines in each format, before and after a flush, and then from a store that lacks them.
func playExport(o *observer) {
	p := o.start(fmt.Sprintf(twoStoresConfig, "wrong", "second", "filesystem"))
	o.push()
	read := func(o *observer) {
		o.get(exportPath, allStreams)
		o.get(exportPath, shopStream, "format=text")
		o.get(exportPath, shopStream, "labels=false", "direction=forward", "limit=3")
		o.with("categorized", "X-Loki-Response-Encoding-Flags", "categorize-labels").get(exportPath, shopStream)
		o.command("query", "-limit=0", "-batch=10", "-output=jsonl", `{app="shop"}`)
	}
	read(o)
	o.get(exportPath, `query={app="none"}`)
	o.send(http.MethodPost, exportPath, "", shopStream)
	o.get(exportPath, countByApp)
	o.get(exportPath, shopStream, "format=xml")
	o.get(exportPath, shopStream, "limit=-1")
	o.get(exportPath)
	o.send(http.MethodPost, "/flush", "", "wait=true")
	read(o.with("flushed"))
	require.NoError(o.t, p.Stop(), p.Log())

	o.start(fmt.Sprintf(twoStoresConfig, "right", "second", "filesystem"))
	o.await(".warnings list", "query_range", allStreams)
	lacking := o.with("lines are missing")
	lacking.get(exportPath, allStreams)
	lacking.get(exportPath, allStreams, "incomplete=ok")
	lacking.get(exportPath, allStreams, "incomplete=ok", "format=text")
}

const twoStoresConfig = `auth_enabled: false
common: {path_prefix: data}
storage_config: {named_stores: {filesystem: {second: {directory: %s}}}}
schema_config:
  configs: [{from: 2024-01-01, store: tsdb, object_store: %s, schema: v13, index: {prefix: i_, period: 24h}}]
compactor: {retention_enabled: true, delete_request_store: %s}
`

// playStrictReads reads from a store whose lines are in another directory.
func playStrictReads(o *observer) {
	p := o.start(fmt.Sprintf(twoStoresConfig, "wrong", "second", "filesystem"))
	o.push()
	require.NoError(o.t, p.Stop(), p.Log())

	config := fmt.Sprintf(twoStoresConfig, "right", "second", "filesystem")
	p = o.start(config)
	o.await(".warnings list", "query_range", allStreams)
	logcli := o.with("logcli", "User-Agent", "loki-logcli/3.5.0")
	for _, client := range []*observer{
		o,
		logcli,
		logcli.with("incomplete", "X-Query-Tags", "incomplete=ok"),
		o.with("Grafana 7", "User-Agent", "Grafana/7.5.17"),
		o.with("Grafana 11", "User-Agent", "Grafana/11.0.0"),
		o.with("Grafana's rule", "FromAlert", "true"),
	} {
		client.get("query_range", allStreams)
	}
	require.NoError(o.t, p.Stop(), p.Log())

	o.start(config + "logstore: {strict_reads: true}")
	o.await("status 503", "query_range", allStreams)
	o.with("strict_reads", "X-Query-Tags", "incomplete=ok").get("query_range", allStreams)
}

// playUnsettledState loses the store of the delete requests, and makes another store their home.
func playUnsettledState(o *observer) {
	settle := func(o *observer, flags ...string) {
		o.command(append([]string{"settle-state", "-config.file=config.yaml", "-json"}, flags...)...)
	}
	p := o.start(fmt.Sprintf(twoStoresConfig, "lost", "filesystem", "second"))
	o.send(http.MethodPost, "delete", "", shopStream)
	require.NoError(o.t, p.Stop(), p.Log())
	settle(o.with("before"))

	require.NoError(o.t, os.RemoveAll(filepath.Join(o.dir, "lost")))
	config := fmt.Sprintf(twoStoresConfig, "new", "filesystem", "second")
	harness.WriteFile(o.t, o.dir, "config.yaml", config)
	o.exitCode("settle-state", "-config.file=config.yaml")
	settle(o)
	o.exitCode("settle-state", "-config.file=config.yaml", "-from=none")
	settle(o, "-write")
	settle(o.with("settled"))
}
