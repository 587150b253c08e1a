package docs

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

const day = 24 * time.Hour

func keepLogs(r *recipe) {
	r.store.Start()
	r.push("app=shop", 31*day, "expired")
	r.push("app=shop", 29*day, "kept")
	const query = `logstore query -from=32d -to=28d '{app="shop"}'`
	require.Contains(r, r.run(query), "expired")
	r.stop()
	chunks := func() int {
		files, err := filepath.Glob(filepath.Join(r.store.Dir, "data/chunks/fake/*/*"))
		require.NoError(r, err)
		return len(files)
	}
	require.Equal(r, 2, chunks())

	r.configure(r.next())
	r.store.Args = append(r.store.Args, "-compactor.compaction-interval=200ms", "-logstore.shorten-retention-after=1s",
		"-compactor.retention-delete-delay=1ms", "-boltdb.shipper.resync-interval=100ms")
	r.store.Start()
	harness.Eventually(r.T, patience, "the old chunk is removed", func() bool { return chunks() == 1 })
	r.stop()

	r.store.Start()
	out := r.run(query)
	require.Contains(r, out, "kept")
	require.NotContains(r, out, "expired")
}

const s3Recipe = "Store in S3"

// startS3 starts a server, and returns the settings of that recipe for it.
func startS3(r *recipe, settings string) string {
	s3 := testservers.StartVersityGW(r, "my-logs")
	r.store.Env = append(r.store.Env, "AWS_ACCESS_KEY_ID="+s3.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+s3.SecretAccessKey)
	return harness.Expand(settings, "s3: {", "s3: {endpoint: 'http://"+s3.Address+"', s3forcepathstyle: true, ")
}

func storeInS3(r *recipe) {
	r.next() // TestPackagedRecipes gives the key to the service.
	r.configure(startS3(r, r.next()))
	r.store.Start()
	r.push("app=shop", time.Minute, "order paid")
	r.stop()

	r.run("rm -r data")
	r.store.Start()
	require.Contains(r, r.run("logstore query paid"), "order paid")
}

func explainQuery(r *recipe) {
	var lines strings.Builder
	at := time.Now().Add(-10 * time.Minute).Format(time.RFC3339Nano)
	for i := range 60_000 {
		fmt.Fprintf(&lines, `{"path":"/page/%d","status":%d,"order":"%x","time":%q}`+"\n",
			i%7, 500+i%5, uint64(i)*0x9e3779b97f4a7c15, at)
	}
	r.write("shop.log", lines.String())
	r.store.Start()
	r.run("logstore push -label app=shop shop.log")
	r.stop()
	r.store.Start()

	require.Regexp(r, `blocks: .*\d+ read\n(?s:.*)advice: .*\| status="503"`, r.run(r.next()))
	require.Regexp(r, `blocks: .*\d+ answered by columns`, r.run(r.next()))
}

func backUp(r *recipe) {
	const saved = "/logstore/api/v1/saved_queries"
	r.store.Start()
	r.push("app=shop", time.Minute, "order paid")
	r.run(codeBlocks(r.T, alertsPage, errorsRecipe)[0])
	harness.Request(r.T, r.store, "PUT", saved, `{"name":"payments","query":"paid"}`, 204)
	r.stop()
	r.run(r.next("-C / var/lib/logstore etc/logstore", "data *.yaml"))

	r.run("rm -r data *.yaml; mkdir restored")
	r.store.Dir = filepath.Join(r.store.Dir, "restored")
	require.Contains(r, r.run(r.next("~/", "../", " -C /", "")), "no problem found")
	r.store.Start()
	out := r.run("logstore query paid; logstore rules list")
	require.Contains(r, out, "order paid")
	require.Contains(r, out, "errors")
	require.NotContains(r, out, "missing")
	require.Contains(r, harness.Request(r.T, r.store, "GET", saved, "", 200), "payments")
}

// upgrade starts with the data that release 0.5.0 left, and with the schema of that release's configuration.
func upgrade(r *recipe) {
	data, err := filepath.Abs(filepath.Join(harness.Root, "integration/upgrade/testdata/b7d4d3b8/data.tar.gz"))
	require.NoError(r, err)
	r.run(fmt.Sprintf("tar xzf %q --no-same-owner", data))
	r.configure(r.run(`grep -E '^(auth_enabled|schema_config|  configs|  - \{from):' data/config.yaml`))
	r.store.Bin = filepath.Join(r.bin, "logstore")
	r.run(fmt.Sprintf("mv %q .", r.store.Bin))

	r.next() // TestPackagedRecipes installs the package.
	r.run(r.next("/usr/local/bin", r.bin))
	r.store.Launch()
	r.run(r.next())
	for _, app := range []string{"web", "wal"} {
		r.run("logstore query -fail-if-empty -org-id=acme -from=2026-12-20 -to=2026-12-28 '{app=\"" + app + "\"}'")
	}
}
