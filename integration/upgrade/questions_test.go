package upgrade

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// These are the users of all released data, as name and password or as a token.
const (
	ann        = "ann:correct horse"
	prometheus = "prom:correct horse"
	ben        = "lgs_eIvTlu1Njr0GYBU-FhTUHVUSF06Bdl2xfgqyO3mSuKc"
	operator   = "lgs_Zhw5azfQ-t7C3SB_OB_akIRW3KL8uddCBVpX-UzMTlY"
	shipper    = "lgs_WKe4YUF-42MfDawtpMRLs6LMonwjjCbesUKP9yo2FsE"
)

// caller is the user and the tenant of a request. Either may be empty.
type caller struct {
	user   string
	tenant string
}

var (
	acme = caller{ann, "acme"}
	beta = caller{ben, "beta"}
)

// A filter selects the part of a response that must not change. Except for the first two, filters are programs of jq.
const (
	statusOnly = "status only"
	wholeText  = "whole text"

	samples     = `.data.result | map([.metric, .values]) | sort`
	eachSeries  = samples + ` | .[]`
	lines       = `.data.result | map(.stream as $s | .values[] | [.[0], .[1], $s]) | sort`
	eachLine    = lines + ` | .[]`
	lineCount   = `.data.result | map(.values | length) | add`
	streams     = `.data.result | map(.metric) | sort`
	deleteItems = `map([.query, .start_time, .end_time, .request_id, .created_at]) | sort`
)

const (
	day = 86400
	// daily is the step of queries that return a sample for each day.
	daily      = "86400"
	linesByDay = `sum by (app) (count_over_time({app=~".+"}[1d]))`
	quantiles  = `quantile_over_time(0.9, {app="api"} | logfmt | unwrap duration(took) [1d]) by (pod)`
)

func seconds(t int64) string { return strconv.FormatInt(t, 10) }

// get sends a request with parameters, which are names and values in turn.
func (s *store) get(who caller, path string, params ...string) (status int, body string) {
	s.t.Helper()
	form := url.Values{}
	for i := 0; i < len(params); i += 2 {
		form.Set(params[i], params[i+1])
	}
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.URL+path+"?"+form.Encode(), nil)
	require.NoError(s.t, err)
	if name, password, ok := strings.Cut(who.user, ":"); ok {
		req.SetBasicAuth(name, password)
	} else if who.user != "" {
		req.Header.Set("Authorization", "Bearer "+who.user)
	}
	if who.tenant != "" {
		req.Header.Set("X-Scope-OrgID", who.tenant)
	}
	if path == "/ring" {
		req.Header.Set("Accept", "application/json")
	}
	return harness.Do(s.t, &http.Client{Timeout: 2 * time.Minute}, req)
}

// jq applies a filter to a response. The output has one line for each result, with sorted keys.
func (s *store) jq(filter, body string) string {
	s.t.Helper()
	cmd := exec.Command(needs.Program(s.t, "jq"), "--compact-output", "--sort-keys", filter)
	cmd.Stdin = strings.NewReader(body)
	out, err := cmd.CombinedOutput()
	require.NoError(s.t, err, "jq %s: %s\nThe response was: %.1000s", filter, out, body)
	return string(out)
}

// span puts the bounds of the released data before other parameters.
func (s *store) span(params ...string) []string {
	return append([]string{"start", seconds(s.release.start), "end", seconds(s.release.end)}, params...)
}

// deliveryWarning matches the comments about undelivered alerts in a listing of rules. They depend on the present time.
var deliveryWarning = regexp.MustCompile(`(?m)^# Warning: notifications (are|were) not delivered .*\n`)

// ask writes the status of a response to the transcript, and the part of the body that the filter selects.
func (s *store) ask(name string, who caller, filter, path string, params ...string) {
	s.t.Helper()
	status, body := s.get(who, path, params...)
	fmt.Fprintf(&s.transcript, "== %s: %d\n", name, status)
	switch filter {
	case statusOnly:
	case wholeText:
		s.transcript.WriteString(deliveryWarning.ReplaceAllString(body, "") + "\n")
	default:
		s.filtered(filter, body, func(result string) string { return result })
	}
}

// withLevels keeps all lines, and asks for their levels. The releases also return them unasked in periods before v13.
const withLevels = ` | detected_level=~".*"`

// query asks a range query over all released data.
func (s *store) query(name string, who caller, filter, query string, params ...string) {
	s.t.Helper()
	if strings.Contains(filter, ".stream") {
		query += withLevels
	}
	s.ask(name, who, filter, "/loki/api/v1/query_range", append(s.span("query", query), params...)...)
}

// instant asks an instant query.
func (s *store) instant(name string, who caller, query string, at int64) {
	s.t.Helper()
	s.ask(name, who, `.data.result | map([.metric, .value]) | sort`, "/loki/api/v1/query",
		"query", query, "time", seconds(at))
}

// allLines writes the number and the hash of the lines of each app, with their timestamps and labels.
func (s *store) allLines(tenant string, apps ...string) {
	s.t.Helper()
	limit := "5000"
	if tenant == "beta" {
		limit = "77" // This tenant has a limit of its own.
	}
	for _, app := range apps {
		status, body := s.get(caller{operator, tenant}, "/loki/api/v1/query_range",
			s.span("query", `{app="`+app+`"}`+withLevels, "limit", limit)...)
		s.filtered(eachLine, body, func(text string) string {
			hash := sha256.Sum256([]byte(text))
			return fmt.Sprintf("== all lines of %s, %s: %d %d lines, %x\n",
				tenant, app, status, strings.Count(text, "\n"), hash[:16])
		})
	}
}

// labels asks for the label names, except that of the line that the test pushes, and for the values of one label.
func (s *store) labels() {
	s.t.Helper()
	s.ask("labels", acme, `.data - ["team"]`, "/loki/api/v1/labels", s.span()...)
	s.ask("label values", acme, `.data`, "/loki/api/v1/label/app/values", s.span()...)
}

// deletedLines asks for the lines of a delete request that was carried out, and for the same lines of another tenant.
func (s *store) deletedLines() {
	s.t.Helper()
	s.query("deleted and carried out", acme, lines, `{app="web"} |= "secret-"`)
	s.query("the same lines of another tenant", beta, lineCount, `{app="web"} |= "secret-"`, "limit", "50")
}

// metrics writes the series that begin with a match of the pattern.
func (s *store) metrics(name, pattern string) {
	s.t.Helper()
	status, body := s.get(caller{user: prometheus}, "/metrics")
	fmt.Fprintf(&s.transcript, "== %s: %d\n", name, status)
	s.transcript.WriteString(strings.Join(regexp.MustCompile(`(?m)^`+pattern+`.*\n`).FindAllString(body, -1), ""))
}

// alerts waits until the rules have been evaluated to so many alerts, of which one fires, and asks for the alerts.
func (s *store) alerts(name string, count int) {
	s.t.Helper()
	const path = "/prometheus/api/v1/alerts"
	harness.Eventually(s.t, time.Minute, name, func() bool {
		_, body := s.get(acme, path)
		return strings.Count(body, `"alertname"`) >= count && strings.Contains(body, `"firing"`)
	})
	const filter = `.data.alerts
		| map([.labels, .annotations, .state, if .state == "firing" then .activeAt else null end]) | sort`
	s.ask(name, acme, filter, path)
}

// refusals sends requests that the users file of the release does not allow.
func (s *store) refusals() {
	s.t.Helper()
	s.ask("no credentials", caller{tenant: "acme"}, statusOnly, "/loki/api/v1/labels", s.span()...)
	s.ask("another's tenant", caller{ann, "beta"}, statusOnly, "/loki/api/v1/labels", s.span()...)
	s.ask("a scope that is missing", acme, statusOnly, "/config")
}

// deletesAndTokens asks for the progress of the delete requests, and for the tokens of the member in the ring.
func (s *store) deletesAndTokens() {
	s.t.Helper()
	s.ask("how far delete requests are", acme, `map([.query, .status]) | sort`, "/loki/api/v1/delete")
	s.ask("tokens of the member", caller{user: operator}, `.shards[] | select(.id == "one") | .tokens | [length, add]`,
		"/ring")
}

// pendingSamples asks how many recorded samples the write-ahead log of the ruler still has to send.
func (s *store) pendingSamples() {
	s.t.Helper()
	s.metrics("recorded samples that wait for their receiver",
		`loki_ruler_wal_prometheus_remote_storage_samples_pending\{.*user="beta"`)
}

// corruptions asks whether a write-ahead log was found damaged.
func (s *store) corruptions() {
	s.t.Helper()
	s.metrics("damage in logs", `loki_(ingester|ruler)_wal_corruptions_total`)
}

// finishedDeletes waits until the compactor has carried out all delete requests, and asks for their status.
func (s *store) finishedDeletes() {
	s.t.Helper()
	const name, path = "how far delete requests are at the end", "/loki/api/v1/delete"
	harness.Eventually(s.t, 3*time.Minute, "all delete requests are processed", func() bool {
		_, body := s.get(acme, path)
		return !strings.Contains(body, "Complete") && !strings.Contains(body, `"received"`)
	})
	s.ask(name, acme, `map(.status)`, path)
}
