package docs

import (
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const retentionPage = "docs/retention.md"

// hastyCompactor makes expiries and delete requests take a second.
var hastyCompactor = []string{
	"-compactor.compaction-interval=200ms", "-boltdb.shipper.resync-interval=100ms",
	"-logstore.shorten-retention-after=1s", "-compactor.delete-request-cancel-period=1s",
}

// hastily runs the test of an example with hastyCompactor.
func hastily(example func(*recipe)) func(*recipe) {
	return func(r *recipe) {
		r.store.Args = append(r.store.Args, hastyCompactor...)
		example(r)
	}
}

// lines returns the texts of all lines of a selector, oldest first.
func (r *recipe) lines(selector string) string { return r.linesIn("-since=29d", selector) }

// linesIn is lines for the flags of another time range.
func (r *recipe) linesIn(span, selector string) string {
	var texts []string
	for _, line := range harness.LinesOf(r.run("logstore query -q -o raw -forward " + span + " '" + selector + "'")) {
		if _, text, ok := strings.Cut(line, " "); ok {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, ",")
}

func (r *recipe) waitForLines(selector, want string) {
	r.Helper()
	harness.Eventually(r.T, patience, "the lines are "+want, func() bool { return r.lines(selector) == want })
}

func retainByStream(r *recipe) {
	r.store.Start()
	r.push("app=shop -label env=prod", 40*day, "expired")
	r.push("app=audit -label env=dev", 40*day, "old audit")
	r.push("app=shop -label env=prod", 20*day, "prod")
	r.push("app=audit -label env=dev", 10*day, "audit")
	r.push("app=shop -label env=dev", 5*day, "old dev")
	r.push("app=shop -label env=dev", 2*day, "dev")
	r.stop()

	r.configure(r.next())
	out := r.run(r.next())
	require.Regexp(r, `would delete these logs.*\ntenant .*\nfake +2 +[\d-]+ +[\d-]+ +2 +\d+ B\n$`, out)
	require.NotContains(r, out, "warning")

	r.store.Start()
	r.waitForLines(`{env=~".+"}`, "prod,audit,dev")
	require.Contains(r, r.store.Log(), "logs are about to expire")
	out = r.run(`logstore query -from=41d -to=39d '{env=~".+"}'`)
	require.Contains(r, out, "old audit")
	require.NotContains(r, out, "expired")
}

func expireDebugLines(r *recipe) {
	r.configure("compactor: {retention_enabled: true}")
	r.store.Start()
	r.push("app=shop", 4*day+2*time.Hour, "DEBUG old")
	r.push("app=shop", 4*day+time.Hour, "TRACE old")
	r.push("app=shop", 4*day, "INFO old")
	r.push("app=shop", 2*day, "DEBUG young")

	r.run(r.next("/etc/cron.daily/", "") + "./logstore-debug")
	require.Equal(r, "INFO old,DEBUG young", r.lines(`{app="shop"}`))
	harness.Eventually(r.T, patience, "the request is processed", func() bool {
		return strings.Contains(r.run("logstore delete list"), "processed")
	})
	require.Equal(r, "INFO old,DEBUG young", r.lines(`{app="shop"}`))
}

func undoExpiry(r *recipe) {
	r.configure("compactor: {retention_enabled: true}\nlimits_config: {retention_period: 30d}")
	r.store.Start()
	r.push("app=shop", 20*day, "old")
	r.push("app=shop", day, "young")
	r.stop()

	r.configure("limits_config: {retention_period: 3d}")
	r.store.Start()
	r.waitForLines(`{app="shop"}`, "young")
	r.stop()

	r.configure(r.next())
	r.store.Start()
	r.waitForLines(`{app="shop"}`, "old,young")
}

func removeCustomer(r *recipe) {
	r.configure("compactor: {retention_enabled: true}")
	r.store.Start()
	at := time.Now().Add(-time.Hour).Format(time.RFC3339)
	var file strings.Builder
	for _, customer := range []string{`42`, `43`, `"guest"`} {
		file.WriteString(`{"time":"` + at + `","customer":` + customer + "}\n")
	}
	r.write("shop.log", file.String())
	r.run("logstore push -label app=shop shop.log")
	r.push("app=web", time.Hour, "INFO login [customer=42] ok")

	out := r.run(r.next())
	require.Contains(r, out, "Would delete 2 lines.")
	require.Contains(r, out, `"customer":42`)
	require.NotContains(r, out, "guest")
	require.NotContains(r, r.run("logstore delete list"), "customer")

	require.Contains(r, r.run(r.next()), "customer:42")
	harness.Eventually(r.T, patience, "the request is processed", func() bool {
		return strings.Contains(r.run("logstore delete list"), "processed")
	})
	out = r.run(`logstore query -since=2h '{app="shop"}'`)
	require.NotContains(r, out, `"customer":42`)
	require.Contains(r, out, `"customer":43`)
	require.Contains(r, out, "guest")
	require.Empty(r, r.lines(`{app="web"}`))

	out = r.run(r.next("customer=42", "customer=43"))
	require.Contains(r, out, "Would delete 1 line.")
	require.Contains(r, out, `__error__=""`)
}
