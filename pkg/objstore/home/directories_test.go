package home

import (
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// withDirectories starts a member for each directory, and gives each an item of its name.
func withDirectories(t *testing.T, logs *server, directories ...*server) (members []*member) {
	cluster := newInstallation(t, "prod", true)
	for i, directory := range directories {
		m := cluster.member("abc"[i : i+1])
		m.index, m.directory = logs, directory
		m.restart(directory, logs)
		m.put(m.name)
		members = append(members, m)
	}
	return members
}

func TestMoveFromTheDirectoriesOfAllMembers(t *testing.T) {
	for _, layout := range []string{"separate", "with logs", "other paths", "cloned", "shared", "read-only"} {
		scenario(t, layout, func(t *testing.T, _ *member, disk, logs *server) {
			disks := []*server{disk, newServer(disk.name), newServer(disk.name)}
			switch layout {
			case "other paths":
				disks = []*server{disk, newServer("second"), newServer("third")}
			case "shared", "read-only":
				disks = []*server{disk, disk, disk}
			case "cloned":
				withDirectories(t, logs, disk)[0].shutDown()
				for key, body := range contents(t, disk) {
					require.NoError(t, disks[1].Put(t.Context(), strings.TrimPrefix(key, "old/"), []byte(body)))
				}
			}
			members := withDirectories(t, logs, disks...)
			if layout == "read-only" {
				disk.writeError.Store(new(error(syscall.EROFS)))
			}
			restartAll := func() {
				for _, m := range members {
					if layout == "with logs" {
						m.restart(logs, m.directory)
					} else {
						m.restart(logs)
					}
				}
			}
			restartAll()
			for _, m := range members {
				m.requireSettled("a", "b", "c")
			}
			members[0].remove("b")
			restartAll()
			members[1].requireSettled("a", "c")
		})
	}
}

func TestCrashWhileADirectoryIsAdded(t *testing.T) {
	for writes, crashed := int64(0), true; crashed; writes++ {
		scenario(t, "", func(t *testing.T, _ *member, disk, logs *server) {
			members := withDirectories(t, logs, disk, newServer(disk.name))
			late := members[1]
			late.shutDown()
			members[0].restart(logs)
			p := late.open(logs)
			p.writesLeft.Store(writes)
			late.start(p)
			crashed = p.crashed.Load()
			late.kill()
			late.restart(logs)
			late.requireSettled("a", "b")
		})
	}
}

// A single store moves from its own directory to a bucket, crashes, and runs on the directory again for a while.
func TestChangesAfterAnInterruptedCopyHold(t *testing.T) {
	for _, withLogs := range []bool{false, true} {
		for _, removed := range []int{1, 2} {
			for writes, crashed := int64(0), true; crashed; writes++ {
				scenario(t, "", func(_ *testing.T, m *member, disk, bucket *server) {
					m.label, m.defined, disk.private = "", []*server{bucket}, true
					names := []string{"a", "b"}
					m.restart(disk)
					m.put(names...)
					m.shutDown()
					p := m.open(bucket, disk)
					p.writesLeft.Store(writes)
					m.start(p)
					crashed = p.crashed.Load()
					m.kill()

					if withLogs {
						m.restart(disk, newServer("logs")) // Beside another store the directory gets a record.
					} else {
						m.restart(disk)
					}
					for _, name := range names[:removed] {
						m.remove(name)
					}
					m.restart(bucket, disk)
					m.requireSettled(names[removed:]...)
				})
			}
		}
	}
}
