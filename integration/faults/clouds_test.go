package faults

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/faultproxy"
	"logstore/integration/harness/testservers"
)

// cloud is an object store other than S3, represented by its emulator.
type cloud struct {
	// name is the store's name in Loki's configuration.
	name string
	// start starts the emulator and returns its address, and a function that returns the settings of a bucket: a map in
	// YAML with {{CLOUD}} as the address of the server.
	start func(t testing.TB, buckets ...string) (address string, settings func(bucket string) string)
}

var clouds = []cloud{
	{"gcs", func(t testing.TB, buckets ...string) (string, func(string) string) {
		s := testservers.StartFakeGCS(t, buckets...)
		return s.Address, func(bucket string) string {
			return "{bucket_name: " + bucket + ", endpoint: 'http://{{CLOUD}}'}"
		}
	}},
	{"azure", func(t testing.TB, buckets ...string) (string, func(string) string) {
		s := testservers.StartAzurite(t, buckets...)
		connection := strings.Replace(s.ConnectionString(), s.Address, "{{CLOUD}}", 1)
		return s.Address, func(bucket string) string {
			return "{container_name: " + bucket + ", connection_string: '" + connection + "'}"
		}
	}},
}

// onClouds runs a test for each cloud. Without LOGSTORE_SOAK it runs only for the one named short: the acceptance suite
// of package objstore covers most of what could differ.
func onClouds(t *testing.T, short string, test func(t *testing.T, on cloud)) {
	t.Helper()
	for _, on := range clouds {
		if on.name == short || harness.Soak() {
			t.Run(on.name, func(t *testing.T) { test(t, on) })
		}
	}
}

// instead returns a configuration for one member with its local directory or S3 bucket replaced by a bucket of the
// cloud.
func (on cloud) instead(config, settings string) string {
	config = strings.NewReplacer("store: filesystem", "store: "+on.name, "store: s3", "store: "+on.name).Replace(config)
	config = regexp.MustCompile(`(?m)^  storage: {filesystem.*\n`).ReplaceAllLiteralString(config, "")
	config = regexp.MustCompile(`(?s)\n  aws:\n.*?max_retries: 3}`).ReplaceAllLiteralString(config, "\n  "+on.name+": "+settings)
	if !strings.Contains(config, settings) {
		config = strings.Replace(config, "storage_config: {", "storage_config: {"+on.name+": "+settings+", ", 1)
	}
	if !strings.Contains(config, settings) {
		config += "\nstorage_config: {" + on.name + ": " + settings + "}\n"
	}
	return config
}

// clusterOn is NewCluster with chunks, index and rules in a cloud. Cluster.Way is the proxy in front of it.
func clusterOn(t *testing.T, on cloud) *harness.Cluster {
	t.Helper()
	address, settings := on.start(t, "chunks", "rules")
	way := faultproxy.Start(t, address, 1)
	rules := "type: " + on.name + "\n    " + on.name + ": " + settings("rules")
	return clusterWith(t, way, on.name, settings("chunks"), rules)
}

// clusterOnDirectory is NewCluster with a directory that all members share.
func clusterOnDirectory(t *testing.T) *harness.Cluster {
	t.Helper()
	dir := t.TempDir()
	way := faultproxy.Start(t, "127.0.0.1:9", 1) // A proxy without a server. Nothing connects to it.
	return clusterWith(t, way, "filesystem", "{directory: "+dir+"/chunks}", "type: local\n    local: {directory: "+dir+"/rules}")
}

// clusterWith starts three members whose configuration file names another store instead of S3.
func clusterWith(t *testing.T, way *faultproxy.Proxy, store, chunks, rules string) *harness.Cluster {
	t.Helper()
	text, err := os.ReadFile(harness.ClusterFile)
	require.NoError(t, err)
	config := regexp.MustCompile(`(?s)\n  aws:\n.*?insecure: true`).ReplaceAllLiteralString(string(text), "\n  "+store+": "+chunks)
	config = regexp.MustCompile(`(?s)type: s3\n.*?insecure_skip_verify: true`).ReplaceAllLiteralString(config, rules)
	config = strings.NewReplacer("store: aws", "store: "+store, "{{CLOUD}}", way.Address).Replace(config)
	require.NotContains(t, config, "s3")
	file := filepath.Join(t.TempDir(), "cluster.yaml")
	require.NoError(t, os.WriteFile(file, []byte(config), 0o600))
	c := &harness.Cluster{T: t, Size: 3, File: file, Net: harness.LoopbackNet(), Way: way}
	c.Start()
	return c
}

// TestClusterOnClouds pushes to three members that flush repeatedly, and kills one of them meanwhile. It checks that no
// push is rejected, that no line is lost, and that every member returns every line once. With LOGSTORE_SOAK it also
// runs on S3 and on a directory.
func TestClusterOnClouds(t *testing.T) {
	t.Parallel()
	onClouds(t, "azure", func(t *testing.T, on cloud) { loseOne(t, clusterOn(t, on)) })
	if harness.Soak() {
		t.Run("s3", func(t *testing.T) { loseOne(t, harness.NewCluster(t, 3)) })
		t.Run("folder", func(t *testing.T) { loseOne(t, clusterOnDirectory(t)) })
	}
}

// loseOne is TestClusterOnClouds for one cluster.
func loseOne(t *testing.T, c *harness.Cluster) {
	t.Helper()
	l := harness.StartLoad("crash", 4, c.URLs())
	begin, third := time.Now(), harness.Pick(time.Second, 200*time.Second)
	flushing := func(until time.Duration) {
		for time.Since(begin) < until {
			c.Flush()
			time.Sleep(harness.Pick(300*time.Millisecond, 15*time.Second))
		}
	}
	flushing(third)
	c.Flush()
	c.Members[1].Kill()
	without(c, l, 1)
	flushing(2 * third)
	c.Members[1].Start()
	c.WaitRing(3)
	everybody(c, l)
	flushing(3 * third)
	l.Quiet(t, "one of three is killed", begin, false)
	harness.Eventually(t, time.Minute, "a chunk is flushed", func() bool {
		c.Flush()
		return c.Metric("loki_ingester_chunks_flushed_total") > 0
	})
	l.Everywhere(t, c.Members)
	t.Logf("%d lines", l.W.Acks())
}

// TestCrashOnClouds is a short TestCrashS3: it kills the process while its bucket fails, and checks that every
// acknowledged line is found exactly once, at the end from the bucket alone.
func TestCrashOnClouds(t *testing.T) {
	t.Parallel()
	onClouds(t, "gcs", func(t *testing.T, on cloud) {
		address, settings := on.start(t, "chunks")
		proxy := faultproxy.Start(t, address, 1)
		// The proxy lets some requests hang. The other tests keep the default timeout: an emulator on a busy machine takes
		// over a second for the requests of three members, and then every attempt would time out.
		impatient := strings.TrimSuffix(settings("chunks"), "}") + ", request_timeout: 1s}"
		config := on.instead(harness.OnS3, impatient)
		dir := t.TempDir()
		p := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, config, "{{CLOUD}}", proxy.Address))
		w := harness.NewWorkload(4)
		rounds := 2
		if harness.Soak() {
			rounds = 100
		}
		for range rounds {
			breakS3(proxy)
			p.Start()
			harness.PushFor(w, p.URL, 500*time.Millisecond)
			harness.PostFlush(p.URL)
			p.Kill()
		}
		proxy.Heal()
		p.Start()
		w.Check(t, p.URL)
		harness.WaitFlushed(t, p, time.Minute)
		require.NoError(t, p.Stop(), p.Log())
		other := t.TempDir()
		fresh := harness.NewProcess(t, other, "-config.file="+harness.WriteConfig(t, other, config, "{{CLOUD}}", address))
		fresh.Start()
		w.Check(t, fresh.URL)
	})
}

// TestFailpointsOnClouds kills the process at the failpoints of TestFailpoints and TestCompactionFailpoints. Without
// LOGSTORE_SOAK it uses only those between the upload of an object and the index that references it.
func TestFailpointsOnClouds(t *testing.T) {
	t.Parallel()
	short := []string{"ingester/stored", "shipper/uploaded"}
	onClouds(t, "gcs", func(t *testing.T, on cloud) {
		walked := 0
		for _, point := range failpoints(t) {
			if isCoveredElsewhere(point) || (!harness.Soak() && !slices.Contains(short, point)) {
				continue
			}
			walked++
			t.Run(point, func(t *testing.T) {
				t.Parallel()
				address, settings := on.start(t, "chunks")
				cloudy := func(config string) string {
					return strings.ReplaceAll(on.instead(config, settings("chunks")), "{{CLOUD}}", address)
				}
				if forCompactor(point) {
					dieCompacting(t, point, cloudy(harness.Expand(compacting, "{{STORE}}", "tsdb")))
				} else {
					diePushing(t, point, cloudy(smallChunks))
				}
			})
		}
		require.GreaterOrEqual(t, walked, len(short))
	})
}
