package deploy

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestRealMinIO uses a versioned bucket with the policy and the lifecycle rule of docs/storage.md.
func TestRealMinIO(t *testing.T) {
	if !beside(t, "minio", "mc") {
		return
	}
	const page, address = "docs/storage.md", "127.0.0.1:9000"
	dir := t.TempDir()
	t.Setenv("HOME", dir)
	t.Setenv("MINIO_ROOT_USER", "admin")
	t.Setenv("MINIO_ROOT_PASSWORD", "of-a-test")
	t.Setenv("MINIO_UPDATE", "off")
	t.Setenv("MC_HOST_s3", "http://admin:of-a-test@"+address)
	serve(t, "minio", "server", "--address", address, dir+"/objects")
	harness.Eventually(t, 2*time.Minute, "MinIO is ready", func() bool {
		status, _ := get(http.DefaultClient, "http://"+address+"/minio/health/cluster")
		return status == http.StatusOK
	})
	output(t, "mc", "mb", "s3/logs")
	policy := harness.WriteFile(t, dir, "policy.json", blockWith(t, page, "s3:DeleteObject"))
	output(t, "mc", "admin", "policy", "create", "s3", "logs", policy)
	output(t, "mc", "admin", "user", "add", "s3", "store", "store-secret")
	output(t, "mc", "admin", "policy", "attach", "s3", "logs", "--user=store")
	config := harness.WriteFile(t, dir, "loki.yaml", fmt.Sprintf(`
auth_enabled: false
common: {path_prefix: %s/data}
schema_config: {configs: [{from: 2024-01-01, store: tsdb, object_store: s3, schema: v13, index: {period: 24h}}]}
storage_config: {aws: {s3: "http://store:store-secret@%s/logs", s3forcepathstyle: true}}
`, dir, address))
	check := func() string { return output(t, harness.Binary(t), "config", "check", config) }
	require.NotContains(t, check(), "versioned")

	output(t, "mc", "version", "enable", "s3/logs")
	require.Contains(t, check(), "is versioned, and no lifecycle rule expires")
	rule := harness.WriteFile(t, dir, "rule.json", blockWith(t, page, "NoncurrentVersionExpiration"))
	output(t, "sh", "-c", `mc ilm import s3/logs <"$0"`, rule)
	require.NotContains(t, check(), "versioned")

	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Start()
	harness.Send(t, p.URL+pushPath, "application/json", harness.OnePush("in the bucket"))
	require.NoError(t, p.Stop())
	require.NotContains(t, p.Log(), "AccessDenied")
	require.Contains(t, output(t, harness.Binary(t), "check", "-grace=0s", "-config.file="+config), "1 entries")
}
