package docs

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// policedS3 is an S3 server whose buckets have the policy of the manual, with listings restricted by prefix.
type policedS3 struct {
	backend *s3mem.Backend
	url     string
	// onObjects and onBucket are the allowed actions, and prefixes the allowed listings.
	onObjects []string
	onBucket  []string
	prefixes  []string

	mu      sync.Mutex
	refused []string
}

func startPolicedS3(t *testing.T, tenants []string, buckets ...string) *policedS3 {
	const page, heading = "docs/storage.md", "Permissions on S3"
	s := &policedS3{backend: s3mem.New()}
	var policy struct {
		Statement []struct{ Action, Resource []string }
	}
	_, section, _ := strings.Cut(documents(t)[page], "## "+heading)
	block := regexp.MustCompile("(?s)```json(.*?)```").FindStringSubmatch(section)[1]
	require.NoError(t, json.Unmarshal([]byte(block), &policy))
	for _, statement := range policy.Statement {
		if strings.HasSuffix(statement.Resource[0], "/*") {
			s.onObjects = append(s.onObjects, statement.Action...)
		} else {
			s.onBucket = append(s.onBucket, statement.Action...)
		}
	}
	sentence := regexp.MustCompile("by prefix, allow (.*) and each tenant's prefix").FindStringSubmatch(section)
	require.NotNil(t, sentence)
	s.prefixes = strings.Split(strings.ReplaceAll(sentence[1], "`", ""), ", ")
	for _, tenant := range tenants {
		s.prefixes = append(s.prefixes, tenant+"/")
	}

	for _, bucket := range buckets {
		require.NoError(t, s.backend.CreateBucket(bucket))
	}
	open := gofakes3.New(s.backend, gofakes3.WithLogger(gofakes3.DiscardLog())).Server()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !s.allows(r):
			s.mu.Lock()
			s.refused = append(s.refused, r.Method+" "+r.URL.String())
			s.mu.Unlock()
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
		case r.URL.Query().Has("lifecycle"):
			http.Error(w, "<Error><Code>NoSuchLifecycleConfiguration</Code></Error>", http.StatusNotFound)
		default:
			open.ServeHTTP(w, r)
		}
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.Start()
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *policedS3) allows(r *http.Request) bool {
	mayList := func(prefix string) bool {
		return slices.Contains(s.onBucket, "s3:ListBucket") &&
			slices.ContainsFunc(s.prefixes, func(allowed string) bool { return strings.HasPrefix(prefix, allowed) })
	}
	_, key, _ := strings.Cut(r.URL.Path[1:], "/")
	switch query := r.URL.Query(); {
	case query.Has("versioning"):
		return slices.Contains(s.onBucket, "s3:GetBucketVersioning")
	case query.Has("lifecycle"):
		return slices.Contains(s.onBucket, "s3:GetLifecycleConfiguration")
	case key == "":
		return r.Method == http.MethodGet && mayList(query.Get("prefix"))
	case r.Method == http.MethodPut:
		return slices.Contains(s.onObjects, "s3:PutObject")
	case r.Method == http.MethodDelete:
		return slices.Contains(s.onObjects, "s3:DeleteObject")
	}
	// Without the permission to list a key, S3 answers 403 in place of 404. So no key may lie outside the prefixes.
	return r.Method != http.MethodPost && slices.Contains(s.onObjects, "s3:GetObject") && mayList(key)
}

// keys returns the keys below a prefix.
func (s *policedS3) keys(t *testing.T, bucket, prefix string) (keys []string) {
	below := &gofakes3.Prefix{HasPrefix: true, Prefix: prefix}
	list, err := s.backend.ListBucket(bucket, below, gofakes3.ListBucketPage{})
	require.NoError(t, err)
	for _, object := range list.Contents {
		keys = append(keys, object.Key)
	}
	return keys
}

func (s *policedS3) empty(t *testing.T, bucket, prefix string) {
	for _, key := range s.keys(t, bucket, prefix) {
		_, err := s.backend.DeleteObject(bucket, key)
		require.NoError(t, err)
	}
}

// policedConfig has an old period in a directory, which a size limit needs.
const policedConfig = `
auth_enabled: true
common: {path_prefix: data}
schema_config:
  configs:
    - {from: 2023-01-01, store: %[3]s, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}
    - {from: 2024-01-01, store: %[3]s, object_store: s3, schema: v13, index: {prefix: index_, period: 24h}}
limits_config: {reject_old_samples: false, retention_period: 30d}
storage_config:
  aws: {endpoint: %[1]q, bucketnames: %[2]s, access_key_id: a, secret_access_key: b, s3forcepathstyle: true}
  filesystem: {directory: %[2]s}
  boltdb_shipper: {resync_interval: 100ms}
  tsdb_shipper: {resync_interval: 100ms}
ruler:
  storage:
    type: s3
    s3: {endpoint: %[1]q, bucketnames: %[2]s, access_key_id: a, secret_access_key: b, s3forcepathstyle: true}
compactor: {retention_enabled: true, compaction_interval: 300ms, retention_delete_delay: 1s,
  delete_request_cancel_period: 1ms}
logstore: {shorten_retention_after: 0s, max_bytes: 1GB}
`

// TestLeastPrivilege runs the store, its compactor and all commands that use the bucket under the manual's policy.
func TestLeastPrivilege(t *testing.T) {
	t.Parallel()
	for _, index := range []string{"tsdb", "boltdb-shipper"} {
		t.Run(index, func(t *testing.T) {
			t.Parallel()
			runUnderPolicy(t, index)
		})
	}
}

func runUnderPolicy(t *testing.T, index string) {
	tenants := []string{"acme", "shop"}
	s3 := startPolicedS3(t, tenants, "logs", "other")
	dir := t.TempDir()
	configure := func(name, bucket string) {
		harness.WriteFile(t, dir, name, fmt.Sprintf(policedConfig, s3.url, bucket, index))
	}
	configure("config.yaml", "logs")
	configure("other.yaml", "other")
	const file = " -config.file=config.yaml"
	p := harness.NewProcess(t, dir, file[1:])
	try := func(line string, more ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), harness.Binary(t), append(strings.Fields(line), more...)...)
		cmd.Dir, cmd.Env = dir, append(cmd.Environ(), "LOKI_ADDR="+p.URL, "LOKI_ORG_ID=acme")
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	run := func(line string, more ...string) string {
		t.Helper()
		out, err := try(line, more...)
		require.NoError(t, err, "%s: %s", line, out)
		return out
	}
	now := time.Now()
	push := func(tenant string, age time.Duration, line string) {
		entries := []wire.PushEntry{{Timestamp: now.Add(-age).UnixNano(), Line: []byte(line)}}
		stream := wire.PushStream{Labels: fmt.Sprintf(`{app="a", line=%q}`, line), Entries: entries}
		require.NoError(t, harness.PushAs(t, p, tenant, []wire.PushStream{stream}))
	}

	run("config check config.yaml")
	p.Start()
	for _, tenant := range tenants {
		push(tenant, 2*day, "kept")
	}
	push("acme", 2*day, "secret")
	push("acme", 40*day, "expired")
	harness.WaitFlushed(t, p, patience)

	harness.WriteFile(t, dir, "web.yaml", `groups: [{name: g, rules: [{alert: A, expr: "vector(1)"}]}]`)
	run("rules set web web.yaml")
	require.Contains(t, run("rules list"), "web")
	status, body := harness.Asked(t, http.DefaultClient, http.MethodPut, p.URL+"/logstore/api/v1/saved_queries",
		"", "acme", `{"name": "all", "query": "{app=\"a\"}"}`)
	require.Equal(t, http.StatusNoContent, status, body)
	run("rules searches")
	run(`delete create -since=7d {app="a"}|="secret"`)
	harness.Eventually(t, patience, "retention and the request have removed their chunks", func() bool {
		return len(s3.keys(t, "logs", "acme/")) == 1 && strings.Contains(run("delete list"), "processed")
	})
	require.Equal(t, "kept\n", run(`query -q -o raw -since=7d {app="a"}`))
	for _, tenant := range tenants {
		harness.Eventually(t, patience, "Usage has the stored bytes", func() bool {
			return regexp.MustCompile(`"chunks": ?[1-9]`).MatchString(run("usage -json -org-id=" + tenant))
		})
	}
	run("usage -all-tenants")
	require.NoError(t, p.Stop())
	assert.NotContains(t, p.Log(), "AccessDenied")

	run("config check config.yaml")
	require.Regexp(t, `(?s)acme.*shop`, run("inspect bucket"+file))
	run("inspect index" + file + " " + now.Add(-2*day).UTC().Format(time.DateOnly))
	require.Contains(t, run("inspect chunk -lines"+file+" "+s3.keys(t, "logs", "shop/")[0]), "kept")
	require.Contains(t, run("check"+file), "no problem found")
	require.Contains(t, run("backup"+file+" backups"), "is complete")

	// A store that runs on another bucket for a while gets its lines back.
	configure("config.yaml", "other")
	p.Start()
	push("shop", time.Hour, "stray")
	harness.WaitFlushed(t, p, patience)
	require.NoError(t, p.Stop())
	configure("config.yaml", "logs")
	p.Start()
	var other []string
	harness.Eventually(t, patience, "check names the other bucket", func() bool {
		out, _ := try("check" + file)
		other = regexp.MustCompile(`-bucket='([^']*)'`).FindStringSubmatch(out)
		return other != nil
	})
	out := run("reclaim -write"+file, "-bucket="+other[1])
	require.Len(t, s3.keys(t, "logs", "shop/"), 2, out)
	require.NoError(t, p.Stop())

	s3.empty(t, "other", "")
	require.Contains(t, run("migrate -write -verify -to.config.file=other.yaml"+file), "verified")
	require.Equal(t, s3.keys(t, "logs", "shop/"), s3.keys(t, "other", "shop/"))

	// The index names the tenants if the skip indexes are lost, and the other way round.
	s3.empty(t, "other", "logstore/")
	require.Regexp(t, `(?s)acme.*shop`, run("inspect bucket -config.file=other.yaml"))
	s3.empty(t, "logs", "index/index_")
	require.Contains(t, run("rebuild-index -write"+file), "no permission to list all of")
	require.Contains(t, run("check -grace=0s"+file), "no problem found")
	require.Regexp(t, `(?s)acme.*shop`, run("inspect bucket"+file))

	// Nothing but the attempts to list the whole bucket, or the default tenant, was refused.
	s3.mu.Lock()
	defer s3.mu.Unlock()
	for _, request := range s3.refused {
		assert.Regexp(t, `^GET .*[?&]prefix=(fake%2F)?(&|$)`, request)
	}
}
