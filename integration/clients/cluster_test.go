package clients

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

// forLoki3 has the blocks that Loki 3 needs in addition to harness.ClusterFile, and those for delete requests.
const forLoki3 = `
common:
  path_prefix: ${MEMBER_DIR}
  instance_addr: ${MEMBER_IP}
  ring: {instance_id: "${MEMBER_IP}", kvstore: {store: memberlist}}
limits_config:
  allow_structured_metadata: false
compactor:
  retention_enabled: true
  delete_request_store: aws
analytics:
  reporting_enabled: false
`

// plainKey is the ID and the secret of a key for S3. Loki cannot parse a URL with the harness's own key.
const plainKey = "clients"

// cluster is three members behind the gateway of docker-compose.yaml. Loki and logstore take turns on the same
// configuration file, addresses and directories.
type cluster struct {
	*harness.Cluster
	t       *testing.T
	gateway string
}

// newCluster starts S3, Redis and the gateway, but no member.
func newCluster(t *testing.T) *cluster {
	t.Helper()
	config := harness.Expand(readFile(t, harness.ClusterFile)+forLoki3,
		"    shared_store: aws\n", "", // Loki 3 rejects it.
		`join_members: ["loki-1", "loki-2", "loki-3"]`, "",
		"'0.0.0.0'", "'${MEMBER_IP}'",
	)
	// Without a region, Loki signs its requests for one that the S3 server refuses.
	inS3Block := regexp.MustCompile(`(?m)^( +)s3forcepathstyle: true$`)
	config = inS3Block.ReplaceAllString(config, "$0\n${1}region: us-east-1")
	c := &cluster{
		Cluster: &harness.Cluster{T: t, Net: harness.LoopbackNet(), File: harness.WriteConfig(t, t.TempDir(), config)},
		t:       t,
	}
	c.InBucket()
	c.S3.CreateKey(t, plainKey, plainKey)

	c.Size = 3
	for range c.Size {
		c.add()
	}
	c.startGateway()
	return c
}

// add prepares another member.
func (c *cluster) add() *harness.Process {
	p := c.Add()
	address, err := url.Parse(p.URL)
	require.NoError(c.t, err)
	p.Env = slices.Concat(p.Env, []string{
		"MEMBER_DIR=" + p.Dir,
		"MEMBER_IP=" + address.Hostname(),
		"S3_ACCESS_KEY=" + plainKey,
		"S3_SECRET_KEY=" + plainKey,
	})
	harness.SetFlags(p, "-memberlist.bind-addr=") // Loki would add this flag to the list in the file.
	logOnFailure(c.t, p, "member "+address.Hostname())
	return p
}

// startGateway starts nginx with deploy/nginx.conf, in which addresses replace the names of the containers.
func (c *cluster) startGateway() {
	address := testservers.FreeAddress(c.t)
	config := readFile(c.t, filepath.Join(harness.Root, "deploy/nginx.conf"))
	_, config, _ = strings.Cut(config, "access_log off;")
	config = config[:strings.LastIndex(config, "}")]
	config = strings.NewReplacer(
		"logstore-1:3100", strings.TrimPrefix(c.Members[0].URL, "http://"),
		"logstore-2:3100", strings.TrimPrefix(c.Members[1].URL, "http://"),
		"logstore-3:3100", strings.TrimPrefix(c.Members[2].URL, "http://"),
		"listen 3100", "listen "+address,
		" resolve;", ";",
	).Replace(config)
	testservers.StartNginx(c.t, address, config)
	c.gateway = "http://" + address
}

// startAll starts a program as all members, and waits for their ring.
func (c *cluster) startAll(program string) {
	for _, p := range c.Members {
		p.Bin = program
		p.Launch()
	}
	c.WaitRing(c.Size)
}

// stopLokis flushes and stops all members together, as docs/migration.md says.
func (c *cluster) stopLokis() {
	client := &http.Client{Timeout: time.Minute}
	statuses := make([]int, len(c.Members))
	var wg sync.WaitGroup
	for i, p := range c.Members {
		wg.Go(func() {
			if resp, err := client.Post(p.URL+"/ingester/shutdown?terminate=false", "", nil); err == nil {
				statuses[i] = resp.StatusCode
				_ = resp.Body.Close() // The status says it all.
			}
		})
	}
	wg.Wait()
	for _, status := range statuses {
		require.Equal(c.t, http.StatusNoContent, status, "Loki has flushed")
	}
	c.stopAll()
}

// stopAll sends SIGTERM to all members together, and waits for them.
func (c *cluster) stopAll() {
	for _, p := range c.Members {
		require.NoError(c.t, p.Cmd.Process.Signal(syscall.SIGTERM))
	}
	for _, p := range c.Members {
		require.Zero(c.t, p.Wait(2*time.Minute), p.Log())
	}
}

// removeLokiState removes what Loki has left on the disks and in Redis, as docs/migration.md says.
func (c *cluster) removeLokiState() {
	for _, p := range c.Members {
		for _, dir := range []string{"wal", "index", "boltdb-cache", "compactor"} {
			require.NoError(c.t, os.RemoveAll(filepath.Join(p.Dir, dir)))
		}
	}
	c.Redis.CLI(c.t, "FLUSHALL")
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// logOnFailure prints the end of a program's output if the test fails.
func logOnFailure(t *testing.T, p *harness.Process, name string) {
	t.Cleanup(func() {
		if t.Failed() && p.Done != nil {
			lines := harness.LinesOf(p.Log())
			t.Logf("%s:\n%s", name, strings.Join(lines[max(0, len(lines)-40):], "\n"))
		}
	})
}
