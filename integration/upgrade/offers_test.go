package upgrade

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// listed returns the lines of a list of the release.
func (r *release) listed(t *testing.T, name string) []string {
	t.Helper()
	return strings.FieldsFunc(r.read(t, name), func(c rune) bool { return c == '\n' })
}

// record replaces a list of the release if -update is set.
func (r *release) record(t *testing.T, name string, list []string) {
	t.Helper()
	var text strings.Builder
	for _, line := range slices.Compact(slices.Sorted(slices.Values(list))) {
		text.WriteString(line + "\n")
	}
	r.recorded(t, name, text.String())
}

// missing returns the lines of old that are not in now.
func missing(old, now []string) []string {
	now = slices.Sorted(slices.Values(now))
	return slices.DeleteFunc(slices.Clone(old), func(line string) bool {
		_, found := slices.BinarySearch(now, line)
		return found
	})
}

// TestReleasedCommands checks that every command, flag and configuration key of the last release still exists.
func TestReleasedCommands(t *testing.T) {
	t.Parallel()
	var commands []string
	completion := harness.Output(t, "completion", "bash")
	for _, m := range regexp.MustCompile(`(?m)^ *"(.*)"\) words="(.*)" ;;$`).FindAllStringSubmatch(completion, -1) {
		for word := range strings.FieldsSeq(m[2]) {
			commands = append(commands, strings.Join(strings.Fields("logstore "+m[1]+" "+word), " "))
		}
	}

	// The reference has a row for each key with an effect, and lists the others after their block.
	reference := harness.Output(t, "config", "reference")
	var keys []string
	for _, m := range regexp.MustCompile("(?m)^\\| `([^`]*)` \\| ").FindAllStringSubmatch(reference, -1) {
		if !strings.Contains(m[1], ": ") { // Such a row is about one value of a key.
			keys = append(keys, m[1])
		}
	}
	for _, m := range regexp.MustCompile("(?m)^- `([^`]*)`: (.*)$").FindAllStringSubmatch(reference, -1) {
		for _, name := range regexp.MustCompile("`([^`]*)`").FindAllStringSubmatch(m[2], -1) {
			keys = append(keys, m[1]+"."+name[1])
		}
	}

	r := lastRelease
	for name, now := range map[string][]string{"commands.txt": commands, "keys.txt": keys} {
		r.record(t, name, now)
		assert.Empty(t, missing(r.listed(t, name), now), "these lines of %s disappeared", r.path(name))
	}
}

// TestReleasedRoutes checks that every HTTP route and every metric of the last release still exists, and every value
// of the labels by which dashboards select series.
func TestReleasedRoutes(t *testing.T) {
	t.Parallel()
	r := lastRelease
	s := newStore(t, r)
	for _, cache := range []string{"boltdb-shipper-cache", "tsdb-shipper-cache"} {
		require.NoError(t, os.RemoveAll(filepath.Join(s.dir, cache))) // so that tables are downloaded, and counted
	}
	s.start()
	variable := regexp.MustCompile(`{[a-z]*}`)
	for _, route := range r.listed(t, "routes.txt") {
		method, path, _ := strings.Cut(route, " ")
		// Without credentials an existing route returns 401 and does nothing, or 200. Others return 404 or 405.
		target := s.URL + variable.ReplaceAllString(path, "x")
		status, _ := harness.Asked(t, http.DefaultClient, method, target, "", "", "")
		assert.Contains(t, []int{http.StatusOK, http.StatusUnauthorized}, status, route)
	}

	causeEvents(s)
	if *update {
		time.Sleep(10 * time.Second) // Periodic tasks have their first events meanwhile.
		metrics, labels := exported(s)
		r.record(t, "metrics.txt", metrics)
		r.record(t, "labels.txt", labels)
	}
	want := append(r.listed(t, "metrics.txt"), r.listed(t, "labels.txt")...)
	if runtime.GOOS != "linux" {
		// Only Linux reports the resources of the process and the space of disks.
		want = slices.DeleteFunc(want, func(line string) bool {
			return strings.HasPrefix(line, "process_") || strings.HasPrefix(line, "logstore_disk_")
		})
	}
	gone := want
	for end := time.Now().Add(time.Minute); len(gone) > 0 && time.Now().Before(end); {
		time.Sleep(200 * time.Millisecond)
		gone = missing(want, slices.Concat(exported(s)))
	}
	require.Empty(t, gone, "metrics or label values that disappeared")
}

// causeEvents pushes, queries and flushes, because a metric with labels appears with its first event.
func causeEvents(s *store) {
	s.t.Helper()
	who := caller{"op:correct horse", "acme"}
	push := fmt.Sprintf(`{"streams":[{"stream":{"a":"b"},"values":[["%d","x"],["1","too old"]]}]}`,
		time.Now().UnixNano())
	harness.Asked(s.t, http.DefaultClient, http.MethodPost, s.URL+"/loki/api/v1/push", who.user, who.tenant, push)
	for _, query := range []string{
		`{app="web"} |= "warn"`,
		`sum(rate({app="api"}[1h]))`,
		`{app="web"} | json | status=500`,
	} {
		s.get(who, "/loki/api/v1/query_range", s.span("query", query)...)
		s.get(who, "/loki/api/v1/query_range", "query", query)
	}
	for i := range int64(3) { // A repeated query builds columns. Its time differs, so that no cache answers it.
		s.get(who, "/loki/api/v1/query", "time", seconds(s.release.end+i),
			"query", `sum(count_over_time({app="web"} | json | status=500 [7d]))`)
	}
	s.get(who, "/loki/api/v1/labels")
	harness.Asked(s.t, http.DefaultClient, http.MethodPost, s.URL+"/flush", who.user, who.tenant, "")
}

var (
	metricType     = regexp.MustCompile(`^# TYPE (\S+ \S+)`)
	selectingLabel = regexp.MustCompile(`[{,]((?:route|operation|name)="[^"]*")`)
)

// exported returns the metrics of the store with their types, and with the values of their selecting labels.
func exported(s *store) (metrics, labels []string) {
	s.t.Helper()
	_, text := s.get(caller{user: prometheus}, "/metrics")
	return exportedIn(text, selectingLabel)
}

// exportedIn is exported for the text of /metrics, and the labels that a pattern finds.
func exportedIn(text string, label *regexp.Regexp) (metrics, labels []string) {
	for line := range strings.Lines(text) {
		if m := metricType.FindStringSubmatch(line); m != nil {
			metrics = append(metrics, m[1])
		}
		name, _, _ := strings.Cut(line, "{")
		if strings.HasPrefix(name, "#") || strings.HasSuffix(name, "_bucket") || strings.HasSuffix(name, "_sum") {
			continue
		}
		for _, m := range label.FindAllStringSubmatch(line, -1) {
			labels = append(labels, name+" "+m[1])
		}
	}
	return metrics, labels
}
