package deletes

import (
	"regexp"
	"strings"

	"logstore/internal/foreign"
)

// ownName matches the name of an event, which is the ID of its request, and the name of a rewrite.
var ownName = regexp.MustCompile(`^([0-9a-f]+|[0-9a-f]{16}-[0-9a-f]+-[0-9]+)\.json$`)

// isOwnKey reports whether a key below the prefix of events or rewrites has the form of such an object. All other
// objects are foreign files, which are neither read nor removed.
func isOwnKey(prefix, key string) bool {
	tenant, name, _ := strings.Cut(strings.TrimPrefix(key, prefix), "/")
	return ownName.MatchString(name) && !foreign.IsDirectory(tenant)
}
