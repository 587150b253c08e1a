package main

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// panel is a metric query over parsed fields, in both languages. vlFields is for VictoriaLogs where JSON lines were split
// into fields at ingest; without it vl is for both.
type panel struct{ name, loki, vl, vlFields string }

const (
	orders = `{app="order-processor"}`
	gwJSON = gw + ` | unpack_json fields `
)

// like are queries over the same lines as the first one, in the order in which a user would run them.
var like = []panel{
	{"first query", `sum by (status) (count_over_time(` + gw + ` | json | status >= 500 [S]))`, gwJSON + `(status) | filter status:>=500 | stats by (status) count() c`, gw + ` status:>=500 | stats by (status) count() c`},
	{name: "second query"},
	{name: "third query"},
	{"another grouping", `sum by (pod) (count_over_time(` + gw + ` | json | status >= 500 [S]))`, gwJSON + `(status) | filter status:>=500 | stats by (pod) count() c`, gw + ` status:>=500 | stats by (pod) count() c`},
	{"another filter", `sum by (status) (count_over_time(` + gw + ` | json | status = 404 [S]))`, gwJSON + `(status) | filter status:=404 | stats by (status) count() c`, gw + ` status:=404 | stats by (status) count() c`},
	{name: "another range"},
	{"another field", `sum by (method) (count_over_time(` + gw + ` | json [S]))`, gwJSON + `(method) | stats by (method) count() c`, gw + ` | stats by (method) count() c`},
	{name: "the same twice more"},
	{name: "the same twice more"},
}

// dashboard has ten panels, each of which parses lines.
var dashboard = []panel{
	{"requests by status", `sum by (status) (count_over_time(` + gw + ` | json [S]))`, gwJSON + `(status) | stats by (status) count() c`, gw + ` | stats by (status) count() c`},
	{"errors", `sum(count_over_time(` + gw + ` | json | status >= 500 [S]))`, gwJSON + `(status) | filter status:>=500 | stats count() c`, gw + ` status:>=500 | stats count() c`},
	{"errors by pod", `sum by (pod) (count_over_time(` + gw + ` | json | status >= 500 [S]))`, gwJSON + `(status) | filter status:>=500 | stats by (pod) count() c`, gw + ` status:>=500 | stats by (pod) count() c`},
	{"requests by method", `sum by (method) (count_over_time(` + gw + ` | json [S]))`, gwJSON + `(method) | stats by (method) count() c`, gw + ` | stats by (method) count() c`},
	{"mean duration", `avg_over_time(` + gw + ` | json | unwrap duration_ms [S]) by (pod)`, gwJSON + `(duration_ms) | stats by (pod) avg(duration_ms) c`, gw + ` | stats by (pod) avg(duration_ms) c`},
	{"longest request", `max_over_time(` + gw + ` | json | unwrap duration_ms [S]) by (method)`, gwJSON + `(method, duration_ms) | stats by (method) max(duration_ms) c`, gw + ` | stats by (method) max(duration_ms) c`},
	{"slow requests", `sum(count_over_time(` + gw + ` | json | duration_ms > 1000 [S]))`, gwJSON + `(duration_ms) | filter duration_ms:>1000 | stats count() c`, gw + ` duration_ms:>1000 | stats count() c`},
	{"orders by warehouse", `sum by (warehouse) (count_over_time(` + orders + ` |= "order processed" | logfmt [S]))`, orders + ` "order processed" | unpack_logfmt fields (warehouse) | stats by (warehouse) count() c`, ""},
	{"slow orders", `sum(count_over_time(` + orders + ` | logfmt | duration > 500ms [S]))`, orders + ` | unpack_logfmt fields (duration) | filter duration:>500ms | stats count() c`, ""},
	{"proxy by status", `sum by (status) (count_over_time(` + nginxL + ` [S]))`, nginxV + ` | stats by (status) count() c`, ""},
}

// request returns the request for the panel's query over the range of c.
func (p *panel) request(t *target, c *qctx, step time.Duration) *request {
	if t.Dialect == "vlogs" {
		q := p.vl
		if t.Variant == "fields" && p.vlFields != "" {
			q = p.vlFields
		}
		a := c.vlArgs(q)
		a.Set("step", fmt.Sprintf("%ds", int(step.Seconds())))
		return &request{path: "/select/logsql/stats_query_range", kind: "matrix", args: a}
	}
	window := fmt.Sprintf("[%ds]", int(step.Seconds()))
	return &request{path: "/loki/api/v1/query_range", kind: "matrix", args: url.Values{
		"query": {strings.ReplaceAll(p.loki, "[S]", window)}, "step": {fmt.Sprintf("%ds", int(step.Seconds()))},
		"start": {strconv.FormatInt(c.start.Add(step).UnixNano(), 10)}, "end": {strconv.FormatInt(c.end.UnixNano(), 10)},
	}}
}

// repeatRow is the cost of one step: CPU is the CPU time until the response, Later that of background work before the
// next step.
type repeatRow struct {
	Target string  `json:"target"`
	Step   string  `json:"step"`
	Wall   float64 `json:"wall_s"`
	CPU    float64 `json:"cpu_s"`
	Later  float64 `json:"later_cpu_s"`
	Series int     `json:"series"`
}

// cmdRepeat sends similar queries over parsed fields to a new process, and then refreshes a dashboard repeatedly, each
// time 10 s later.
func cmdRepeat(args []string) error {
	var o runOpts
	fs := newFlags("repeat")
	o.register(fs)
	refreshes := fs.Int("refreshes", 8, "how often the dashboard is asked for")
	fs.Parse(args)
	m, ts, err := o.load()
	if err != nil {
		return err
	}
	if m.Source != "" {
		return fmt.Errorf("repeat parses the fields of generated lines, and %s has others", m.Source)
	}
	var rows []repeatRow
	for _, t := range ts {
		of, err := t.repeat(m, *refreshes)
		if err != nil {
			return fmt.Errorf("%s: %w", t.Name, err)
		}
		rows = append(rows, of...)
	}
	return saveJSON(o.out, "repeat.json", rows)
}

func (t *target) repeat(m *manifest, refreshes int) ([]repeatRow, error) {
	defer t.stop(syscall.SIGTERM)
	if err := t.resume(30 * time.Second); err != nil {
		return nil, err
	}
	var rows []repeatRow
	ask := func(step string, reqs ...*request) error {
		row := repeatRow{Target: t.Name, Step: step}
		for _, r := range reqs {
			mt := t.meter()
			b, code, err := t.do("GET", r.path+"?"+r.args.Encode(), nil, nil)
			u := mt.stop()
			if err == nil && code != 200 {
				err = fmt.Errorf("status %d: %.300s", code, b)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", step, err)
			}
			var reply promReply
			if err := json.Unmarshal(b, &reply); err != nil {
				return fmt.Errorf("%s: %w", step, err)
			}
			row.Series += len(reply.Data.Result)
			row.Wall += u.Wall
			row.CPU += u.Server
		}
		mt := t.meter()
		t.settle(20 * time.Second)
		row.Later = mt.stop().Server
		rows = append(rows, row)
		fmt.Printf("%-14s %-24s %8.1f ms  cpu %8.1f ms  later %8.1f ms  %d series\n", t.Name, step, row.Wall*1000, row.CPU*1000, row.Later*1000, row.Series)
		return nil
	}
	whole := newCtx(m, 0)
	span := whole.end.Sub(whole.start)
	last := like[0]
	for i, p := range like {
		c := *whole
		if p.loki == "" {
			p.loki, p.vl, p.vlFields = last.loki, last.vl, last.vlFields
		}
		if last = p; p.name == "another range" {
			c.start, c.end = c.start.Add(span/10), c.end.Add(-span/10)
		}
		c.end = c.end.Add(time.Duration(i) * time.Second) // so that no results cache has the response
		if err := ask(p.name, p.request(t, &c, whole.step(0))); err != nil {
			return nil, err
		}
	}
	for i := range refreshes {
		c := *whole
		back := time.Duration(refreshes-i) * 10 * time.Second
		c.start, c.end = c.start.Add(-back), c.end.Add(-back)
		var reqs []*request
		for k := range dashboard {
			reqs = append(reqs, dashboard[k].request(t, &c, whole.step(0)))
		}
		if err := ask(fmt.Sprintf("dashboard, refresh %d", i+1), reqs...); err != nil {
			return nil, err
		}
	}
	return rows, nil
}
