package docs

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"logstore/integration/harness"
)

// TestDaemonSet runs the command of the DaemonSet, with a directory in place of the machine's /var.
func TestDaemonSet(t *testing.T) {
	t.Parallel()
	var set struct {
		Spec struct {
			Template struct {
				Spec struct{ Containers []struct{ Args []string } }
			}
		}
	}
	_, manifest, _ := strings.Cut(checkoutFile(t, "deploy/shipper.yaml"), "kind: DaemonSet\n")
	require.NoError(t, yaml.Unmarshal([]byte(manifest), &set))
	store, machine := harness.NewProcess(t, t.TempDir()), t.TempDir()
	store.Start()
	args := set.Spec.Template.Spec.Containers[0].Args
	args = append([]string{args[0], "-exclude=/var/log/pods/kube-system_*"}, args[1:]...)
	for i := range args {
		args[i] = harness.Expand(args[i], "/var/", machine+"/var/", "=/positions/", "="+machine+"/positions/",
			"$(NODE)", "worker-1", ":9100", "127.0.0.1:0")
	}
	shipper := harness.NewBareProcess(t, machine, args...)
	shipper.Env = []string{"LOKI_ADDR=" + store.URL}

	const uid = "0b5c7c0e-6f0a-4c55-9a43-2f1d1f6f8a11"
	web := filepath.Join(machine, "var/log/pods/shop_web-0_"+uid, "app")
	excluded := filepath.Join(machine, "var/log/pods/kube-system_dns-1_"+uid, "dns")
	write := func(dir string, records ...string) {
		require.NoError(t, os.MkdirAll(dir, 0o755))
		var text strings.Builder
		for _, record := range records {
			fmt.Fprintf(&text, "%s stdout %s\n", time.Now().UTC().Format(time.RFC3339Nano), record)
		}
		harness.WriteFile(t, dir, "0.log", text.String())
	}
	lines := func(selector string) []string {
		return harness.QueryAll(t, store.URL, selector, time.Now().Add(-time.Hour), time.Now().Add(time.Minute))
	}
	const stream = `{namespace="shop", pod="web-0", container="app", service_name="web", node="worker-1", filename=""}`

	require.NoError(t, os.MkdirAll(filepath.Join(machine, "positions"), 0o755))
	write(excluded, "F left out")
	write(web, "P a long ", "F line")
	shipper.Launch()
	harness.Eventually(t, patience, "the first line is shipped", func() bool { return len(lines(stream)) > 0 })
	require.NoError(t, shipper.Stop(), shipper.Log())

	require.NoError(t, os.Rename(filepath.Join(web, "0.log"), filepath.Join(web, "0.log.20260101-120000")))
	write(web, "F after the rotation")
	shipper.Launch()
	harness.Eventually(t, patience, "the second line is shipped", func() bool { return len(lines(stream)) > 1 })
	require.ElementsMatch(t, []string{"a long line", "after the rotation"}, lines(`{node="worker-1"}`))
}

// TestGrafanaPage sends the requests that the settings of the page cause in Grafana.
func TestGrafanaPage(t *testing.T) {
	t.Parallel()
	const page, id = "docs/grafana.md", "4bf92f3577b34da6a3ce929d0e0e4736"
	var file struct {
		Datasources []struct {
			Plain  map[string]string `yaml:"jsonData"`
			Secure map[string]string `yaml:"secureJsonData"`
		}
		DerivedFields []map[string]string `yaml:"derivedFields"`
		TracesToLogs  map[string]string   `yaml:"tracesToLogsV2"`
	}
	blocks := append(codeBlocks(t, page, "Provision the data source"), codeBlocks(t, page, "Link logs and traces")...)
	require.NoError(t, yaml.Unmarshal([]byte(strings.Join(blocks, "")), &file))

	dir := t.TempDir()
	config := harness.WriteConfig(t, dir, "common: {path_prefix: "+dir+"}\n"+codeBlocks(t, page, "Alert rules")[0])
	store := harness.NewProcess(t, dir, "-config.file="+config)
	store.Start()
	ask := func(query string, provisioned bool) (int, string) {
		target := store.URL + "/loki/api/v1/query_range?query=" + url.QueryEscape(query)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, target, http.NoBody)
		require.NoError(t, err)
		if source := file.Datasources[0]; provisioned {
			req.Header.Set(source.Plain["httpHeaderName1"], source.Secure["httpHeaderValue1"])
		}
		return harness.Do(t, http.DefaultClient, req)
	}
	const health = "vector(1)+vector(1)"
	status, _ := ask(health, false)
	require.Equal(t, http.StatusUnauthorized, status)
	status, _ = ask(health, true)
	require.Equal(t, http.StatusOK, status)

	body := fmt.Sprintf(`{"streams":[{"stream":{"app":"shop"},"values":[["%d","card refused",{%q:%q}]]}]}`,
		time.Now().Add(-time.Minute).UnixNano(), file.DerivedFields[0]["matcherRegex"], id)
	pushURL := store.URL + "/loki/api/v1/push"
	status, text := harness.Asked(t, http.DefaultClient, http.MethodPost, pushURL, "", "acme", body)
	require.Equal(t, http.StatusNoContent, status, text)
	_, text = ask(harness.Expand(file.TracesToLogs["query"], "$${__trace.traceId}", id), true)
	require.Contains(t, text, "card refused")

	inLine := regexp.MustCompile(file.DerivedFields[1]["matcherRegex"])
	for _, line := range []string{"trace_id=" + id, "traceID=" + id, `{"traceId": "` + id + `"}`} {
		require.Contains(t, inLine.FindStringSubmatch(line), id, line)
	}
}
