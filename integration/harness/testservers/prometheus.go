package testservers

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"logstore/integration/harness/needs"
)

// Prometheus is a running Prometheus with a remote write receiver.
type Prometheus struct {
	*Process
	// URL is the base URL of its HTTP server.
	URL string

	dir, path, address string
}

// StartPrometheus starts a Prometheus that scrapes the targets, given as host:port, every second. It is killed when the
// test ends.
func StartPrometheus(tb testing.TB, targets ...string) *Prometheus {
	tb.Helper()
	return StartPrometheusWithRules(tb, "groups: []\n", targets...)
}

// StartPrometheusWithRules is StartPrometheus with a rule file, whose rules are evaluated every second.
func StartPrometheusWithRules(tb testing.TB, rules string, targets ...string) *Prometheus {
	tb.Helper()
	p := &Prometheus{dir: tb.TempDir(), path: needs.Program(tb, "prometheus"), address: FreeAddress(tb)}
	if err := os.WriteFile(filepath.Join(p.dir, "rules.yml"), []byte(rules), 0o600); err != nil {
		tb.Fatal(err)
	}
	config := "global: {}\n"
	if len(targets) > 0 {
		config = "global: {scrape_interval: 1s, evaluation_interval: 1s}\nrule_files: [rules.yml]\nscrape_configs: [{job_name: test, static_configs: [{targets: ['" + strings.Join(targets, "', '") + "'], labels: {namespace: test}}]}]\n"
	}
	if err := os.WriteFile(filepath.Join(p.dir, "prometheus.yml"), []byte(config), 0o600); err != nil {
		tb.Fatal(err)
	}
	p.URL = "http://" + p.address
	p.Restart(tb)
	return p
}

// Restart starts it again after Kill, with its data.
func (p *Prometheus) Restart(tb testing.TB) {
	tb.Helper()
	p.Process = startProcess(tb, p.path, nil, "--config.file="+filepath.Join(p.dir, "prometheus.yml"),
		"--storage.tsdb.path="+filepath.Join(p.dir, "data"), "--web.listen-address="+p.address, "--web.enable-remote-write-receiver",
		"--log.level=warn")
	if err := p.waitReady(p.URL + "/-/ready"); err != nil {
		tb.Fatal(err)
	}
}

// RemoteWriteURL returns the URL of the remote write receiver.
func (p *Prometheus) RemoteWriteURL() string { return p.URL + "/api/v1/write" }

// Firing returns the names of the firing alerts.
func (p *Prometheus) Firing(tb testing.TB) []string {
	tb.Helper()
	var answer struct {
		Data struct {
			Alerts []struct {
				State  string
				Labels map[string]string
			}
		}
	}
	getJSON(tb, p.URL+"/api/v1/alerts", &answer)
	var out []string
	for _, a := range answer.Data.Alerts {
		if a.State == "firing" {
			out = append(out, a.Labels["alertname"])
		}
	}
	return out
}

// Samples returns the samples of a selector in a range that ends now, by the series' labels as JSON.
func (p *Prometheus) Samples(tb testing.TB, selector string, back time.Duration) map[string][]PromSample {
	tb.Helper()
	query := fmt.Sprintf("%s[%dms]", selector, back.Milliseconds())
	var answer struct {
		Data struct {
			Result []struct {
				Metric map[string]string
				Values [][2]any
			}
		}
	}
	getJSON(tb, p.URL+"/api/v1/query?query="+url.QueryEscape(query), &answer)
	out := map[string][]PromSample{}
	for _, series := range answer.Data.Result {
		key, err := json.Marshal(series.Metric)
		if err != nil {
			tb.Fatal(err)
		}
		for _, v := range series.Values {
			seconds, ok1 := v[0].(float64)
			text, ok2 := v[1].(string)
			if !ok1 || !ok2 {
				tb.Fatalf("unexpected sample %v", v)
			}
			out[string(key)] = append(out[string(key)], PromSample{Time: time.UnixMilli(int64(seconds*1000 + 0.5)), Value: text})
		}
	}
	return out
}

// PromSample is a sample, with its value as in Prometheus' responses.
type PromSample struct {
	Time  time.Time
	Value string
}

// Alertmanager is a running Alertmanager that sends no notifications.
type Alertmanager struct {
	*Process
	// URL is the base URL of its HTTP server.
	URL string

	dir, path, address string
}

// StartAlertmanager starts an Alertmanager. It is killed when the test ends.
func StartAlertmanager(tb testing.TB) *Alertmanager {
	tb.Helper()
	return StartAlertmanagerWith(tb, FreeAddress(tb), "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
}

// StartAlertmanagerWith starts an Alertmanager on an address, with the text of a configuration file.
func StartAlertmanagerWith(tb testing.TB, address, config string) *Alertmanager {
	tb.Helper()
	a := &Alertmanager{dir: tb.TempDir(), path: needs.Program(tb, "alertmanager"), address: address}
	if err := os.WriteFile(filepath.Join(a.dir, "alertmanager.yml"), []byte(config), 0o600); err != nil {
		tb.Fatal(err)
	}
	a.URL = "http://" + a.address
	a.Restart(tb)
	return a
}

// Restart starts it again after Kill, without its alerts.
func (a *Alertmanager) Restart(tb testing.TB) {
	tb.Helper()
	a.Process = startProcess(tb, a.path, nil, "--config.file="+filepath.Join(a.dir, "alertmanager.yml"), "--storage.path="+tb.TempDir(),
		"--web.listen-address="+a.address, "--cluster.listen-address=", "--log.level=warn")
	if err := a.waitReady(a.URL + "/-/ready"); err != nil {
		tb.Fatal(err)
	}
}

// AMAlert is an alert in a response of Alertmanager.
type AMAlert struct {
	Labels, Annotations map[string]string
	StartsAt, EndsAt    time.Time
	GeneratorURL        string
	Status              struct{ State string }
}

// Alerts returns the alerts that are not resolved.
func (a *Alertmanager) Alerts(tb testing.TB) []AMAlert {
	tb.Helper()
	var out []AMAlert
	getJSON(tb, a.URL+"/api/v2/alerts", &out)
	return out
}

func getJSON(tb testing.TB, url string, into any) {
	tb.Helper()
	resp, err := http.Get(url) //nolint:gosec // a test's own server
	if err != nil {
		tb.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("status %s: %s", resp.Status, body)
	}
	if err == nil {
		err = json.Unmarshal(body, into)
	}
	if err != nil {
		tb.Fatalf("%s: %v", url, err)
	}
}
