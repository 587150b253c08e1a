package membudget

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCgroupLayouts(t *testing.T) {
	const (
		machine = 8 << 30
		limit   = 512 << 20

		small     = "536870912\n"
		large     = "1073741824\n"
		unlimited = "9223372036854771712\n"

		own    = "proc/self/cgroup"
		mounts = "proc/self/mountinfo"
		v1     = "sys/fs/cgroup/memory/"
		v2     = "sys/fs/cgroup/"
	)
	stat := func(limit string) string {
		return "cache 4096\nhierarchical_memory_limit " + limit + "hierarchical_memsw_limit 8192\ntotal_rss 4096\n"
	}
	mountV1 := func(group, dir, controllers string) string {
		return "40 36 0:36 " + group + " " + dir + " ro,nosuid master:17 - cgroup cgroup rw," + controllers + "\n"
	}
	mountV2 := func(group, dir string) string {
		return "46 36 0:42 " + group + " " + dir + " rw - cgroup2 cgroup2 rw,nsdelegate\n"
	}
	unified := mountV2("/", "/sys/fs/cgroup/unified")
	type files = map[string]string
	tests := []struct {
		name  string
		want  int64
		files files
	}{
		{"v2, host without limits", machine, files{
			own:                   "0::/a/b\n",
			mounts:                mountV2("/", "/sys/fs/cgroup"),
			v2 + "a/memory.max":   "max\n",
			v2 + "a/b/memory.max": "max\n",
		}},
		{"v2, limits of a sibling and a child", machine, files{
			own:                     "0::/a/b\n",
			v2 + "b/memory.max":     small,
			v2 + "a/c/memory.max":   small,
			v2 + "a/b/c/memory.max": small,
		}},
		{"v2, smallest limit on a grandparent", limit, files{
			own:                       "0::/a/b/c:d\n",
			v2 + "a/memory.max":       small,
			v2 + "a/b/memory.max":     "max\n",
			v2 + "a/b/c:d/memory.max": large,
		}},
		{"v2, smallest limit on the own group", limit, files{
			own:                   "0::/a/b\n",
			v2 + "a/memory.max":   large,
			v2 + "a/b/memory.max": small,
		}},
		{"v2, limit above the machine's memory", machine, files{
			own:                 "0::/a\n",
			v2 + "a/memory.max": "17179869184\n",
		}},
		{"v2, namespace", limit, files{
			own:                    "0::/init\n",
			mounts:                 mountV2("/", "/sys/fs/cgroup"),
			v2 + "memory.max":      small,
			v2 + "init/memory.max": "max\n",
		}},
		{"v2, process outside its namespace", machine, files{
			own:                     "0::/../a/b\n",
			v2 + "a/memory.max":     small,
			"sys/fs/a/b/memory.max": small,
		}},
		{"v2, mounted at the container's group", limit, files{
			own:                 "0::/docker/id/a/b\n",
			mounts:              mountV2("/docker/id", "/sys/fs/cgroup"),
			v2 + "memory.max":   large,
			v2 + "a/memory.max": small,
		}},
		{"v1, host without limits", machine, files{
			own:                            "4:memory:/a\n",
			mounts:                         mountV1("/", "/sys/fs/cgroup/memory", "memory"),
			v1 + "memory.limit_in_bytes":   unlimited,
			v1 + "memory.stat":             stat(unlimited),
			v1 + "a/memory.limit_in_bytes": unlimited,
			v1 + "a/memory.stat":           stat(unlimited),
		}},
		{"v1, no limit and no size of the machine", unknownMemory, files{
			"proc/meminfo":               "",
			v1 + "memory.limit_in_bytes": unlimited,
			v1 + "memory.stat":           stat("18446744073709551615\n"),
		}},
		{"v1, hidden parent as on Fargate", limit, files{
			own:                          "9:memory:/ecs/task/id\n",
			mounts:                       mountV1("/ecs/task/id", "/sys/fs/cgroup/memory", "memory"),
			v1 + "memory.limit_in_bytes": unlimited,
			v1 + "memory.stat":           stat(small),
		}},
		{"v1, hidden parent without proc", limit, files{
			v1 + "memory.limit_in_bytes": large,
			v1 + "memory.stat":           stat(small),
		}},
		{"v1, hidden parent of a namespace", limit, files{
			own:                "4:memory:/\n",
			v1 + "memory.stat": stat(small),
		}},
		{"v1, mounted at the root", limit, files{
			own:                              "4:memory:/a/b\n",
			v1 + "a/memory.limit_in_bytes":   small,
			v1 + "a/b/memory.limit_in_bytes": unlimited,
		}},
		{"v1, statistics of the own group", limit, files{
			own:                    "4:memory:/a/b\n",
			v1 + "memory.stat":     stat(unlimited),
			v1 + "a/b/memory.stat": stat(small),
		}},
		{"v1, service in a container", limit, files{
			own:                            "4:memory:/docker/id/a\n",
			mounts:                         mountV1("/docker/id", "/sys/fs/cgroup/memory", "memory"),
			v1 + "memory.limit_in_bytes":   large,
			v1 + "a/memory.limit_in_bytes": small,
		}},
		{"v1, a child with the name of a hidden parent", machine, files{
			own:                                 "4:memory:/docker/id\n",
			mounts:                              mountV1("/docker/id", "/sys/fs/cgroup/memory", "memory"),
			v1 + "docker/memory.limit_in_bytes": small,
		}},
		{"v1, escaped name of the mounted group", limit, files{
			own:                            `4:memory:/my\x2dvm.scope/a` + "\n",
			mounts:                         mountV1(`/my\134x2dvm.scope`, "/sys/fs/cgroup/memory", "memory"),
			v1 + "a/memory.limit_in_bytes": small,
		}},
		{"v1, mounted elsewhere with another controller", limit, files{
			own:                                  "4:cpu,memory:/a/b\n",
			mounts:                               mountV1("/", "/cgroup/all", "cpu,memory"),
			"cgroup/all/a/memory.limit_in_bytes": small,
		}},
		{"v1, another group mounted elsewhere", machine, files{
			own:                         "4:memory:/ab\n",
			mounts:                      mountV1("/a", "/mnt", "memory"),
			"mnt/memory.limit_in_bytes": small,
		}},
		{"v1, path of another hierarchy", machine, files{
			own:                            "5:name=memory-hogs:/a\n4:memory:/b\n0::/a\n",
			v1 + "a/memory.limit_in_bytes": small,
		}},
		{"hybrid, controller in v1", limit, files{
			own:                  "4:memory:/a\n0::/b\n",
			mounts:               mountV1("/", "/sys/fs/cgroup/memory", "memory") + unified,
			v1 + "a/memory.stat": stat(small),
		}},
		{"hybrid, controller in v2", limit, files{
			own:                         "1:cpu:/\n0::/a/b\n",
			mounts:                      mountV1("/", "/sys/fs/cgroup/cpu", "cpu") + unified,
			v2 + "unified/a/memory.max": small,
		}},
		{"unreadable and malformed files", limit, files{
			own:                             "nonsense\n4:memory:relative\n0::/a/b/c\n",
			mounts:                          "nonsense\n - cgroup2\n1 2 - cgroup2 cgroup2 rw\n",
			v1 + "memory.stat":              "hierarchical_memory_limit\n",
			v1 + "memory.limit_in_bytes":    "-1\n",
			v2 + "a/memory.max":             small,
			v2 + "a/b/memory.max/directory": "",
			v2 + "a/b/c/memory.max":         "",
		}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			root := t.TempDir()
			write := func(name, text string) {
				require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755))
				require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o644))
			}
			write("proc/meminfo", "MemTotal:        8388608 kB\n")
			for name, text := range test.files {
				write(name, text)
			}
			require.Equal(t, test.want, availableAt(root))
		})
	}
}
