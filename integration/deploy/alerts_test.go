package deploy

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/integration/harness/testservers"
	"logstore/internal/certs/certstest"
	"logstore/pkg/auth"
)

// hastyAlerts returns the alert rules without their `for` durations, and the names of the alerts.
func hastyAlerts(t *testing.T) (rules string, names []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root, "deploy/helm/logstore/files/alerts.yaml"))
	require.NoError(t, err)
	for _, m := range regexp.MustCompile(`(?m)alert: (\w+)`).FindAllSubmatch(text, -1) {
		names = append(names, string(m[1]))
	}
	rules = regexp.MustCompile(`(?m)^ +for: .*\n`).ReplaceAllString(string(text), "")
	return strings.NewReplacer("> 3600", "> 4", "[5m]) > 8", "[3s]) > 8", "[3h]", "[5s]").Replace(rules), names
}

// causes repeats faults while a test waits for the alerts that they cause.
type causes struct {
	t          *testing.T
	prometheus *testservers.Prometheus
	seen       []string
	again      []func()
}

// until repeats the faults until the alerts have fired.
func (c *causes) until(names ...string) {
	c.t.Helper()
	missing := names
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); time.Sleep(300 * time.Millisecond) {
		for _, again := range c.again {
			again()
		}
		c.seen = append(c.seen, c.prometheus.Firing(c.t)...)
		slices.Sort(c.seen)
		c.seen = slices.Compact(c.seen)
		missing = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return slices.Contains(c.seen, n) })
		if len(missing) == 0 {
			return
		}
	}
	c.t.Errorf("alerts that did not fire: %v", missing)
}

// try sends a request and ignores the response.
func try(method, address, token, contentType, body string) {
	req, err := http.NewRequest(method, address, strings.NewReader(body))
	if err != nil {
		return
	}
	req.Header.Set("Content-Type", contentType)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	if resp, err := (&http.Client{Timeout: 5 * time.Second}).Do(req); err == nil {
		_ = resp.Body.Close()
	}
}

// rulesThatFail has an alert that always fires, and a recording rule that unwraps a label without numbers.
const rulesThatFail = `groups:
- name: g
  interval: 1s
  rules:
  - {alert: Always, expr: 'vector(1)'}
  - {record: never, expr: 'sum_over_time({app="x"} | label_format v="none" | unwrap v [1h])'}
`

// TestAlertsFire causes the faults that the alerts are for, with real processes, and checks that a Prometheus with the
// alert rules fires them. The `for` durations are left out.
func TestAlertsFire(t *testing.T) {
	harness.OnlyInSoak(t, "two minutes of faults")
	rules, names := hastyAlerts(t)
	c := harness.NewCluster(t, 3, "-ruler.storage.type=local", "-ruler.storage.local.directory=rules", "-ruler.evaluation-interval=1s", "-ruler.poll-interval=1s",
		"-validation.reject-old-samples.max-age=720h", "-compactor.retention-enabled=true", "-store.retention=2000h",
		"-compactor.compaction-interval=1s", "-ingester.chunks-idle-period=1s", "-ingester.flush-check-period=500ms")
	stranger := c.Add()
	stranger.Args = append(stranger.Args, "-memberlist.cluster-label=stranger", "-store.retention=3000h")
	stranger.Launch()
	for i, p := range c.Members[:3] {
		directory := filepath.Join(p.Dir, "rules", "fake")
		require.NoError(t, os.MkdirAll(directory, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(directory, "broken.yaml"), []byte("groups: [{"), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(directory, "same.yaml"), []byte(rulesThatFail), 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(directory, fmt.Sprint("own", i, ".yaml")), []byte(strings.ReplaceAll(rulesThatFail, "name: g", fmt.Sprint("name: own", i))), 0o600))
	}
	sick, token := sickProcess(t)
	full := harness.NewProcess(t, t.TempDir(), freely...)
	full.Env = []string{"GOMEMLIMIT=100MiB", "LOGSTORE_FAILPOINTS=ingester/sealed=error"} // it stores nothing
	full.Start()
	bounded := harness.NewProcess(t, t.TempDir(), "-logstore.max-bytes=1") // Further passes would hide a stuck compactor.
	bounded.Start()
	try("POST", bounded.URL+"/loki/api/v1/push", "", "application/json", fmt.Sprintf(`{"streams":[{"stream":{"app":"x"},"values":[["%d","x"]]}]}`, time.Now().AddDate(0, 0, -3).UnixNano()))
	harness.PostFlush(bounded.URL)

	var targets []string
	for _, p := range append(c.Members[:3:3], sick, full, bounded) {
		targets = append(targets, strings.TrimPrefix(p.URL, "http://"))
	}
	x := &causes{t: t, prometheus: testservers.StartPrometheusWithRules(t, rules, targets...)}
	x.until()
	require.NotContains(t, x.seen, "LogstoreMemberUnhealthy")

	first := c.Members[0]
	x.again = append(x.again, func() {
		now := time.Now()
		try("POST", first.URL+"/loki/api/v1/push", "", "application/json", `{"streams":[{"stream":{"app":"old"},"values":[["1","x"]]}]}`)
		for day := range 12 {
			try("POST", first.URL+"/loki/api/v1/push", "", "application/json", fmt.Sprintf(`{"streams":[{"stream":{"app":"x","day":"%d"},"values":[["%d","x"]]}]}`, day, now.AddDate(0, 0, -day).UnixNano()))
		}
		try("GET", first.URL+"/loki/api/v1/query_range?query={app=%22x%22}&since=200h&direction=forward", "", "", "")
		try("POST", sick.URL+"/loki/api/v1/push", token, "application/json", harness.OnePush("x"))
		noise := make([]byte, 150_000)
		for range 30 {
			for i := range noise {
				noise[i] = byte(rand.Uint32())
			}
			try("POST", full.URL+"/loki/api/v1/push", "", "application/json", harness.OnePush(base64.StdEncoding.EncodeToString(noise)))
		}
	})
	x.until("LogstoreLinesDiscarded", "LogstoreRulesFailing", "LogstoreRulesNotShared", "LogstoreAlertsUndelivered", "LogstoreSplitByLabel",
		"LogstoreCertificateExpires", "LogstoreFileNotReloaded", "LogstoreLogsAboutToExpire", "LogstoreRetentionConflict", "LogstoreRulesNotLoaded")

	// Damage in the bucket, and a cache that hangs.
	require.Eventually(t, func() bool {
		c.Flush()
		return len(harness.FilesBelow(t, c.S3.Directory("loki-chunks"), "/index/index_")) > 0
	}, time.Minute, 200*time.Millisecond)
	damageObjects(t, c.S3.Directory("loki-chunks"))
	require.NoError(t, c.Redis.Pause())
	x.until("LogstoreCorruption", "LogstoreDamagedObjects", "LogstoreCacheDown")
	require.NoError(t, c.Redis.Resume())

	c.Way.Break(faultproxy.Rule{Fault: faultproxy.Clock(-time.Hour)})
	x.until("LogstoreClockOff")
	c.Way.Heal()
	c.Way.Break(faultproxy.Rule{Method: http.MethodPut, PathPrefix: "/loki-chunks/index/", Fault: faultproxy.Status(http.StatusForbidden, "AccessDenied", "no")})
	x.again = append(x.again, c.Flush)
	x.until("LogstoreIndexNotUploaded")
	c.Way.Heal()
	c.Way.Break(faultproxy.Rule{Match: func(r *http.Request) bool { return strings.Contains(r.URL.String(), "index") }, Fault: faultproxy.Status(http.StatusForbidden, "AccessDenied", "no")})
	x.until("LogstoreRetentionStuck")
	c.Way.Heal()
	c.Way.Break(faultproxy.Rule{Fault: faultproxy.Status(http.StatusForbidden, "AccessDenied", "no")})
	x.until("LogstoreFlushFailing", "LogstoreCompactionStuck", "LogstoreMemoryNearlyFull")
	c.Way.Heal()

	c.Members[1].Kill()
	c.Members[2].Kill()
	x.until("LogstoreMemberUnhealthy", "LogstoreMemberDown", "LogstoreDegradedWrites", "LogstoreIncompleteReads")
	// Only a bug in the store causes a panic, and the compactor is behind only after an hour. The limit of
	// open files is the machine's, often a million.
	uncaused := []string{"LogstorePanic", "LogstoreCompactorBehind", "LogstoreTooManyOpenFiles"}
	if fillDisk(t, sick) {
		x.until("LogstoreDiskNearlyFull", "LogstoreDiskFull", "LogstoreRequestErrors")
	} else {
		t.Run("full disk", func(t *testing.T) { t.Skip("needs permission to mount a small disk") })
		uncaused = append(uncaused, "LogstoreDiskNearlyFull", "LogstoreDiskFull", "LogstoreRequestErrors")
	}
	require.ElementsMatch(t, names, append(x.seen, uncaused...))
}

// damageObjects overwrites a part of each chunk, and of one index file.
func damageObjects(t *testing.T, bucket string) {
	t.Helper()
	overwrite := harness.Damages[len(harness.Damages)-1].Do
	for _, file := range harness.FilesBelow(t, bucket, "/fake/") {
		harness.Damage(t, file, overwrite)
	}
	index := harness.FilesBelow(t, bucket, "/index/index_")
	harness.Damage(t, index[0], overwrite)
}

// fillDisk fills the disk of a process. It returns false if the disk is larger than 64 MiB.
func fillDisk(t *testing.T, p *harness.Process) bool {
	t.Helper()
	var disk syscall.Statfs_t
	require.NoError(t, syscall.Statfs(p.Dir, &disk))
	if disk.Blocks*uint64(disk.Bsize) > 64<<20 {
		return false
	}
	require.NoError(t, os.WriteFile(filepath.Join(p.Dir, "ballast"), make([]byte, disk.Bavail*uint64(disk.Bsize)*97/100), 0o600))
	return true
}

// sickProcess starts a process with a certificate that expires soon and a damaged users file, on a small disk if the
// machine allows to mount one.
func sickProcess(t *testing.T) (p *harness.Process, token string) {
	t.Helper()
	dir := t.TempDir()
	_ = harness.MountDisk(t, dir, "32m")
	cert, key := certstest.NewCA(t, "ca").IssueUntil(t, "sick", time.Now().Add(72*time.Hour))
	token = auth.NewToken()
	config := `auth_enabled: true
server: {grpc_tls_config: {cert_file: cert.pem, key_file: key.pem}}
logstore: {auth: {file: users.yaml, reload_period: 100ms, open_metrics: true}}
`
	users := fmt.Sprintf("users: [{name: s, token_hashes: [%q], tenants: [a]}]\n", auth.HashToken([]byte(token)))
	for name, text := range map[string]string{"cert.pem": string(cert), "key.pem": string(key), "users.yaml": users, "logstore.yaml": config} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	p = harness.NewProcess(t, dir, "-config.file=logstore.yaml")
	p.Start()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "users.yaml"), []byte("users: [{"), 0o600))
	return p, token
}
