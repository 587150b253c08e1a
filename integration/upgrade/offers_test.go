package upgrade

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// offered returns the lines of a list of what a released version offered.
func offered(t *testing.T, name string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(releasedDirectory, name))
	require.NoError(t, err)
	return harness.LinesOf(string(text))
}

// missing returns the lines of old that are not in now.
func missing(old, now []string) []string {
	slices.Sort(now)
	return slices.DeleteFunc(slices.Clone(old), func(line string) bool {
		_, found := slices.BinarySearch(now, line)
		return found
	})
}

// TestReleasedCommands checks that every command, flag and configuration key of a released version still exists.
func TestReleasedCommands(t *testing.T) {
	t.Parallel()
	var commands []string
	for _, m := range regexp.MustCompile(`(?m)^ *"(.*)"\) words="(.*)" ;;$`).FindAllStringSubmatch(harness.Output(t, "completion", "bash"), -1) {
		for word := range strings.FieldsSeq(m[2]) {
			commands = append(commands, strings.Join(strings.Fields("logstore "+m[1]+" "+word), " "))
		}
	}
	require.Empty(t, missing(offered(t, "commands.txt"), commands), "commands or flags that disappeared")

	// The reference has a row for each key with an effect, and lists the others after their block.
	reference := harness.Output(t, "config", "reference")
	var keys []string
	for _, m := range regexp.MustCompile("(?m)^\\| `([^`]*)` \\| ").FindAllStringSubmatch(reference, -1) {
		keys = append(keys, m[1])
	}
	for _, m := range regexp.MustCompile("(?m)^- `([^`]*)`: (.*)$").FindAllStringSubmatch(reference, -1) {
		for _, name := range regexp.MustCompile("`([^`]*)`").FindAllStringSubmatch(m[2], -1) {
			keys = append(keys, m[1]+"."+name[1])
		}
	}
	require.Empty(t, missing(offered(t, "keys.txt"), keys), "keys of the configuration that disappeared")
}

// TestReleasedRoutes checks that every HTTP route and every metric of a released version still exists.
func TestReleasedRoutes(t *testing.T) {
	t.Parallel()
	dir := unpackReleased(t)
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "boltdb-shipper-cache"))) // so that tables are downloaded, and counted
	p := onReleased(t, dir)
	p.Start()
	variable := regexp.MustCompile(`{[a-z]*}`)
	for _, route := range offered(t, "routes.txt") {
		method, path, _ := strings.Cut(route, " ")
		// Without credentials an existing route returns 401 and does nothing, or 200. Others return 404 or 405.
		status, _ := harness.Asked(t, http.DefaultClient, method, p.URL+variable.ReplaceAllString(path, "x"), "", "", "")
		require.Contains(t, []int{http.StatusOK, http.StatusUnauthorized}, status, route)
	}

	// A metric with labels appears with its first event.
	const org = "acme"
	push := fmt.Sprintf(`{"streams":[{"stream":{"a":"b"},"values":[["%d","x"],["1","too old"]]}]}`, time.Now().UnixNano())
	harness.Asked(t, http.DefaultClient, http.MethodPost, p.URL+"/loki/api/v1/push", releasedOp, org, push)
	for _, q := range releasedQuestions() {
		if strings.HasPrefix(q.path, "/loki/api/v1/query") {
			harness.Asked(t, http.DefaultClient, http.MethodGet, p.URL+q.path+"?"+q.form.Encode(), releasedOp, org, "")
		}
	}
	harness.Asked(t, http.DefaultClient, http.MethodGet, p.URL+"/loki/api/v1/labels", releasedOp, org, "")
	harness.Asked(t, http.DefaultClient, http.MethodPost, p.URL+"/flush", releasedOp, org, "")
	gone := []string{"all"}
	for deadline := time.Now().Add(time.Minute); len(gone) > 0 && time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
		_, text := harness.Asked(t, http.DefaultClient, http.MethodGet, p.URL+"/metrics", releasedMetrics, "", "")
		var metrics []string
		for _, m := range regexp.MustCompile(`(?m)^# TYPE (\S+ \S+)`).FindAllStringSubmatch(text, -1) {
			metrics = append(metrics, m[1])
		}
		gone = missing(offered(t, "metrics.txt"), metrics)
	}
	require.Empty(t, gone, "metrics that disappeared")
}
