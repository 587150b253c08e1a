package compactor

import (
	"regexp"

	"logstore/internal/foreign"
)

// The keys of manifests and of marks: a time, the name of a table, and a number. All other objects below their prefixes
// are foreign files, which are neither read nor removed.
var (
	manifestKey = regexp.MustCompile(`^` + manifestPrefix + `[0-9a-f]{16}-.*[0-9a-f]\.json$`)
	marksKey    = regexp.MustCompile(`^` + marksPrefix + `[0-9a-f]{16}-.*[0-9]\.gz$`)
)

func isManifestKey(key string) bool { return manifestKey.MatchString(key) && !foreign.IsFile(key) }

func isMarksKey(key string) bool { return marksKey.MatchString(key) && !foreign.IsFile(key) }
