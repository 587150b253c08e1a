package docs

import (
	"regexp"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

func monitor(r *recipe) {
	rules := checkoutFile(r.T, "deploy/helm/logstore/files/alerts.yaml")
	page := checkoutFile(r.T, recipesPage)
	for _, m := range regexp.MustCompile(`(?s)alert: (\w+).*?severity: (\w+)`).FindAllStringSubmatch(rules, -1) {
		require.Equal(r, m[2] == "critical", strings.Contains(page, m[1]), "whether %s pages", m[1])
	}

	r.store.Start()
	r.write("alerts.yaml", rules)
	r.write("prometheus.yml", r.next()+"global: {scrape_interval: 2s}\n")
	prometheus := harness.NewBareProcess(r, r.store.Dir, "--config.file=prometheus.yml", "--storage.tsdb.path=samples")
	prometheus.Bin, prometheus.URL = needs.Program(r, "prometheus"), "http://localhost:9090"
	prometheus.Launch()
	harness.Eventually(r.T, patience, "Prometheus has scraped the store", func() bool {
		_, body, _ := prometheus.Get("/api/v1/query?query=logstore_ingester_memory_bytes")
		return strings.Contains(body, `"pod":"logs-1"`)
	})
	require.Contains(r, harness.Request(r.T, prometheus, "GET", "/api/v1/rules", "", 200), "LogstoreDiskFull")
}

// exportLogs exports more lines than one request returns, over more days than one query may cover.
func exportLogs(r *recipe) {
	r.store.Start()
	r.push("team=ops", 400*day, "ERROR long ago")
	r.write("many.log", time.Now().Add(-time.Minute).Format(time.RFC3339))
	r.run(`seq -f "$(cat many.log) order %g" 6000 | logstore push -input=log -label app=shop`)
	export := r.next() + "cat logs.jsonl"
	exported := r.run("exec 2>/dev/null\n" + export)
	require.Equal(r, 6001, strings.Count(exported, "\n"))
	r.stop()

	r.run("rm -r data")
	r.store.Start()
	r.run("logstore push -input=jsonl <logs.jsonl")
	require.Equal(r, exported, r.run("exec 2>/dev/null\n"+export))
}

func limitSize(r *recipe) {
	r.configure(r.next())
	r.store.Start()
	require.Contains(r, harness.Request(r.T, r.store, "GET", "/config", "", 200), "max_disk_percent: 75")
}
