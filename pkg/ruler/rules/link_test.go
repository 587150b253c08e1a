package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLinkLeadsToCountedLines(t *testing.T) {
	const errs = `{env="prod"} |= "error"`
	const byApp = `sum by (app) (rate(` + errs + `[1h]))`
	for name, c := range map[string]struct{ expr, lines string }{
		"a union":        {byApp + ` or ` + byApp, ""},
		"one series":     {byApp + ` > 0`, errs + ` | app="web"`},
		"a ratio":        {byApp + ` / sum by (app) (rate({env="prod"}[1h])) > 0.1`, errs + ` | app="web"`},
		"an empty group": {`sum by (app, user) (rate(` + errs + `[1h]))`, errs + ` | app="web" | user=""`},
		"a latency":      {`max_over_time({env="prod"} | logfmt | unwrap took [1h]) by (app) > 1`, ""},
		"absent lines":   {`absent_over_time({app="web"}[1h])`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, ruleWith(c.expr, "x"))
			b.set(web(1))
			link := b.at(0).Alerts[0].Link
			require.Equal(t, c.lines, link.Lines)
			require.Equal(t, c.lines == "", link.Group == `{app="web"}`)
		})
	}
}

func TestLinkCoversTheIncident(t *testing.T) {
	b := newBench(t, `groups: [{name: g, query_offset: 2h, rules: [{alert: A, for: 10m, expr: 'rate({a="b"}[1h])'}]}]`)
	b.set(web(1))
	b.at(0)
	link := b.at(10 * time.Minute).Alerts[0].Link
	require.Equal(t, epoch.Add(-3*time.Hour-linkMargin), link.From)
	require.Equal(t, epoch.Add(10*time.Minute-2*time.Hour+linkMargin), link.To)
	require.Equal(t, link, b.at(12 * time.Minute).Alerts[0].Link)

	const year = 365 * 24 * time.Hour
	link = b.at(year).Alerts[0].Link
	require.WithinRange(t, epoch.Add(year-2*time.Hour), link.From, link.To)
	require.Less(t, link.To.Sub(link.From), 2*maxLinkedIncident)
}

func TestStatusLinksToTheLinesOfAPendingAlert(t *testing.T) {
	b := newBench(t, alertText)
	b.set(web(1))
	b.at(0)
	link := (*b.e.Status("").Rules[0].Alerts)[0].Link
	require.Equal(t, `{app="web"} | app="web"`, link.Lines)
	require.Equal(t, epoch.Add(-time.Minute-linkMargin), link.From)
	require.Equal(t, epoch.Add(linkMargin), link.To)
}
