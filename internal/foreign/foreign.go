package foreign

import (
	"regexp"
	"strings"
)

var (
	// litter matches the names of metadata, backups, temporary files and markers.
	litter = regexp.MustCompile(`(?i)^(\._|\.#|~\$|(e?h?thumbs\.db|desktop\.ini|icon\r)$)|` +
		`(~|_\$folder\$|\.(bak|orig|sw[a-p]|tmp|part|partial))$`)
	// hidden matches more of those names. The files of a member begin with its ID, which may begin in the same way, so
	// a name that matches own is exempt.
	hidden = regexp.MustCompile(`^[.~#]`)
	own    = regexp.MustCompile(`\.(gz|json)$`)
	// copied matches the names of copies, such as "a (1).gz", "a copy.gz", "a - Copy.gz" and "a 2.gz".
	copied = regexp.MustCompile(`(?i)\.sync-conflict-\d|_conflict-\d{8}|` +
		`( \([^/]*\)| copy| - \pL+| \d+)(\.[0-9a-z]+)*$`)
)

// IsFile reports whether the last name of a key is that of a foreign file.
func IsFile(key string) bool {
	name := key[strings.LastIndexByte(key, '/')+1:]
	return name == "" || litter.MatchString(name) || copied.MatchString(name) ||
		hidden.MatchString(name) && !own.MatchString(name)
}

// IsDirectory reports whether a directory that is expected to be named after a tenant belongs to another program.
func IsDirectory(name string) bool {
	switch name {
	case "@eaDir", "__MACOSX", ".AppleDouble", ".stversions", ".sync", ".snapshot":
		return true
	}
	return strings.Contains(name, " ") && copied.MatchString(name)
}
