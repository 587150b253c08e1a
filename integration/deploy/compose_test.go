package deploy

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestCompose checks that the files that docker-compose.yaml mounts exist, and that its members accept their
// configuration. scripts/compose-test.sh starts the containers.
func TestCompose(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(filepath.Join(harness.Root, "docker-compose.yaml"))
	require.NoError(t, err)
	mounts := regexp.MustCompile(`\./(deploy[^:"\s]*):`).FindAllSubmatch(text, -1)
	require.Greater(t, len(mounts), 5)
	for _, m := range mounts {
		_, err := os.Stat(filepath.Join(harness.Root, string(m[1])))
		require.NoError(t, err, "it is mounted")
	}
	small, err := os.ReadFile(filepath.Join(harness.Root, "deploy/try/docker-compose.yaml"))
	require.NoError(t, err)
	for _, file := range [][]byte{text, small} {
		for _, port := range regexp.MustCompile(`ports: \["([^"]*)"`).FindAllSubmatch(file, -1) {
			require.Regexp(t, `^127\.0\.0\.1:`, string(port[1]), "others may not reach a store to try out")
		}
		require.NotContains(t, string(file), "ORG_ROLE: Admin")
	}
	cmd := exec.Command(harness.Binary(t), "-config.file="+filepath.Join(harness.Root, "deploy/logstore.yaml"), "-config.expand-env=true", "-verify-config")
	cmd.Env = append(os.Environ(), "S3_URL=s3://k:s@versitygw:7070/chunks", "S3_RULES_URL=s3://k:s@versitygw:7070/rules")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Contains(t, string(out), "config is valid")
}
