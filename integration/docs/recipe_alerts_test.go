package docs

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

const (
	slackRecipe  = "Get an alert in Slack"
	errorsRecipe = "Alert on errors"
)

// startWithSlack starts Alertmanager and the store with the next two blocks. It returns a function that waits until a
// stand-in for Slack has received a text.
func (r *recipe) startWithSlack() (await func(text string)) {
	var messages harness.Tail
	slack := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if _, err := io.Copy(&messages, req.Body); err == nil {
			_, _ = io.WriteString(w, "ok") // Alertmanager retries without this answer.
		}
	}))
	r.Cleanup(slack.Close)

	config := r.next("https://hooks.slack.com", slack.URL, "group_wait: 30s", "group_wait: 0s, group_interval: 1s")
	testservers.StartAlertmanagerWith(r, "127.0.0.1:9093", config)
	r.configure(r.next())
	r.store.Args = append(r.store.Args, "-ruler.evaluation-interval=1s", "-ruler.resend-delay=1s")
	r.store.Start()
	return func(text string) {
		harness.Eventually(r.T, patience, "Slack gets "+text, func() bool {
			return strings.Contains(messages.String(), text)
		})
	}
}

func alertInSlack(r *recipe) {
	await := r.startWithSlack()
	r.run(codeBlocks(r.T, alertsPage, errorsRecipe)[0])
	harness.Request(r.T, r.store, "POST", "/loki/api/v1/rules/alerts/errors/test?rule=Errors", "", 200)

	await("Show the logs")
}

func alertOnErrors(r *recipe) {
	r.blocks = append(codeBlocks(r.T, recipesPage, slackRecipe), r.blocks...)
	await := r.startWithSlack()
	r.run("echo 'INFO post read' | logstore push -label app=blog")
	r.run("echo 'ERROR card refused' | logstore push -label app=shop")
	r.run(r.next())

	await("shop: ERROR card refused")
	require.Len(r, harness.AlertsOf(r.T, r.store), 1)
}

func alertOnRows(r *recipe) {
	r.blocks = append(codeBlocks(r.T, recipesPage, slackRecipe), r.blocks...)
	await := r.startWithSlack()
	r.run("seq -f 'level=error customer=ann n=%g' 20 | logstore push -label app=shop")
	r.run("seq -f 'level=error customer=bob n=%g' 19 | logstore push -label app=shop")
	r.run(r.next())
	r.run("logstore rules set alerts customers.yaml")

	await("in ann")
	require.Len(r, harness.AlertsOf(r.T, r.store), 1)
}

func alertOnSilence(r *recipe) {
	r.blocks = append(codeBlocks(r.T, recipesPage, slackRecipe), r.blocks...)
	await := r.startWithSlack()
	r.push("host=retired", 2*day, "up")
	r.push("host=db-1", 20*time.Minute, "up")
	r.push("host=db-2", 20*time.Hour, "up")
	r.push("host=web-1", 0, "up")
	r.run(r.next())

	await("db-1 is silent")
	await("db-2 is silent")
	require.Len(r, harness.AlertsOf(r.T, r.store), 2)

	r.push("host=db-1", 0, "up again")
	harness.Eventually(r.T, patience, "one alert ends", func() bool { return len(harness.AlertsOf(r.T, r.store)) == 1 })
}

func alertOnAge(r *recipe) {
	r.blocks = append(codeBlocks(r.T, recipesPage, slackRecipe), r.blocks...)
	await := r.startWithSlack()
	r.push("job=invoices", 30*time.Hour+time.Minute, "done")
	r.push("job=mail", 23*time.Hour, "done")
	r.run(r.next())

	await("invoices last logged 1d 6h")
	require.Len(r, harness.AlertsOf(r.T, r.store), 1)
}

// notifyOnWeekdays requires only that Alertmanager runs with the interval, since its effect depends on the day.
func notifyOnWeekdays(r *recipe) {
	testservers.StartAlertmanagerWith(r, "127.0.0.1:9093", r.next())
	require.Regexp(r, `active_time_intervals:\\n +- weekdays`, r.run("curl -fsS 127.0.0.1:9093/api/v2/status"))
}

func testRule(r *recipe) {
	require.Contains(r, r.run(r.next()), "1 tests, 0 failures")
}

func auditRules(r *recipe) {
	inCron := r.next(storeOfRules, r.store.URL, "0 7 * * * ", "")
	r.store.Start()
	r.write("rules/shop.yaml", refusedRule)
	r.run("logstore rules set shop rules/shop.yaml")
	harness.Eventually(r.T, patience, "the store has the rule", func() bool {
		return strings.Contains(r.run(inCron), "Refused")
	})

	r.push("app=shop", time.Minute, "paid")
	require.Empty(r, r.run(inCron))
}

const storeOfRules, refusedRule = "https://logs.example.com", `groups:
  - name: shop
    rules:
      - alert: Refused
        expr: sum(count_over_time({app="shop"} |= "refused" [5m])) > 0
`

func deployRules(r *recipe) {
	job := r.next(storeOfRules, r.store.URL)
	r.store.Start()
	r.write("rules/shop.yaml", refusedRule)
	r.write("rules/shop_test.yaml", `rule_files: [shop.yaml]
tests:
- input_lines: [{stream: '{app="shop"}', lines: [{at: 1m, line: refused}]}]
  alert_rule_test: [{eval_time: 2m, alertname: Refused, exp_alerts: [{}]}]
`)
	r.write("job.sh", job)
	require.Contains(r, r.run("sh -e job.sh || echo status $?"), "status 3", "the audit finds no stream")
	require.Contains(r, r.run("logstore rules sync rules/"), "1 group to add")

	r.push("app=shop", time.Minute, "paid")
	r.run(job)
	require.Contains(r, r.run("logstore rules sync rules/"), "0 groups to add, 0 to change, 0 to remove")
}
