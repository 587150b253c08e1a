//go:build linux

package model

import (
	"regexp"
	"strings"
	"time"
)

var rangeSelector = regexp.MustCompile(`\[\d+[sm]\]`)

// query draws a query of any kind. Half of the log and metric queries have searches before their other stages.
func (d *drawer) query() *Query {
	q := &Query{Tenant: d.tenant(), Window: d.window()}
	switch k := d.IntN(20); {
	case k < 4:
		q.Kind, q.Text = kindLogs, d.logql.LogQuery()
		q.Limit, q.Backward = oneOf(d.Rand, allLines, allLines, 1, 10), d.IntN(2) == 0
		q.Skip = oneOf(d.Rand, 0, 3*time.Minute)
		q.Until = oneOf(d.Rand, 0, 0, 5*time.Minute, 10*time.Minute)
	case k < 16:
		q.Kind, q.Step = oneOf(d.Rand, kindRange, kindRange, kindInstant), oneOf(d.Rand, time.Minute, 150*time.Second)
		q.Text = oneOf(d.Rand, d.panel(), d.panel(), d.logql.MetricQuery(d.IntN(3)), d.logql.MetricQuery(0))
		if d.IntN(6) == 0 {
			q.Window, q.Step = allWindows, day
			q.Text = rangeSelector.ReplaceAllString(d.panel(), "[1d]")
		}
	default:
		q.Kind = oneOf(d.Rand, kindLabels, kindValues, kindSeries, kindVolume, kindStats, kindFields)
		q.Text = d.logql.Selector()
		return q
	}
	if d.variety.IntN(2) == 0 {
		q.Text = selectorPattern.ReplaceAllStringFunc(q.Text, func(s string) string { return s + " " + d.search() })
	}
	// The reference evaluator does not know that keep leaves the label __tenant_id__.
	if d.IntN(10) == 0 && !strings.Contains(q.Text, "| keep") {
		q.Tenant = strings.Join(tenants, "|")
	}
	return q
}

// search draws a stage with a search, for the words and fields of the generator's lines or of the shop's.
func (d *drawer) search() string {
	if d.variety.IntN(3) > 0 {
		return d.variety.Search()
	}
	text := oneOf(d.variety.Rand, "refused", "-placed", "level:error refused", "order -level:info", "shop:s1 OR t1")
	return "| __search__=~`? " + text + "`"
}

// countQuery counts all lines of a window.
func countQuery(tenant string, window int) *Query {
	const text = "sum by (app) (count_over_time({app=~`.+`} [1m]))"
	return &Query{Kind: kindRange, Tenant: tenant, Window: window, Step: time.Minute, Text: text}
}

// panel draws a metric query as dashboards have them. Its names are those that streams, metadata and lines all use.
func (d *drawer) panel() string {
	name := oneOf(d.Rand, "level", "level", "status", "env", "n")
	label := name + oneOf(d.Rand, "", "_extracted")
	logs := d.logql.Selector() + oneOf(d.Rand, "", "", "", " |= `l`", " | drop i")
	if d.IntN(4) > 0 {
		parser := oneOf(d.Rand, "logfmt", "logfmt", "json") + oneOf(d.Rand, "", " "+name)
		if strings.HasPrefix(parser, "json") {
			logs += " |~ `^[{].*[}]$`"
		}
		logs += " | " + parser + oneOf(d.Rand, "", "", " | "+label+"!=``")
	}
	if d.IntN(4) == 0 {
		unwrap := " | unwrap " + oneOf(d.Rand, "n", "status") + " | __error__=``"
		return "sum by (app) (sum_over_time(" + logs + unwrap + " [10m]))"
	}
	return "sum by (" + label + ") (" + oneOf(d.Rand, "count", "count", "bytes") + "_over_time(" + logs + " [10m]))"
}
