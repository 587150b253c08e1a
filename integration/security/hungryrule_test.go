package security

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestHungryRule adds rules that need too much memory, and one that does not. The former fail with an error that names
// them, and the latter is evaluated, before and after the process is killed and restarted.
// It runs alone, because it uses the same control group as TestHostileSizes.
func TestHungryRule(t *testing.T) {
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, hostileConfig, "{{DIR}}", dir))
	inGroup(t, p, 512)
	p.Start()
	post := func(r hostileRequest) {
		t.Helper()
		resp, err := http.Post(p.URL+r.path, r.contentType, strings.NewReader(string(r.body)))
		require.NoError(t, err)
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.Equal(t, 2, resp.StatusCode/100, string(text))
	}
	lines := func() {
		t.Helper()
		post(pushedJSON(streamOf(`"app":"a"`, times(2000, ",", func(i int) string { return fmt.Sprintf(`["%s","line %d"]`, nanosNow(), i) }))))
	}
	lines()
	post(hostileRequest{path: "/loki/api/v1/rules/hostile", contentType: "application/yaml", body: []byte(`
name: g
interval: 1s
rules:
- {record: hungry, expr: 'sum by (x) (count_over_time({app="a"} | label_format x=` + "`{{ repeat 20000 __line__ }}`" + ` [1h]))'}
- {record: doubled, expr: '` + strings.Repeat("label_replace(", 30) + `sum by (app) (count_over_time({app="a"}[1h]))` + strings.Repeat(`, "app", "$1$1", "app", "(.*)")`, 30) + `'}
- {record: modest, expr: 'sum(count_over_time({app="a"}[1h]))'}
`)})
	evaluated := func() {
		t.Helper()
		require.Eventually(t, func() bool {
			status, text, err := p.Get("/prometheus/api/v1/rules")
			require.NoError(t, err, "the store is gone:\n%s", p.Log())
			require.Equal(t, http.StatusOK, status)
			var answer struct {
				Data struct {
					Groups []struct {
						Rules []struct{ Name, Health, LastError string }
					}
				}
			}
			require.NoError(t, json.Unmarshal([]byte(text), &answer), text)
			health := map[string]string{}
			for _, g := range answer.Data.Groups {
				for _, r := range g.Rules {
					health[r.Name] = r.Health
					if r.Health == "err" {
						require.Contains(t, r.LastError, "needs too much memory")
					}
				}
			}
			return health["hungry"] == "err" && health["doubled"] == "err" && health["modest"] == "ok"
		}, time.Minute, 100*time.Millisecond, "no rule is evaluated")
		require.Regexp(t, `(?m)^.*(hungry).*too much memory.*$`, p.Log())
	}
	evaluated()
	p.Kill()
	p.Start()
	evaluated()
	lines()
}
