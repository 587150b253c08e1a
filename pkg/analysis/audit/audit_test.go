package audit

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/model"
)

// released has the lines of a day. A release has changed several services five hours before the end.
func released(t *testing.T, lim limits.Limits) *store {
	s := newLimitedStore(t, inBucket, lim)
	ago := func(d time.Duration) int64 { return s.interval.End - int64(d) }
	for d := 20 * time.Hour; d > 0; d -= 10 * time.Minute {
		isOld := d > 5*time.Hour
		s.addAt(ago(d), "shop", fmt.Sprintf(`{"%s":200,"took_ms":%d,"wait":"3ms","errors":0}`,
			choose(isOld, "status", "status_code"), int(d.Hours())))
		s.addAt(ago(d), "mailer", choose(isOld, `{"queue":"a"}`, "queue=a"))
		s.addAt(ago(d), choose(isOld, "billing", "billing-v2"), "charged")
		s.addAt(ago(d), "relay", "msg=sent delay=300 duration=40")
		s.addAt(ago(d), "crash", choose(d == 3*time.Hour, "panic: boom", `{"n":1}`))
		s.addAt(ago(d), "proxy", "up=- region=eu replies=1 timeout_ms=5 lat="+choose(isOld, "20", "20ms"))
		entry := model.Entry{Timestamp: ago(d), Line: "ok"}
		s.source.Add(serviceStream("auth", choose(isOld, "level", "severity"), "info"), entry)
		pay := serviceStream("pay", "status", "active", "code", "200", "severity", "info", "k8s_tier", "eu-web")
		s.source.Add(pay, entry)
	}
	s.addAt(ago(3*time.Hour+10*time.Second), "blip", "panic: boom")
	s.source.Add(serviceStream("pay", "level", "error"), model.Entry{Timestamp: ago(9 * time.Hour), Line: "bad"})
	for _, hours := range []time.Duration{63, 39, 15} {
		s.addAt(ago(hours*time.Hour), "backup", "done")
	}
	for d := 12 * time.Hour; d > 8*time.Hour; d -= time.Minute {
		stream := serviceStream("shop", "level", "error")
		s.source.Add(stream, model.Entry{Timestamp: ago(d), Line: fmt.Sprintf(`{"waiters":%d}`, int(d.Minutes()))})
	}
	return s
}

// audit checks a rule, in which @name stands for the selector of a service. A log query must find any line.
func (s *store) audit(expr string) Report {
	s.t.Helper()
	if expr[0] == '@' || expr[0] == '{' {
		expr = "sum(count_over_time(" + expr + " [5m])) > 0"
	}
	words := strings.Split(expr, "@")
	for i, word := range words[1:] {
		name, rest, _ := strings.Cut(word, " ")
		words[i+1] = labels.FromStrings(serviceName, name).String() + " " + rest
	}
	rule := alertOn(strings.Join(words, ""))
	rule.Options.MaxSeries = func() int { return s.maxSeries }
	out, err := Check(s.ctx, s.querier, rule, time.Unix(0, s.interval.End))
	require.NoError(s.t, err, expr)
	return out
}

func TestAuditWarnsOfBrokenRules(t *testing.T) {
	testshort.Skip(t)
	s := released(t, limits.DefaultLimits())
	for expr, want := range map[string]string{
		`@shpo |= "panic"`: `matches no stream.*service_name="shop"`,
		`{service_name=~".+|"} | __search__=~"? service:shpo"`: `matches no stream`,
		`@billing |= "refused"`:                                `no lines since 2026-03-14 03:50.*billing-v2`,
		`@shop | json | status>=500`:                           `status in them since 2026-03-14 03:50.*status_code`,
		`@shop | __search__=~"? status>=500"`:                  `status in them since`,
		`@mailer | json | queue="dead"`:                        `queue in them since.*logfmt`,
		`@shop | took_ms>1000`:                                 `not produced took_ms.*json`,
		`@shop | json | tookMs>1000`:                           `Did you mean took_ms`,
		`@shop | json t="tok_ms" | t>1000`:                     `not produced tok_ms.*Did you mean took_ms`,
		`@billing-v2 | json | code="x"`:                        `not JSON`,
		`@relay | __search__=~"? delay>10s"`:                   `delay without a unit`,
		`@relay | __search__=~"? duration>10s"`:                `duration=40 .*duration_unit`,

		`@proxy | logfmt | lat>9 | __error__=""`:              `lat in them since.*"20ms".*duration\(lat\)`,
		`@proxy | logfmt | timeout>9`:                         `Did you mean timeout_ms`,
		`@proxy | __search__=~"? timeout>9"`:                  `Did you mean timeout_ms`,
		`{service_name="shop",level="ERROR"}`:                 `Did you mean level="error"`,
		`{service_name="shop",level="err"}`:                   `Did you mean level="error"`,
		`{service_name="shop",lewel="error"}`:                 `no label lewel. Did you mean level`,
		`{service_name="pay",status="actve"}`:                 `Did you mean status="active"`,
		`{service_name="auth",level="error"}`:                 `no label level since 2026-03-14 03:50.*severity`,
		`{service_name="pay",k8s_tier="web"}`:                 `Did you mean k8s_tier="eu-web"`,
		`{service_name="pay",tier="eu-web"}`:                  `Did you mean k8s_tier`,
		`{service_name="pay",service="gone"}`:                 `matches no stream`,
		`{service_name="gone",status="active"}`:               `matches no stream`,
		`{service_name="pay",namespace="gone"}`:               `matches no stream`,
		`sum by (n) (count_over_time(@blip | json [1m])) > 9`: `failed.*JSONParserErr`,

		`max_over_time(@shop | json | unwrap size [5m]) > 1`:                `no line that reaches unwrap.*size`,
		`max_over_time(@shop | json | unwrap wait | __error__="" [5m]) > 1`: `duration\(wait\)`,
		`sum by (n) (count_over_time(@crash | json [5m])) > 9`:              `failed.*JSONParserErr.*panic: boom`,
		`count_over_time(@shop [5m]) == 0`:                                  `can never hold`,
	} {
		got := s.audit(expr)
		assert.Empty(t, got.Unchecked, expr)
		assert.Regexp(t, want, strings.Join(got.Warnings, " "), expr)
	}
}

func TestAuditSparesQuietRules(t *testing.T) {
	testshort.Skip(t)
	s := released(t, limits.DefaultLimits())
	for _, expr := range []string{
		`@shop |= "panic"`,
		`{service_name="shop",level="error"}`,
		`{service_name="relay",level="fatal"}`,
		`{service_name="shop",event="crash"}`,
		`{service_name="shop",statusCode="429"}`,
		`{service_name="pay",code="500"}`,
		`{service_name="pay",status="inactive"}`,
		`{service_name="pay",level="error"}`,
		`@proxy | logfmt | reason="OOMKilled"`,
		`@proxy | logfmt | retries>3`,
		`@proxy | logfmt | timeout="true"`,
		`@proxy | logfmt | up!="-" | up>5`,
		`max_over_time(@proxy | logfmt | up!="-" | unwrap up [5m]) > 5`,
		`max_over_time(@proxy |= "retry" | logfmt | unwrap up [5m]) > 5`,
		`@backup |= "failed"`,
		`@shop | json | waiters>1000`,
		`@shop | json | error!=""`,
		`@shop | json | status>=500 or status_code>=500`,
		`@relay | regexp "refused delay=(?P<delay>.+)" | delay>1`,
		`@relay | label_format duration_unit="s" | __search__=~"+ duration>1h"`,
		`max_over_time(@shop |= "retry" | json | unwrap attempt [5m]) > 3`,
		`absent_over_time(@gone [5m])`,
		`(sum(count_over_time(@gone [5m])) or vector(0)) == 0`,
		`sum(count_over_time(@billing [1d])) unless sum(count_over_time(@billing [5m]))`,
		`sum(count_over_time(@shop [5m])) > 99 unless sum(count_over_time(@maintenance [5m]))`,
		`sum by (zone) (rate(@shop [5m])) / sum(rate(@shop [5m])) > 2`,
	} {
		got := s.audit(expr)
		assert.Empty(t, got.Unchecked, expr)
		assert.Empty(t, got.Warnings, expr)
	}
}

func TestAuditNamesMetadataInASelector(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("shop"), "paid", "tier", "gold", "user", "ann")
	s.add(serviceStream("pay", "tier", "gold"), "paid", "user", "bob")
	for expr, want := range map[string]string{
		`{service_name="shop",tier="gold"}`:             `tier is structured metadata.*\| tier="gold"`,
		`{service_name="shop",tier!="gold"}`:            `\| tier!="gold"`,
		`{tier="gold",service_name="shop",user=~"a.*"}`: `tier is structured metadata`,
		`{user="ann"}`: `user is structured metadata`,
		`absent_over_time({service_name="shop",user="ann"}[5m])`: `user is structured metadata`,
	} {
		assert.Regexp(t, want, s.audit(expr).Warnings, expr)
	}
	for _, expr := range []string{
		`@shop | tier="gold"`,
		`{service_name="shop",tier=~".*"}`,
		`{service_name="pay",tier="gold"}`,
		`{service_name="pay",tier="silver"}`,
		`{service_name="shop",event="crash"}`,
		`{service_name="shop",env!="dev"}`,
	} {
		assert.Empty(t, s.audit(expr).Warnings, expr)
	}
}

func TestAuditReportsFacts(t *testing.T) {
	got := released(t, limits.DefaultLimits()).audit(`max_over_time(@shop | json | unwrap took_ms [5m]) > 1000`)
	require.Equal(t, []string{
		`{service_name="shop"} selects 2 streams of shop.`,
		`The last line is from 2026-03-14 08:50 UTC (10m ago).`,
		`The highest value in the last day was 20, at 2026-03-13 13:04 UTC (20h ago). The threshold is > 1000.`,
	}, got.Facts)
}

func TestAuditObeysLimits(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxQuerySeries = 3
	lim.BlockedQueries = []limits.BlockedQuery{{Pattern: ".*shpo.*", Regex: true}}
	s := released(t, lim)

	got := s.audit(`@shpo |= "panic"`)
	require.NotEmpty(t, got.Unchecked)
	require.Empty(t, got.Warnings)
	require.Empty(t, got.Facts)

	got = s.audit(`sum by (waiters) (count_over_time(@shop | json [5m])) > 0`)
	require.Regexp(t, "failed in the last day.*series", got.Warnings)
}

// shortLookback is a store whose max_query_lookback ends at a fixed time.
type shortLookback struct {
	Store
	oldest int64
}

func (s shortLookback) OldestVisible(context.Context) (int64, error) { return s.oldest, nil }

func TestAuditWithShortLookback(t *testing.T) {
	s := released(t, limits.DefaultLimits())
	now := time.Unix(0, s.interval.End)
	store := shortLookback{s.querier, now.Add(-12 * time.Hour).UnixNano()}

	got, err := Check(s.ctx, store, alertOn(`sum(rate({service_name="weekly"} [5m])) > 0`), now)
	require.NoError(t, err)
	require.Empty(t, got.Warnings)
	require.Equal(t, []string{
		`{service_name="weekly"} selects no stream in the last 12h (max_query_lookback).`,
		`It had no value in the last 12h (max_query_lookback). The threshold is > 0.`,
	}, got.Facts)

	got, err = Check(s.ctx, store, alertOn(`sum(rate({service_name="shpo"} [5m])) > 0`), now)
	require.NoError(t, err)
	require.Regexp(t, `no stream in the last 12h.*"shop"`, got.Warnings)

	for window, replayed := range map[string]string{"8h": "4h", "1d": "1m"} {
		got, err = Check(s.ctx, store, alertOn(`sum(rate({service_name="shop"} [`+window+`])) > 1e9`), now)
		require.NoError(t, err)
		require.Equal(t, "It would not have fired in the last "+replayed+" (max_query_lookback).", got.Summary)
	}
}

func TestNeverFires(t *testing.T) {
	expand := strings.NewReplacer("A", `count_over_time({app="a"} [5m])`, "B", `rate({app="b"} [5m])`).Replace
	for _, expr := range []string{
		`A == 0`, `sum by (host) (A) < 1`, `0 >= sum(A)`, `count(A) == 0`, `B < 0.001`, `A == 0 and A > 5`,
		`sum(A) / sum(B) == 0`, `sum by (host) (A) / sum(A) > 1`, `A / B > 1`, `sum by (host) (A) > vector(1)`,
		`sum by (host) (A) and on (host) sum(B)`, `sum by (app) (A) / sum by (app) (B)`,
		`absent_over_time({app="a"} [5m]) == 0`, `absent(A) > 1`, `count_over_time({app="a"} | json | n>1 [5m]) / A`,
	} {
		assert.NotEmpty(t, NeverFires(expand(expr)), expr)
	}
	for _, expr := range []string{
		`A < 2`, `A <= 1`, `A == 1`, `B < 1`, `A == bool 0`, `(sum(A) or vector(0)) == 0`, `sum(A) - sum(B) == 0`,
		`A > 3 and on () hour() >= 8 < 18`, `sum(A) and day_of_week() < 6`, `hour() > 8`,
		`A == 0 or absent(A)`, `A unless A == 0`, `stddev(A) == 0`, `A / ignoring (app) B`, `sum(A) / sum(B) < 0.5`,
		`sum by (host) (A) / on () group_left sum(A)`, `sum by (host) (A) unless sum(B)`, `sum(A) > vector(1)`,
		`sum by (host) (A) / scalar(sum(A))`, `sum_over_time({app="a"} | unwrap n [5m]) == 0`, `invalid(`,
		`absent_over_time({app="a"} [5m]) == 1`, `absent(A) > 0`, `absent(A) == bool 0`,
		`rate({app="a"} | json | keep app [5m]) / A`, `rate({app="a"} | json [5m]) / on (app) group_left A`,
		`rate({app="a"} | json | n>1 [5m]) / rate({app="a"} | json [5m])`,
	} {
		assert.Empty(t, NeverFires(expand(expr)), expr)
	}
}

func TestAuditNamesARenamedLabel(t *testing.T) {
	testshort.Skip(t)
	s := newStore(t, inBucket)
	for age := 30 * time.Hour; age > 0; age -= 10 * time.Minute {
		entry, isOld := model.Entry{Timestamp: s.interval.End - int64(age), Line: "ok"}, age > 5*time.Hour
		s.source.Add(serviceStream("shop", choose(isOld, "env", "environment"), "prod", "cluster", "prod"), entry)
		s.source.Add(serviceStream("mail", choose(isOld, "region", "pod"), choose(isOld, "eu", "mail-1")), entry)
		s.source.Add(serviceStream("auth", "stage", "test"), entry)
	}
	for selector, want := range map[string]string{
		`{service_name="shop",env="prod"}`:     `Was it renamed to environment="prod"\?$`,
		`{service_name="shop",env=~"prod|qa"}`: `Was it renamed to environment=~"prod\|qa"\?$`,
		`{env="prod"}`:                         `Was it renamed to environment="prod"\?$`,
		`{service_name="auth",env="test"}`:     `There is no label env. Was it renamed to stage="test"\?$`,
		`{service_name="mail",region="eu"}`:    `Check the shipper, or filter by a field.$`,
	} {
		assert.Regexp(t, want, strings.Join(s.audit(selector).Warnings, " "), selector)
	}
}

func TestAuditWritesSecondsAsDurations(t *testing.T) {
	s := newStore(t, inBucket)
	s.addAt(s.interval.End-int64(time.Hour), "backup", "took=565s")
	got := s.audit(`max_over_time(@backup | logfmt | unwrap duration(took) [5m]) > 7200`)
	assert.Regexp(t, `was 9m 25s, at .* The threshold is > 2h\.`, got.Facts)
}

func TestAuditWritesSharesAsPercentages(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 21 {
		s.addAt(s.interval.End-int64(time.Hour)+int64(i+1), "shop", choose(i > 0, "failed", "served"))
	}
	const share = `100 * sum(count_over_time(@shop |= "failed" [5m])) / sum(count_over_time(@shop [5m]))`
	assert.Regexp(t, `was 95 %, at .* The threshold is > 50 %\.`, s.audit(share+" > 50").Facts)
	assert.Regexp(t, `was 95.2381 %, at .* The threshold is > 95 %\.`, s.audit(share+" > 95").Facts)
}

// behindLabels has nginx's fields host and port behind labels, and a controller that names the pods of other streams.
func behindLabels(t *testing.T) *store {
	s := newStore(t, inBucket)
	for i := range 20 {
		s.add(serviceStream("nginx", "app", "nginx", "host", "web-1", "port", "80"),
			fmt.Sprintf(`{"host":%q,"port":8443,"status":200}`, choose(i%2 == 0, "shop.example", "blog.example")))
		s.add(serviceStream("api", "app", "api", "pod", fmt.Sprint("api-", i%3)), fmt.Sprintf(`{"pod":"api-%d"}`, i%3))
	}
	s.add(serviceStream("cdn"), `{"host":"shop.example"}`)
	s.add(serviceStream("cdn"), `{"host":"cdn.example"}`)
	s.add(serviceStream("controller", "pod", "controller-0"), `{"msg":"scheduled","pod":"api-1"}`)
	return s
}

func TestAuditNamesAHiddenField(t *testing.T) {
	s := behindLabels(t)
	const nginx, all = `{app="nginx"} `, `{service_name=~".+"} `
	for query, want := range map[string]bool{
		nginx + `| json | host="shop.example"`:                                           true,
		nginx + `|= "rare" | json | status>=500 and host!~"shop.*"`:                      true,
		nginx + `| json | port>1000`:                                                     true,
		nginx + `| __search__=~"? status>=500 host:shop.example"`:                        true,
		all + `| __search__=~"? app:nginx -host:shop.*"`:                                 true,
		nginx + `| json | host="web-1" | status>=500`:                                    false,
		nginx + `| json | host!=""`:                                                      false,
		nginx + `| json | host_extracted="shop.example"`:                                 false,
		nginx + `| json | label_format host=host_extracted | host="shop.example"`:        false,
		nginx + `| json | label_format host="{{.host_extracted}}" | host="shop.example"`: false,
		all + `| __search__=~"? pod:api-1"`:                                              false,
	} {
		warnings := strings.Join(s.audit(query).Warnings, "\n")
		assert.Equal(t, want, strings.Contains(warnings, "_extracted to use"), "%s: %s", query, warnings)
	}
}

func TestAuditNamesAFailedComparison(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("shop"), `{"status":"-"}`)
	s.add(serviceStream("shop"), `{"status":200}`)
	got := s.audit(`@shop | json | status>=500 | drop __error__, __error_details__`)
	assert.Empty(t, got.Unchecked)
	assert.Regexp(t, `The comparison status>=500 cannot read values such as "-"`, got.Warnings)
}
