package imageargs

import (
	"os"
	"strings"
)

// imageVariable is set in the container image.
const imageVariable = "LOGSTORE_IMAGE"

// lokiConfig is the path where Loki's image has its default configuration.
const lokiConfig = "/etc/loki/local-config.yaml"

// imageArguments returns the default arguments of the container image. A mount of the data directory or configuration
// of Loki's image means that the container replaces Loki: the store then uses these paths. Otherwise the data is in
// /data.
func imageArguments(mounts string) []string {
	for line := range strings.Lines(mounts) {
		// The fifth field is the mount point, see proc_pid_mountinfo(5).
		if f := strings.Fields(line); len(f) > 4 && (within(f[4], "/loki") || within(f[4], "/etc/loki")) {
			return []string{"-config.file=" + lokiConfig}
		}
	}
	return []string{"-common.path-prefix=/data"}
}

func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// InImage reports whether the process runs in the container image.
func InImage() bool { return os.Getenv(imageVariable) != "" }

// OrDefaults returns the arguments, or the defaults if there are none.
func OrDefaults(args []string) []string {
	if len(args) > 0 || !InImage() {
		return args
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	return imageArguments(string(mounts))
}
