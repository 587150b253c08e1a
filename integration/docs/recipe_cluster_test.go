package docs

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// growToThree takes a store with lines and a rule on its disk to S3 and to three members, and then loses that disk.
func growToThree(r *recipe) {
	r.store.Start()
	r.push("app=shop", time.Minute, "written alone")
	r.run(codeBlocks(r.T, alertsPage, errorsRecipe)[0])
	r.stop()
	r.run("cp logstore.yaml old.yaml")
	r.merge(startS3(r, codeBlocks(r.T, recipesPage, s3Recipe)[1]))
	r.run(r.next())
	members := startThree(r, r.next())

	r.push("app=shop", time.Second, "written together")
	r.store.Kill()
	r.run("rm -r data")
	out := r.run("export LOKI_ADDR=" + members[1].URL + "; logstore query written; logstore rules list")
	for _, want := range []string{"written alone", "written together", "errors"} {
		require.Contains(r, out, want)
	}
}

// shrinkToOne leaves one of three members, whose unflushed lines were spread over all disks.
func shrinkToOne(r *recipe) {
	const streams = 12
	r.merge(startS3(r, codeBlocks(r.T, recipesPage, s3Recipe)[1]))
	members := startThree(r, codeBlocks(r.T, recipesPage, growRecipe)[1])
	for n := range streams {
		r.push(fmt.Sprint("app=shop-", n), time.Second, "written together")
	}
	for _, m := range members[1:] {
		require.NoError(r, m.Stop(), m.Log())
	}
	r.configure(r.next())
	r.stop()
	r.store.Start()

	r.push("app=shop", time.Second, "written alone")
	out := r.run("logstore query -quiet -output=raw written")
	require.Len(r, harness.LinesOf(out), streams+1, out)
	_, err := net.Dial("tcp", "127.0.0.1:7946")
	require.Error(r, err, "the store still listens for gossip")
}

// startThree starts a cluster with the settings of growRecipe. The first member is the recipe's store.
func startThree(r *recipe, settings string) []*harness.Process {
	const hosts = "logs-1, logs-2, logs-3"
	require.Contains(r, settings, hosts)
	r.configure(strings.Replace(settings, hosts, "'127.0.0.1:7946', '127.0.0.1:7947', '127.0.0.1:7948'", 1))
	config, err := os.ReadFile(filepath.Join(r.store.Dir, "logstore.yaml"))
	require.NoError(r, err)

	// On one machine, the members need names and ports of their own.
	members := []*harness.Process{r.store}
	for n := 1; n < 3; n++ {
		m := harness.NewBareProcess(r, r.TempDir(), "-config.file=logstore.yaml",
			fmt.Sprint("-ingester.lifecycler.ID=logs-", n+1),
			fmt.Sprint("-server.http-listen-port=", 3100+n),
			fmt.Sprint("-server.grpc-listen-port=", 9095+n),
			fmt.Sprint("-memberlist.bind-port=", 7946+n),
		)
		m.URL, m.Env = fmt.Sprint("http://localhost:", 3100+n), r.store.Env
		harness.WriteFile(r.T, m.Dir, "logstore.yaml", string(config))
		members = append(members, m)
	}
	for _, m := range members {
		m.Args = append(m.Args, "-ingester.min-ready-duration=0s")
		m.Launch()
	}
	for _, m := range members {
		m.WaitReady(patience)
		harness.Eventually(r.T, patience, "the ring has three members", func() bool {
			ring := r.run("curl -sS -H 'Accept: application/json' " + m.URL + "/ring")
			return strings.Count(ring, `"state":"ACTIVE"`) == 3
		})
	}
	return members
}
