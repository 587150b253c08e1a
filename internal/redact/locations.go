package redact

import (
	"cmp"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
)

// locations has the buckets and directories that Places hides. A process runs one store, whose errors reach clients
// from many components, so all of them share one list.
var locations struct {
	mu sync.RWMutex
	// names has the names of buckets, such as "s3 our-logs". values has what identifies a location without its kind,
	// such as "our-logs" and "/var/lib/loki". In both, longer texts come first.
	names  []string
	values []string
}

// AddBucket makes Places hide a bucket. name has the format of objstore.Bucket.Name: a kind and an address for each
// shard, and then the prefix, as in "s3 a, s3 b under team/".
func AddBucket(name string) {
	for shard := range strings.SplitSeq(strings.ReplaceAll(name, ", s3 ", "\x00s3 "), "\x00") {
		root, _, _ := strings.Cut(shard, " under ")
		kind, address, ok := strings.Cut(root, " ")
		if !ok {
			continue
		}
		add(&locations.names, shard)
		add(&locations.names, root)
		if kind == "filesystem" {
			AddDirectory(address)
		} else {
			addValue(path.Base(address))
		}
	}
}

// AddDirectory makes Places hide a directory. The part of a path below the directory stays visible.
func AddDirectory(dir string) {
	if dir == "" {
		return
	}
	addValue(filepath.Clean(dir))
	if absolute, err := filepath.Abs(dir); err == nil {
		addValue(absolute)
	}
}

// addValue skips a value that any message may have by chance: a word such as "logs", a number, or punctuation.
func addValue(value string) {
	isWord := strings.TrimFunc(value, unicode.IsLetter) == ""
	if !isWord && strings.ContainsFunc(value, unicode.IsLetter) {
		add(&locations.values, value)
	}
}

func add(list *[]string, text string) {
	locations.mu.Lock()
	defer locations.mu.Unlock()
	if !slices.Contains(*list, text) {
		*list = append(*list, text)
		slices.SortFunc(*list, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	}
}

// hideNames keeps the kind of each bucket. A name that a slash follows is the beginning of another bucket's name.
func hideNames(s string) string {
	locations.mu.RLock()
	defer locations.mu.RUnlock()
	for _, name := range locations.names {
		kind, _, _ := strings.Cut(name, " ")
		s = replaceWhole(s, name, kind+" "+Hidden, func(_, after string) bool { return strings.HasPrefix(after, "/") })
	}
	return s
}

// opensLabelValue matches the text before the value of a label or a matcher.
var opensLabelValue = regexp.MustCompile("[=~] ?[\"`]$")

// hideValues spares routes, because /loki is a common directory, too. It also spares the values of labels, which are
// the client's own: its files may lie in /data, as those of the store do.
func hideValues(s string) string {
	spares := func(before, after string) bool {
		return strings.HasPrefix(after, "/api/") || opensLabelValue.MatchString(before)
	}
	locations.mu.RLock()
	defer locations.mu.RUnlock()
	for _, value := range locations.values {
		s = replaceWhole(s, value, Hidden, spares)
	}
	return s
}

// replaceWhole replaces value in s, unless it is part of a longer name or the text around it spares it.
func replaceWhole(s, value, replacement string, spares func(before, after string) bool) string {
	inName := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' || r == '_' }
	var b strings.Builder
	for {
		before, after, found := strings.Cut(s, value)
		b.WriteString(before)
		if !found {
			return b.String()
		}
		next := strings.TrimPrefix(after, ".") // A full stop ends a name, but an extension does not.
		isPart := strings.TrimRightFunc(before, inName) != before || strings.TrimLeftFunc(next, inName) != next
		if isPart || spares(before, after) {
			b.WriteString(value)
		} else {
			b.WriteString(replacement)
		}
		s = after
	}
}
