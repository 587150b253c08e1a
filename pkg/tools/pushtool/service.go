package pushtool

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"logstore/pkg/tools/logfile"
)

var (
	// nameSuffix matches what follows the name of a program in the name of its log: a date, a number and an extension.
	nameSuffix = regexp.MustCompile(
		`(?i)([._-](\d{4}-\d\d-\d\d[\d._T-]*|\d{8}[\d._-]*)|\.\d+)?(\.(log|txt|out|jsonl?|ndjson|csv|tsv))*$`)
	// genericName matches the names that say what kind of log a file is, but not which program writes it.
	genericName = regexp.MustCompile(`(?i)^((` +
		`errors?|err|exceptions?|fatal|critical|crash|panic|warn|warnings?|notice|info|debug|trace|verbose|` +
		`access|requests?|audit|events?|slow|query|queries|general|gc|history|term|reject|startup|` +
		`app|application|server|service|main|default|all|combined|current|latest|` +
		`out|output|stdout|stderr|console|nohup|logs?|logfile|json|ssl|localhost|other_vhosts|` +
		`production|prod|staging|development|dev|laravel|spring` +
		`)(log)?([._-]|$))+$`)
	// logDirectory matches the directories in which a program keeps its logs.
	logDirectory = regexp.MustCompile(`(?i)^[._]?(logs?|logfiles)$`)
	// innerDirectory matches the other directories that lie between the directory of a program and its logs.
	innerDirectory = regexp.MustCompile(
		`(?i)^(var|_?data|storage|runtime|shared|current|releases|archives?|old|tmp|temp|run|v\d[\d.]*)$`)
	// commonDirectory matches the paths of the directories that belong to no program.
	commonDirectory = regexp.MustCompile(`(?i)(/(home|users)(/[^/]+)?|/dev/shm|^/(host|hostfs|rootfs|private)|` +
		`/(root|srv|opt|mnt|media|usr|local|lib|www|desktop|documents|downloads))$`)
)

// serviceOf returns the service of the log with an absolute path: the name of the file without rotation and extension.
// If that name does not tell the program, as in nginx/error.log or shop/2025-03-14.log, a directory above does.
// The other logs play no part, so that a new log renames no service.
func serviceOf(path string) string {
	path = logfile.LogName(path)
	dir, file := filepath.Dir(path), filepath.Base(path)
	name := nameSuffix.ReplaceAllString(file, "")
	switch parent := filepath.Base(dir); {
	case genericName.MatchString(name):
		return cmp.Or(findProgram(dir), name)
	case hasLetters(name) || dir == filepath.Dir(dir):
		return cmp.Or(name, file)
	case logDirectory.MatchString(parent):
		return cmp.Or(findProgram(dir), parent)
	default:
		return parent
	}
}

// findProgram returns the name of the nearest directory that may be named after a program, or "". A generic name such
// as app counts only if there is no better one.
func findProgram(dir string) string {
	var generic string
	for ; dir != filepath.Dir(dir) && !isCommon(dir); dir = filepath.Dir(dir) {
		switch name := strings.TrimPrefix(filepath.Base(dir), "."); {
		case !hasLetters(name) || logDirectory.MatchString(name) || innerDirectory.MatchString(name):
		case genericName.MatchString(name):
			generic = cmp.Or(generic, name)
		default:
			return name
		}
	}
	return generic
}

// isCommon reports whether neither a directory nor those above it are named after a program.
func isCommon(dir string) bool {
	temporary := filepath.Clean(os.TempDir())
	if parent := filepath.Dir(dir); parent == temporary || parent == "/tmp" {
		// mktemp creates private directories, whose names are random.
		if info, err := os.Stat(dir); err == nil && info.Mode().Perm() == 0o700 {
			return true
		}
	}
	return dir == temporary || commonDirectory.MatchString(filepath.ToSlash(dir))
}

func hasLetters(name string) bool {
	return strings.ContainsFunc(name, func(c rune) bool { return c > '9' && c != '_' })
}
