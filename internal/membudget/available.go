package membudget

import (
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
)

// unknownMemory is assumed where the system does not report it.
const unknownMemory = 4 << 30

// noLimit stands for a limit that is absent. Version 1 of cgroups writes that as a number near 2^63, which is larger.
const noLimit = 1 << 62

// Available is what the process may use: the least of the machine's memory, the limits of its cgroups and GOMEMLIMIT,
// as they were at the first call.
var Available = sync.OnceValue(func() int64 { return min(SystemLimit(), debug.SetMemoryLimit(-1)) })

// SystemLimit is Available without GOMEMLIMIT. Files on a tmpfs count only against this limit.
var SystemLimit = sync.OnceValue(func() int64 { return availableAt("/") })

func availableAt(root string) int64 {
	least := cgroupLimit(root)
	if kilobytes := readLimit(filepath.Join(root, "proc/meminfo"), "MemTotal:"); kilobytes < noLimit>>10 {
		least = min(least, kilobytes<<10)
	}
	if least == noLimit {
		return unknownMemory
	}
	return least
}

// readLimit returns the positive number that follows prefix at the start of a line. It returns noLimit if the file
// cannot be read or has no such number, as with "max".
func readLimit(name, prefix string) int64 {
	for _, line := range readLines(name) {
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			if n, err := strconv.ParseInt(strings.Trim(rest, " \tkB"), 10, 64); err == nil && n > 0 {
				return min(n, noLimit)
			}
		}
	}
	return noLimit
}

// readLines treats a file that cannot be read as empty.
func readLines(name string) []string {
	b, _ := os.ReadFile(filepath.Clean(name))
	return strings.Split(string(b), "\n")
}
