package mcp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/analysis/logdiff"
	"logstore/pkg/querier"
	"logstore/pkg/ruler/rules"
)

// newShop has two hours of three services. In the second hour, cart falls silent and web fails.
func newShop(t testing.TB) *store {
	const request = `10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET /cart HTTP/1.1" %d 512`
	s, web := newStore(t), service("web", "env", "prod")
	for at := -3600.0; at < 3600; at += 10 {
		user, status := []string{"ann", "ann", "bob"}[int(at+3600)/10%3], 200
		s.add(web, at, "info", fmt.Sprintf(`{"msg":"served","user":{"name":%q},"took":7}`, user))
		if at < 1800 {
			s.add(service("cart", "env", "prod"), at+1, "info", "cart was read")
		} else {
			s.add(web, at+2, "error", fmt.Sprintf("cart is unavailable after %d tries", int(at)%7))
			status = 502
		}
		if int(at)%60 == 0 {
			s.add(service("edge"), at+3, "unknown", fmt.Sprintf(request, status))
		}
	}
	return s
}

func TestListOfToolsIsSmall(t *testing.T) {
	list := newStore(t).request("tools/list", args{})
	require.Less(t, len(list), 6000)
	require.Equal(t, 7, strings.Count(string(list), `"readOnlyHint":true`))
}

func TestOverview(t *testing.T) {
	require.Equal(t, []string{
		theHour + "complete: 3 services",
		"labels: env, service_name",
		"service_name, lines, errors, first line, last line, trouble (in steps of 60s):",
		`"web" 540 180 08:00:00 08:59:52 failing since 08:30:00`,
		`"edge" 60 30 08:00:03 08:59:03 failing since 08:30:00`,
		`"cart" 180 0 08:00:01 08:29:51 silent since 08:30:00`,
	}, newShop(t).call("overview", nil))

	lines := newShop(t).call("overview", args{"query": `{service_name="cart"}`, "start": "20m"})
	require.Equal(t, `"cart" 0 0 silent since 08:30:00`, lines[len(lines)-1])
	lines = newShop(t).call("overview", args{"query": "-served"})
	require.Contains(t, lines, `"web" 180 180 08:30:02 08:59:52`, "a part of the lines shows no trouble")
}

func TestOverviewReadsDurationsWithinItsLimit(t *testing.T) {
	s := newStore(t)
	for at := -3600; at < 3600; at += 10 {
		s.add(service("find"), float64(at), "info", fmt.Sprintf("msg=done took_ms=%d", 40+900*max(0, at/1800)))
	}
	require.Contains(t, s.text("overview", nil), "slow since 08:30:00")
	s.cfg.MaxBytesRead = 1 << 10
	text := s.text("overview", nil)
	require.NotContains(t, text, "slow since")
	require.Contains(t, text, "slow services are not marked")
}

// noVolumes is the querier of a tenant with volume_enabled: false.
type noVolumes struct{ Querier }

func (noVolumes) Volume(context.Context, querier.VolumeRequest) ([]querier.Volume, error) {
	return nil, querier.ErrVolumeDisabled
}

func TestOverviewWithoutVolumes(t *testing.T) {
	s := newShop(t)
	s.deps.Querier = noVolumes{s.deps.Querier}
	require.Regexp(t, `(?s)trouble is not marked.*"web" 540 180 08:00:00 08:59:52\n`, s.text("overview", nil))
}

func TestOverviewWithoutLevels(t *testing.T) {
	s := newStore(t)
	s.add(service("cron"), 1, "unknown", "job ended")
	lines := s.call("overview", nil)
	require.Contains(t, lines, "errors are unknown for services in which no log level or HTTP request was recognized")
	require.Contains(t, lines, `"cron" 1 unknown 08:00:01 08:00:01`)
}

func TestChanged(t *testing.T) {
	s := newShop(t)
	lines := s.call("changed", nil)
	require.Contains(t, lines[0], theHour+"complete: ")
	require.Equal(t, "780 lines, compared with 780 lines of 2026-03-14T07:00:00Z to 2026-03-14T08:00:00Z", lines[1])
	require.Equal(t, `"cart" silent: all lines; 180 lines, expected 360; since 08:29:51`, lines[2])
	require.Contains(t, s.call("metric", args{"query": queriesOf(lines)[1], "points": 1})[2], "total 180")

	require.Contains(t, s.call("changed", args{"limit": 1})[0], "cut: 1 of ")
	lines = s.call("changed", args{"start": "20m", "query": "service:cart", "other_start": "2h"})
	require.Contains(t, lines[2], "silent")
	require.Contains(t, s.call("changed", args{"start": "2h"})[2], "everything is new")
}

func TestBurstWithANewNameIsNotUrgent(t *testing.T) {
	s := newStore(t)
	const failed = "job failed\nTraceback (most recent call last):\n  File \"a.py\", line 3, in run\nKeyError: "
	for at := -3600.0; at < 3600; at += 20 {
		s.add(service("job"), at, "info", "order paid")
	}
	for i := range 6 {
		s.add(service("job"), float64(-2001+3*i), "error", failed+"'price'")
		s.add(service("job"), float64(2001+3*i), "error", failed+"'city'")
	}
	require.Contains(t, s.call("changed", nil)[2], `"job" similar: error "job failed"`)
	require.Less(t, ofChange(logdiff.Related{Level: "error", Change: "similar"}).urgency, serious)
}

func TestChangedTellsOfASlowTail(t *testing.T) {
	s := newStore(t)
	for i := range 720 {
		took := 20 + i%31
		if i >= 360 && i%12 == 2 {
			took = 2000
		}
		s.add(service("web"), float64(10*i-3595), "info", fmt.Sprintf("msg=served customer=c%d took=%dms", i%12, took))
	}
	text := s.text("changed", nil)
	require.Regexp(t, `higher: took; 30 lines above [\d.]+s, was 0, typically 2s; .* with .*customer=.?c2`, text)
	require.Regexp(t, `\| took > [\d.]+s `, text)
}

func TestPatterns(t *testing.T) {
	s := newShop(t)
	lines := s.call("patterns", args{"query": "-service:edge"})
	require.Equal(t, theHour+"complete: 3 patterns", lines[0])
	require.Contains(t, lines, `180 error in "web" last at 08:59:52: "cart is unavailable after 6 tries"`)
	failures := s.call("patterns", args{"query": "level:(error OR warn)"})
	require.Contains(t, queriesOf(failures),
		`{service_name="web"} | __search__=~"? level:(error OR warn)" |> "cart is unavailable after <_> tries"`)
	for _, lines := range [][]string{lines, failures, s.call("patterns", args{"query": `level:error "after 3"`})} {
		for i, query := range queriesOf(lines) {
			count, _, _ := strings.Cut(lines[1+2*i], " ")
			require.Regexp(t, "total "+count+"$", s.call("metric", args{"query": query})[2], query)
		}
	}
}

func TestMetric(t *testing.T) {
	s := newShop(t)
	require.Equal(t, []string{
		theHour + "cut: 2 of 3 series; for more, raise limit, or aggregate them",
		"lines in the 15m before 08:15:00 08:30:00 08:45:00 09:00:00:",
		`{service_name="web"} 90 90 180 180; total 540`,
		`{service_name="cart"} 90 90 0 0; total 180`,
		`left out: {service_name="edge"}`,
	}, s.call("metric", args{"points": 4, "limit": 2}))

	// The points end with the time range, although the querier aligns its steps.
	lines := s.call("metric", args{"start": "2026-03-14T08:29:13Z", "end": "2026-03-14T08:30:13Z", "points": 2,
		"query": "service:web", "by": "level"})
	require.Equal(t, []string{`{detected_level="info"} 3 3; total 6`, `{detected_level="error"} 0 2; total 2`},
		lines[2:])

	require.Equal(t, `{status="200"} 30 0; total 30`,
		s.call("metric", args{"query": "service:edge", "by": "status", "points": 2})[2])
	require.Contains(t, s.call("metric", args{"query": `{service_name="web"} | json`})[2], "total 540")
	require.Equal(t, "{} 0.1 0.2",
		s.call("metric", args{"query": `sum(rate({service_name="web"} != "[$__auto]" [$__auto]))`, "points": 2})[2])
	require.Equal(t, "{} 540",
		s.call("metric", args{"query": `sum(count_over_time({service_name="web"}[$__range]))`, "points": 1})[2])
}

func TestMetricWithShortWindowsMissesNoSpike(t *testing.T) {
	s := newStore(t)
	for i := range 50 {
		s.add(service("web"), 1000+float64(i)/100, "error", "failed")
	}
	lines := s.call("metric", args{"query": `sum(count_over_time({service_name="web"}[10s]))`, "points": 2})
	require.Equal(t, []string{
		theHour + "complete: 1 series",
		"maximum values in the 30m before 08:30:00 09:00:00:",
		"{} 50 -",
	}, lines)
	require.Contains(t, s.call("metric", args{"query": `rate({service_name="web"}[10ms])`})[0], "sampled: ")
}

func TestFields(t *testing.T) {
	s := newShop(t)
	lines := s.call("fields", args{"query": "service:web"})
	require.Contains(t, lines, `label env: "prod"`)
	require.Contains(t, lines, "field took: int, json")
	require.Equal(t, []string{theHour + "complete: 2 values", "lines by value of user_name:", `240 "ann"`, `120 "bob"`},
		s.call("fields", args{"field": "user.name"}))
	require.Equal(t, []string{
		theHour + "cut: the first 1 value; for more, raise limit, or narrow the query",
		"lines by value of service_name:",
		`540 "web"`,
	}, s.call("fields", args{"field": "service", "limit": 1}))
}

func TestAlerts(t *testing.T) {
	s := newStore(t)
	require.Contains(t, s.refused("alerts", nil), "ruler.enable_api")
	alert := rules.AlertStatus{
		Labels:      labels.FromStrings("alertname", "Errors", "app", "web"),
		Annotations: labels.FromStrings("line", "a\nb"),
		State:       "firing",
		ActiveAt:    eight,
		Value:       "1.2e+01",
	}
	group := rules.GroupStatus{Rules: []rules.RuleStatus{
		{Name: "Errors", Query: "rate({app=\"web\"}[1m])\n  > 1 # a second\n", Alerts: &[]rules.AlertStatus{alert}},
		{Name: "Soon", Alerts: &[]rules.AlertStatus{{State: "pending"}}},
		{Name: "recorded"},
	}}
	var err error
	s.deps.Rules = func(context.Context) ([]rules.GroupStatus, []string, error) {
		return []rules.GroupStatus{group}, nil, err
	}
	require.Equal(t, []string{
		"2026-03-14T08:59:59Z to 2026-03-14T09:00:00Z, complete: 1 firing rule",
		"the current state of 2 alerting rules; start and end do not apply",
		`"Errors": 1 alert`,
		`  logql: (rate({app="web"}[1m]) > 1)`,
		`  since 08:00:00, value 12: {app="web"} {line="a\nb"}`,
	}, s.call("alerts", nil))

	*group.Rules[0].Alerts = slices.Repeat([]rules.AlertStatus{alert}, 50)
	require.Contains(t, s.call("alerts", nil)[0], "cut: 1 firing rule, long ones shortened; for more, pass a rule")
	group.Rules[1].LastError = "too many series"
	require.Regexp(t, "cut: .*the rule Soon is failing: too many series", s.call("alerts", nil)[0])
	err = errors.New("the ruler is away")
	require.Equal(t, "error: the ruler is away", s.refused("alerts", nil))
}

func TestEmptyResultNamesTheNearestValues(t *testing.T) {
	testshort.Skip(t)
	s := newShop(t)
	for query, want := range map[string]string{
		`service:catr`:                     `closest values: "cart", `,
		`{service_name=~"car"}`:            `closest values: "cart", `,
		`{service_name="web", env="prd"}`:  `no stream has env="prd"; closest values: "prod"`,
		`{enw="prod"}`:                     `no stream has the label enw; closest labels: "env"`,
		`user.name:bobb`:                   `did you mean: "user.name:bob"`,
		`level:warn`:                       `Values include error, info`,
		`{env="prod"} | took > 5`:          `took is a field, so LogQL needs the stage | json before it`,
		`{env="prod"} | json | tok > 5`:    `no line has tok; closest names: "took"`,
		`{env="prod"} |= "cart" |= "gone"`: `there are lines, but none matches |= "gone"`,
	} {
		for _, tool := range []string{"overview", "changed", "patterns", "search", "metric", "fields"} {
			require.Contains(t, strings.Join(s.call(tool, args{"query": query}), "\n"), want, "%s %s", tool, query)
		}
	}
	require.Contains(t, s.call("metric", args{"query": `rate({env="prd"}[5m])`})[1], `closest values: "prod"`)
	require.Contains(t, s.call("fields", args{"field": "call_site"})[1], "search for its value as text")
	require.Contains(t, s.call("fields", args{"field": "user_nam"})[1], `closest names: "user_name"`)
	require.Contains(t, s.call("search", args{"query": "service:cart", "start": "10m"}),
		"the last line before the time range is at 2026-03-14T08:29:51Z")
	require.Contains(t, s.call("overview", args{"end": "400d"}),
		"the first line after the time range is at 2026-03-14T07:00:00Z")
}

func TestBadCalls(t *testing.T) {
	s := newShop(t)
	f := func(tool string, a args, want string) {
		t.Helper()
		text := s.refused(tool, a)
		require.Contains(t, text, want)
		require.NotContains(t, text, "\n")
	}
	f("metric", args{"query": "sum("}, "error: parse error at line 1, col 5: unexpected end of query")
	f("metric", args{"query": "sum by (a) (rate(web[5m]))"}, "parse error")
	f("search", args{"query": `{env=}`}, "parse error at line 1, col 6")
	f("search", args{"query": `a OR`}, "expected a term")
	f("patterns", args{"query": `rate({env="prod"}[$__auto])`}, "use the metric tool")
	f("metric", args{"query": `rate({env="prod"}[1m])`, "by": "env"}, "sum by")
	f("metric", args{"query": `rate({env="prod"}[0s])`}, "error: ")
	f("search", args{"q": "a"}, `search has no argument "q"; valid arguments: context, cursor, end, limit,`)
	f("search", args{"limit": 0}, "limit must be a number of at least 1")
	f("search", args{"limit": "NaN"}, "limit must be a number")
	f("search", args{"query": []string{"a"}}, "query must be of type string")
	f("search", args{"oldest_first": "yes"}, "true or false")
	f("search", args{"max_bytes": 10}, "at least 500")
	f("search", args{"start": "noon"}, "use a time such as 2026-03-14T09:00:00Z")
	f("search", args{"end": "9999-01-01"}, "use a time")
	f("search", args{"start": "1m", "end": "2m"}, "start (2026-03-14T08:59:00Z) must be before end (")
	f("changed", args{"other_start": "1m", "other_end": "2m"}, "must be before other_end")
	f("changed", args{"start": "1h", "other_start": "90m", "other_end": "30m"}, "the baseline overlaps")
	text, failed := s.try("search", []int{1})
	require.True(t, failed, text)
}

func TestTimes(t *testing.T) {
	for _, text := range []string{
		"1h", "-60m", "now-1h", "1h ago", "2026-03-14T08:00:00Z", "2026-03-14T09:00:00+01:00", "2026-03-14 08:00:00",
		"2026-03-14T08:00", "1773475200", "1773475200.0", "1773475200000", "1773475200000000000",
	} {
		got, ok := parseTime(text, eight.Add(time.Hour))
		require.True(t, ok && got.Equal(eight), "%s: %s", text, got)
	}
	require.Contains(t, newShop(t).call("search", args{"start": eight.Unix(), "end": "now"})[0], theHour)
}

func TestCostlyCallIsRefused(t *testing.T) {
	s := newShop(t)
	s.cfg.MaxBytesRead = 10 << 10
	for _, tool := range []string{"overview", "changed", "patterns", "search", "metric", "fields"} {
		require.Regexp(t, `estimated \d+kB \(\d+ bytes\), and the limit logstore.mcp.max_bytes_read is 10`,
			s.refused(tool, args{"query": "user.name:ann served"}), tool)
		s.call(tool, args{"query": "service:edge status:502", "start": "20m"})
	}
	s.call("search", args{"query": "service:edge OR service:none", "start": "20m"})
	// The windows of a metric query reach beyond the time range.
	s.call("metric", args{"query": `rate({service_name="web"}[1m])`, "start": "5m"})
	s.refused("metric", args{"query": `rate({service_name="web"}[1h])`, "start": "5m"})
	require.Contains(t, s.text("overview", nil), `"web" 540 180 08:00:00 08:59:52 failing`, "it answers at any volume")
}
