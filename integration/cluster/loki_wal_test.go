package cluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestAllMembersKnowTheWALsOfLoki gives two members the same log of Loki. One of the copies also has a damaged segment.
func TestAllMembersKnowTheWALsOfLoki(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 3, "-distributor.replication-factor=3")
	written := time.Unix(1798561152, 0)
	check := func(wantLines int, wantWarning bool) {
		for _, p := range c.Members {
			harness.Eventually(t, time.Minute, "the member has the lines and the warning", func() bool {
				lines, warned := harness.QueryAllOnce(t, p.URL, `{app=~"a.*"}`,
					written.Add(-time.Hour), written.Add(time.Hour))
				return len(lines) == wantLines && warned == wantWarning
			})
		}
	}
	check(0, false)

	damaged := ""
	for i, p := range c.Members[:2] {
		require.NoError(t, p.Stop())
		dir := filepath.Join(p.Dir, "loki-wal")
		require.NoError(t, os.Mkdir(dir, 0o755))
		require.NoError(t, exec.Command("tar", "-C", dir, "--strip-components=3",
			"-xzf", "../testdata/loki-wal.tar.gz", "./kill/wal").Run())
		if i == 1 {
			damaged = harness.WriteFile(t, dir, "00000001", "x")
		}
		p.Args = append(p.Args, "-ingester.wal-dir="+dir)
		p.Start()
		c.WaitRing(3)
		check(6, i == 1)
	}
	require.NoError(t, os.Remove(damaged))
	check(6, false)
}
