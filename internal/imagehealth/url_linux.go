package imagehealth

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"logstore/internal/imageargs"
)

const fileName = "logstore-ready-url"

// urlFile is open until the process ends. It is nil if the kernel refuses, and the check then asks the default port.
var urlFile = sync.OnceValue(func() *os.File {
	fd, err := unix.MemfdCreate(fileName, unix.MFD_CLOEXEC)
	if err != nil {
		return nil
	}
	return os.NewFile(uintptr(fd), fileName) //nolint:gosec // A descriptor is not negative.
})

// Publish sets the URL of this store's /ready. An empty URL says that the store runs, but does not hold its port.
func Publish(url string) {
	if imageargs.InImage() && urlFile() != nil {
		_ = urlFile().Truncate(0) // After a failure the check fails, which shows it.
		_, _ = urlFile().WriteAt([]byte(url), 0)
	}
}

// Find returns what the store of this container has published. Of several stores, the one with the lowest process ID
// counts, because the container started with it.
func Find() (url string, found bool) {
	if !imageargs.InImage() {
		return "", false
	}
	processes, _ := filepath.Glob("/proc/[0-9]*")
	slices.SortStableFunc(processes, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
	ownRoot, _ := os.Stat("/")
	for _, process := range processes {
		// Containers may see each other's processes, but each has its own root.
		if root, err := os.Stat(process + "/root"); err != nil || !os.SameFile(root, ownRoot) {
			continue
		}
		descriptors, _ := filepath.Glob(process + "/fd/*")
		for _, path := range descriptors {
			if target, _ := os.Readlink(path); target == "/memfd:"+fileName+" (deleted)" {
				text, _ := os.ReadFile(path) //nolint:gosec // The path is below /proc.
				return string(text), true
			}
		}
	}
	return "", false
}
