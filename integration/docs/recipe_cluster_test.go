package docs

import (
	"fmt"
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
	r.configure(r.next("logs-1, logs-2, logs-3", "'127.0.0.1:7946', '127.0.0.1:7947', '127.0.0.1:7948'"))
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

	r.push("app=shop", time.Second, "written together")
	r.store.Kill()
	r.run("rm -r data")
	out := r.run("export LOKI_ADDR=" + members[1].URL + "; logstore query written; logstore rules list")
	for _, want := range []string{"written alone", "written together", "errors"} {
		require.Contains(r, out, want)
	}
}
