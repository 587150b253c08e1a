package membudget

import (
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// hierarchy describes one version of cgroups.
type hierarchy struct {
	// controller names the hierarchy in /proc/self/cgroup. Version 2 has no name there.
	controller string
	fileSystem string
	usualMount string
	// limit returns the least limit that the files in the directory of a group state.
	limit func(dir string) int64
}

var hierarchies = []hierarchy{
	{
		controller: "memory",
		fileSystem: "cgroup",
		usualMount: "/sys/fs/cgroup/memory",
		limit: func(dir string) int64 {
			// The statistics include the limits of parents that a container cannot see, such as a task on Fargate.
			inherited := readLimit(dir+"/memory.stat", "hierarchical_memory_limit ")
			return min(readLimit(dir+"/memory.limit_in_bytes", ""), inherited)
		},
	},
	{
		fileSystem: "cgroup2",
		usualMount: "/sys/fs/cgroup",
		limit: func(dir string) int64 {
			// Beyond memory.high the kernel does not kill the process, but throttles it until it hardly runs.
			return min(readLimit(dir+"/memory.max", ""), readLimit(dir+"/memory.high", ""))
		},
	},
}

// cgroupLimit returns the least memory limit of the process's cgroup and its parents, or noLimit. It reads both
// versions, because a hybrid host may have the memory controller in either.
func cgroupLimit(root string) int64 {
	least := int64(noLimit)
	for _, h := range hierarchies {
		own := h.ownGroup(root)
		for mount, top := range h.mounts(root) {
			below, ok := strings.CutPrefix(own+"/", strings.TrimSuffix(top, "/")+"/")
			if !ok || strings.HasPrefix(below, "../") {
				// The process's group is not in this mount. The usual mount still counts, because a sandbox may
				// present its limit there under another name.
				if mount != h.usualMount {
					continue
				}
				below = ""
			}
			for dir := path.Clean("/" + below); ; dir = path.Dir(dir) {
				least = min(least, h.limit(filepath.Join(root, mount, dir)))
				if dir == "/" {
					break
				}
			}
		}
	}
	return least
}

// ownGroup returns the path of the process's group. A line of the file reads "ID:CONTROLLERS:PATH".
func (h hierarchy) ownGroup(root string) string {
	for _, line := range readLines(filepath.Join(root, "proc/self/cgroup")) {
		if fields := strings.SplitN(line, ":", 3); len(fields) == 3 && h.isIn(fields[1]) {
			return fields[2]
		}
	}
	return "/"
}

// mounts maps each mount point of the hierarchy to the group at its top, which in a container is often the container's
// own group. A line of the file reads "ID PARENT DEVICE GROUP MOUNT ... - TYPE SOURCE OPTIONS".
func (h hierarchy) mounts(root string) map[string]string {
	unescape := strings.NewReplacer(`\040`, " ", `\134`, `\`).Replace
	tops := map[string]string{h.usualMount: "/"}
	for _, line := range readLines(filepath.Join(root, "proc/self/mountinfo")) {
		before, after, _ := strings.Cut(line, " - "+h.fileSystem+" ")
		_, options, ok := strings.Cut(after, " ")
		if fields := strings.Fields(before); ok && len(fields) > 4 && (h.controller == "" || h.isIn(options)) {
			tops[unescape(fields[4])] = unescape(fields[3])
		}
	}
	return tops
}

func (h hierarchy) isIn(controllers string) bool {
	return slices.Contains(strings.Split(controllers, ","), h.controller)
}
