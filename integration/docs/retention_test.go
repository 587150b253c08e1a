package docs

import (
	"fmt"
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

func retainByLevel(r *recipe) {
	r.configure("limits_config: {reject_old_samples: false}")
	r.store.Start()
	r.push("app=shop", 41*day, "ERROR unlabelled")
	r.push("app=shop", day+time.Hour, "DEBUG unlabelled")
	r.stop()

	// The rules come first, so that no line expires before all are pushed.
	r.write("ingest-rules.yaml", r.next())
	settings := r.next()
	rules, _, _ := strings.Cut(settings, "compactor:")
	r.configure(rules)
	r.store.Start()
	// A chunk expires with its newest line, so each age has its own stream.
	for _, days := range []int{400, 40, 5, 1} {
		for i, line := range []string{"ERROR", "DEBUG GET /pay 500", "INFO", "DEBUG"} {
			age := time.Duration(days)*day - time.Duration(i)*time.Second
			r.push(fmt.Sprint("app=shop -label age=", days), age, line)
		}
	}
	r.stop()
	r.merge(settings)
	require.NotContains(r, r.run("logstore config check logstore.yaml"), "warning")

	r.store.Start()
	for days, want := range map[int]string{
		400: "", 41: "", 40: "ERROR,DEBUG GET /pay 500", 5: "ERROR,DEBUG GET /pay 500,INFO",
		1: "ERROR,DEBUG GET /pay 500,INFO,DEBUG",
	} {
		span := fmt.Sprintf("-from=%dm -to=%dm", days*24*60+30, days*24*60-30)
		harness.Eventually(r.T, patience, fmt.Sprintf("the lines of day %d are %q", days, want), func() bool {
			return r.linesIn(span, `{app="shop"}`) == want
		})
	}
	require.Equal(r, "DEBUG unlabelled", r.lines(`{app="shop", age=""}`))
	context := r.run("logstore search -since=2d -o=raw -C=3 'age:1 ERROR'")
	require.Contains(r, context, " INFO\n")
	require.Contains(r, context, " DEBUG\n")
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
