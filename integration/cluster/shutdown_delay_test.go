package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// All members are killed during shutdown_delay, so only their own records can tell that they were stopping.
func TestKillDuringTheShutdownDelayWarnsOnlyOfLostDisks(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 2, "-shutdown-delay=5m")
	pushKillAndRestart := func(line string, changeDisk func(dir string) error) {
		harness.Send(t, c.Members[0].URL+"/loki/api/v1/push", "application/json",
			fmt.Sprintf(`{"streams":[{"stream":{"app":"delay"},"values":[["%d",%q]]}]}`, time.Now().UnixNano(), line))
		for _, p := range c.Members {
			require.NoError(t, p.Cmd.Process.Signal(syscall.SIGTERM))
		}
		harness.Eventually(t, time.Minute, "the records of the stops", func() bool { return stoppingMembers(c) == 2 })
		for _, p := range c.Members {
			p.Kill()
		}
		for _, p := range c.Members {
			require.NoError(t, changeDisk(p.Dir))
			p.Launch()
		}
		c.WaitRing(2)
	}
	ask := func() string {
		status, body, err := c.Members[0].Get("/loki/api/v1/query_range?query=" + url.QueryEscape(`{app="delay"}`))
		if err != nil || status != http.StatusOK {
			return ""
		}
		return body
	}

	// The WAL treats new modes of its files like a reboot.
	pushKillAndRestart("kept line", func(dir string) error { return exec.Command("chmod", "-R", "g+r", dir).Run() })
	harness.Eventually(t, time.Minute, "the line without a warning", func() bool {
		body := ask()
		return strings.Contains(body, "kept line") && !strings.Contains(body, `"warnings"`)
	})

	wipe := func(dir string) error { return errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)) }
	pushKillAndRestart("lost line", wipe)
	harness.Eventually(t, time.Minute, "a warning", func() bool { return strings.Contains(ask(), `"warnings"`) })
	require.NotContains(t, ask(), "lost line")
}

// stoppingMembers counts the members whose latest process says in the register that it has begun to stop.
func stoppingMembers(c *harness.Cluster) (n int) {
	type process struct {
		ID          string
		Incarnation uint64
	}
	latest := map[string]process{}
	var stopping []process
	files, err := filepath.Glob(filepath.Join(c.S3.Directory("loki-chunks"), "__logstore__/placements/*.json"))
	require.NoError(c.T, err)
	for _, file := range files {
		var record struct {
			process
			Unfinished []process
		}
		text, err := os.ReadFile(file)
		if err != nil || json.Unmarshal(text, &record) != nil {
			return 0 // The member is replacing its record.
		}
		if record.Incarnation > latest[record.ID].Incarnation {
			latest[record.ID] = record.process
		}
		if slices.Contains(record.Unfinished, record.process) {
			stopping = append(stopping, record.process)
		}
	}
	for _, p := range latest {
		if slices.Contains(stopping, p) {
			n++
		}
	}
	return n
}
