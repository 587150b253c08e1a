package logfile

import (
	"iter"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

const (
	rotationWord = `(old|bak|backup|tmp|gz|xz|zst|bz2|lz4|zip)`
	rotationDate = `(19|20)\d\d-?(0[1-9]|1[0-2])-?[0-3]\d`
)

var (
	// rotationSuffix matches all that a rotation may append to a name: numbers, dates and a few words.
	rotationSuffix = regexp.MustCompile(`(?i)^([._-]\d[\dTZ:]*|[.-]` + rotationWord + `)+$`)
	// certainSuffix matches the beginning of a rotationSuffix that is not part of a log's own name.
	certainSuffix = regexp.MustCompile(`(?i)^[.-](` + rotationDate + `|old|gz|xz|zst|bz2|lz4|zip)`)
	// memberSuffix matches the beginning of a rotationSuffix that tells the members of a group apart, as in worker-1.
	memberSuffix = regexp.MustCompile(`(?i)^[_-](\d{1,5}([._-]|$)|bak|backup|tmp)`)
	// processSuffix matches a number that rather names a process: one after an underscore, or one that is too high for
	// a count of rotations and too short for a date.
	processSuffix = regexp.MustCompile(`^(_|[.-]\d{5,7}(\.|$))`)
	// wholeName matches the names that are complete: those with the extension of a log, and those of syslog's files.
	wholeName = regexp.MustCompile(`(?i)[._-]log$|\.(txt|out|err|info|warn|jsonl?|ndjson|csv|tsv)$|` +
		`^((sys|mail|error)?log|messages|secure|cron|debug|dmesg)$`)
	// infix matches a date or a number before the extension, where log4j and logrotate can put them.
	infix = regexp.MustCompile(`([._-](\d{4}-\d\d-\d\d[\d._T-]*|\d{8}[\d._T-]*)|\.\d+)(\.[A-Za-z]+)$`)
	// nameDate matches a date in a name, with the time or the number after it.
	nameDate = regexp.MustCompile(`[._-]?` + rotationDate + `([\d._T-]*\d)?`)
)

// cuts yields each way to cut a file's name into the name of a log and a suffix of rotation, the shortest log first.
func cuts(name string) iter.Seq2[string, string] {
	return func(yield func(log, suffix string) bool) {
		for i := 1; i < len(name); i++ {
			log, suffix := name[:i], name[i:]
			if strings.IndexByte("._-", name[i]) < 0 || !rotationSuffix.MatchString(suffix) {
				continue
			}
			member := memberSuffix.MatchString(suffix) && !certainSuffix.MatchString(suffix) &&
				!wholeName.MatchString(log)
			if !member && !yield(log, suffix) {
				return
			}
		}
	}
}

// LogName returns the path that a log had before it was rotated and compressed. A number at the end of a name may be a
// part of that name, as in 192.168.1.5. It counts as a rotation if the rest is a whole name, or names a file.
func LogName(path string) string {
	dir, name := filepath.Split(path)
	for log, suffix := range cuts(name) {
		archived := suffix[0] == '.' && IsPacked(suffix) && !isDigit(log[len(log)-1])
		whole := wholeName.MatchString(log) && !processSuffix.MatchString(suffix)
		if archived || whole || certainSuffix.MatchString(suffix) || isFile(dir+log) {
			return dir + log
		}
	}
	return path
}

func withoutInfix(path string) string { return infix.ReplaceAllString(path, "$3") }

// formerNames returns the names of the logs from which a file with a name may have been rotated.
func formerNames(name string) []string {
	var names []string
	addWithoutInfix := func(name string) {
		if short := withoutInfix(name); short != name {
			names = append(names, short)
		}
	}

	addWithoutInfix(name)
	for log := range cuts(name) {
		names = append(names, log)
		addWithoutInfix(log)
	}
	return names
}

func isFile(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && !info.IsDir()
}
