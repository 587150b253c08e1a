package completeness

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// copyDisk replaces the disk of one name by a copy of the disk of another name.
func (c *testCluster) copyDisk(from, to string) {
	c.wipe(to)
	require.NoError(c.t, os.CopyFS(filepath.Join(c.dir, to), os.DirFS(filepath.Join(c.dir, from))))
}

// halt stops a member without a flush.
func (c *testCluster) halt(id string) {
	identity := c.running[id].deps.WAL
	c.kill(id)
	identity.Close()
}

func (c *testCluster) restart(ids ...string) {
	for _, id := range ids {
		c.kill(id)
		c.start(id)
	}
}

func (c *testCluster) loseWAL(id string) {
	c.kill(id)
	require.NoError(c.t, os.RemoveAll(filepath.Join(c.dir, id, "wal")))
	c.start(id)
}

func TestLogsThatTheRegisterDoesNotDescribe(t *testing.T) {
	thenTwoDie := func(name string, play func(c *testCluster), want string) history {
		return history{name, func(c *testCluster) { play(c); pass(time.Minute); c.kill("b", "d") }, want}
	}
	takeOver := func(c *testCluster, ids ...string) {
		c.start(ids...)
		c.change(func() { c.unlistLocked("a") })
	}
	checkHistories(t, []history{
		thenTwoDie("the log is removed", func(c *testCluster) { c.loseWAL("a") }, WarnTooMany),
		thenTwoDie("the log is removed in an outage", func(c *testCluster) {
			c.setOffline("a", true)
			c.loseWAL("a")
			c.setOffline("a", false)
			c.restart("a")
		}, WarnTooMany),
		thenTwoDie("the other holders flush", func(c *testCluster) {
			c.loseWAL("a")
			c.flush("b", "d")
		}, complete),
		thenTwoDie("an empty log is removed", func(c *testCluster) {
			c.leave("a")
			require.NoError(c.t, os.RemoveAll(filepath.Join(c.dir, "a", "wal")))
			c.start("a")
		}, complete),
		thenTwoDie("the log is damaged", func(c *testCluster) { c.running["a"].LoseWAL(c.t.Context()) }, WarnTooMany),
		thenTwoDie("a backup is restored", func(c *testCluster) {
			c.halt("a")
			c.copyDisk("a", "backup")
			c.start("a")
			c.halt("a")
			c.copyDisk("backup", "a")
			c.start("a")
		}, WarnTooMany),
		thenTwoDie("a snapshot of the blocks is restored", func(c *testCluster) {
			path := filepath.Join(c.dir, "a", "wal", "identity")
			snapshot, err := os.ReadFile(path)
			require.NoError(c.t, err)
			c.running["a"].writeNote() // It advances the position, as a push does.
			pass(heartbeatPeriod)
			c.kill("a")
			require.NoError(c.t, os.WriteFile(path, snapshot, 0o600))
			c.start("a")
		}, WarnTooMany),
		thenTwoDie("a clone takes over", func(c *testCluster) {
			c.copyDisk("a", "e")
			c.kill("a")
			takeOver(c, "e")
		}, WarnTooMany),
		thenTwoDie("a closed log moves to another name", func(c *testCluster) {
			c.halt("a")
			c.copyDisk("a", "e")
			takeOver(c, "e")
			c.restart("e")
		}, complete),
		thenTwoDie("one of two clones is removed", func(c *testCluster) {
			c.halt("a")
			c.copyDisk("a", "e")
			c.copyDisk("a", "f")
			takeOver(c, "e", "f")
			c.remove("e")
		}, WarnTooMany),
		{"the empty log of a holder does not end a placement", func(c *testCluster) {
			c.write("d", "a", "b")
			c.loseWAL("a")
			c.flush("a")
			c.kill("b")
		}, WarnUnreplicated},
	})
}

func TestSingleStoreBecomesAMember(t *testing.T) {
	join := func(c *testCluster) {
		c.configure = func(cfg *Config, deps *Deps) { cfg.File, cfg.Factor, deps.Bucket = "", 1, nil }
		c.start("e")
		c.configure = nil
		c.restart("e", "e")
		pass(time.Minute)
	}
	checkHistories(t, []history{
		{"and dies", func(c *testCluster) { join(c); c.kill("e") }, WarnUnreplicated},
		{"and others die", func(c *testCluster) { join(c); c.kill("a", "b") }, complete},
		{"flushes and dies", func(c *testCluster) { join(c); c.flush("e"); c.kill("e") }, complete},
	})
}

func TestChangedSettings(t *testing.T) {
	all := []string{"a", "b", "c", "d"}
	withFactor := func(c *testCluster, factor int, ids ...string) {
		c.factor = factor
		c.restart(ids...)
		c.factor = 3
	}
	inZones := func(c *testCluster, zones map[string]string) {
		c.zones = zones
		c.configure = func(cfg *Config, _ *Deps) { cfg.ZoneAware = true }
		c.restart(all...)
		pass(time.Minute)
	}
	twoAndOne := map[string]string{"a": "x", "b": "x", "c": "y", "d": "z"}
	checkHistories(t, []history{
		{"the factor is raised", func(c *testCluster) {
			withFactor(c, 1, all...)
			withFactor(c, 3, all...)
			c.flush("a", "b", "c")
			c.kill("d")
		}, WarnTooMany},
		{"the factor is raised, and all flush", func(c *testCluster) {
			withFactor(c, 1, all...)
			withFactor(c, 3, all...)
			c.flush(all...)
			c.kill("d")
		}, complete},
		{"the register has never had the lower factor", func(c *testCluster) {
			c.setOffline("a", true)
			withFactor(c, 1, "a")
			c.setOffline("a", false)
			c.restart("a")
			c.kill("d")
		}, WarnTooMany},
		{"a member with a lower factor leaves", func(c *testCluster) {
			withFactor(c, 1, "a")
			c.leave("a")
			c.kill("d")
		}, WarnTooMany},
		{"the same, and the holder flushes", func(c *testCluster) {
			withFactor(c, 1, "a")
			c.leave("a")
			pass(time.Minute)
			c.flush("d")
			c.kill("d")
		}, complete},
		{"zones are turned on", func(c *testCluster) { inZones(c, twoAndOne); c.kill("a", "b", "d") }, WarnTooMany},
		{"zones are turned on, and all flush", func(c *testCluster) {
			inZones(c, twoAndOne)
			c.flush(all...)
			c.kill("a", "b", "d")
		}, complete},
		{"a member changes its zone", func(c *testCluster) {
			inZones(c, map[string]string{"a": "x", "b": "y", "c": "y", "d": "z"})
			c.flush(all...)
			inZones(c, twoAndOne)
			c.kill("a", "b", "d")
		}, WarnTooMany},
	})
}

// TestCrashLoop has a lone member that never runs for as long as a tick.
func TestCrashLoop(t *testing.T) {
	for name, crash := range map[string]func(c *testCluster){
		"with its log":     func(c *testCluster) { c.restart("a") },
		"without its log":  func(c *testCluster) { c.loseWAL("a") },
		"without its disk": func(c *testCluster) { c.kill("a"); c.wipe("a"); c.start("a") },
		"after a flush":    func(c *testCluster) { c.leave("a"); c.wipe("a"); c.start("a") },
	} {
		inCluster(t, 2, []string{"a"}, func(t *testing.T, c *testCluster) {
			for range 30 {
				crash(c)
				pass(time.Second)
				require.LessOrEqual(t, len(c.keys()), 6, name)
			}
		})
	}
}
