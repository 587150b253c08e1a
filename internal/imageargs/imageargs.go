package imageargs

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
)

// imageVariable is set in the container image.
const imageVariable = "LOGSTORE_IMAGE"

// DataDir is where the image keeps its data unless it replaces Loki.
const DataDir = "/data"

// lokiConfig is the path where Loki's image has its default configuration.
const lokiConfig = "/etc/loki/local-config.yaml"

// shippedConfigSum is the SHA-256 of deploy/local-config.yaml, which the image has at that path.
const shippedConfigSum = "9b5c38ed8b70793df5a842c992016d4057783532f22b97a1817ca75904530d83"

// imageArguments returns the default arguments of the container image. A mount of the data directory or configuration
// of Loki's image, or a file that was copied over that configuration, means that the container replaces Loki: the store
// then uses these paths. Otherwise the data is in /data.
func imageArguments(mounts string, config []byte) []string {
	if hasLokiMount(mounts) || isReplaced(config) {
		return []string{"-config.file=" + lokiConfig}
	}
	return []string{"-common.path-prefix=" + DataDir}
}

func hasLokiMount(mounts string) bool {
	return hasMount(mounts, "/loki") || hasMount(mounts, "/etc/loki")
}

func hasMount(mounts, dir string) bool {
	for line := range strings.Lines(mounts) {
		// The fifth field is the mount point, see proc_pid_mountinfo(5).
		if f := strings.Fields(line); len(f) > 4 && within(f[4], dir) {
			return true
		}
	}
	return false
}

func isReplaced(config []byte) bool {
	return config != nil && fmt.Sprintf("%x", sha256.Sum256(config)) != shippedConfigSum
}

func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// InImage reports whether the process runs in the container image.
func InImage() bool { return os.Getenv(imageVariable) != "" }

// OrDefaults returns the arguments, or the defaults if there are none.
func OrDefaults(args []string) []string {
	if len(args) > 0 || !InImage() {
		return args
	}
	return imageArguments(readMounts(), readConfig())
}

// UsesCopiedConfig reports whether OrDefaults names the configuration file only because it was replaced.
func UsesCopiedConfig(args []string) bool {
	return len(args) == 0 && InImage() && !hasLokiMount(readMounts()) && isReplaced(readConfig())
}

// IsUnconfigured reports whether the process runs in the image, with no configuration file or with the image's own.
func IsUnconfigured(file string) bool {
	return InImage() && (file == "" || file == lokiConfig && !isReplaced(readConfig()))
}

// IsMounted reports whether a volume is mounted at a directory, or below it.
func IsMounted(dir string) bool { return hasMount(readMounts(), dir) }

func readMounts() string {
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	return string(mounts)
}

// readConfig returns nil if there is no file. One that cannot be read counts as replaced, so that the start says why.
func readConfig() []byte {
	config, err := os.ReadFile(lokiConfig)
	if err != nil && !os.IsNotExist(err) {
		return []byte{}
	}
	return config
}
