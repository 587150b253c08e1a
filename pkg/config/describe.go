package config

import (
	"cmp"
	_ "embed"
	"regexp"
	"strings"
	"sync"
)

//go:embed describe.txt
var describeText string

//go:embed noeffect.txt
var noEffectText string

// lokiText is a table of the keys of Loki's releases: key, releases, default of 2.9 and of 3.7.
//
//go:embed lokikeys.tsv
var lokiText string

// texts parses lines of a key and an optional text.
func texts(text string) map[string]string {
	out := map[string]string{}
	for line := range strings.Lines(text) {
		if key, rest, _ := strings.Cut(strings.TrimSpace(line), " "); key != "" && line[0] != '#' {
			out[key] = strings.TrimSpace(rest)
		}
	}
	return out
}

// ofEnd looks up a path among the list's keys that begin with a star, which match all paths with their suffix. It also
// returns the part of the path before the suffix.
func ofEnd(list map[string]string, path string) (text, before string, ok bool) {
	for i := range len(path) {
		if text, ok = list["*"+path[i:]]; ok {
			return text, path[:i], true
		}
	}
	return "", "", false
}

var (
	descriptions = sync.OnceValue(func() map[string]string {
		out := texts(spellOut(describeText))
		for _, def := range flagDefs() {
			out[def.key] = def.help
		}
		return out
	})
	reasons = sync.OnceValue(func() map[string]string { return texts(noEffectText) })
	element = regexp.MustCompile(`\[[^\]]*\]`)
)

// sameKeys maps blocks to others with the same keys. Those with [] are the elements of maps, whose names the user chooses.
var sameKeys = map[string]string{
	".kvstore.memberlist":                                   "memberlist",
	"limits_config.ruler_alertmanager_config":               "ruler",
	"limits_config.ruler_remote_write_config[]":             "ruler.remote_write.client",
	"ruler.remote_write.clients[]":                          "ruler.remote_write.client",
	"storage_config.named_stores.aws[]":                     "storage_config.aws",
	"storage_config.named_stores.azure[]":                   "storage_config.azure",
	"storage_config.named_stores.filesystem[]":              "storage_config.filesystem",
	"storage_config.named_stores.gcs[]":                     "storage_config.gcs",
	"storage_config.object_store.named_stores.azure[]":      "storage_config.object_store.azure",
	"storage_config.object_store.named_stores.filesystem[]": "storage_config.object_store.filesystem",
	"storage_config.object_store.named_stores.gcs[]":        "storage_config.object_store.gcs",
	"storage_config.object_store.named_stores.s3[]":         "storage_config.object_store.s3",
}

// elementKeys returns Loki's keys of the elements of a map of blocks.
func elementKeys(path string) *key {
	if path == "overrides" {
		return knownKeys().child("limits_config")
	}
	if strings.HasPrefix(path, "overrides.") { // of a tenant
		path = "limits_config" + path[strings.LastIndexByte(path, '.'):]
	}
	k := knownKeys()
	for name := range strings.SplitSeq(sameKeys[path+"[]"], ".") {
		k = k.child(name)
	}
	return k
}

// plainPath replaces the indexes of lists, and the names of elements in maps of blocks, by [].
func plainPath(path string) string {
	path = element.ReplaceAllString(path, "[]")
	for block := range sameKeys {
		if rest, ok := strings.CutPrefix(path, strings.TrimSuffix(block, "[]")+"."); ok && strings.HasSuffix(block, "[]") {
			if _, below, found := strings.Cut(rest, "."); found {
				return block + "." + below
			}
			return block
		}
	}
	return path
}

// Describe returns the description of a key, or "" if there is none.
func Describe(path string) string {
	path = plainPath(path)
	if text := descriptions()[path]; text != "" {
		return text
	}
	for block, same := range sameKeys {
		if _, rest, ok := strings.Cut(path, block+"."); ok && descriptions()[same+"."+rest] != "" {
			return descriptions()[same+"."+rest]
		}
	}
	text, _, _ := ofEnd(descriptions(), path)
	return text
}

// oldName begins the description of a renamed key, and is followed by the new key.
const oldName = "Old name of "

// spellOut writes oldName where describe.txt and flags.txt have @old.
func spellOut(text string) string { return strings.ReplaceAll(text, "@old ", oldName) }

// newName returns the new key if the description of a key calls it an old name, else "".
func newName(path string) string {
	text, old := strings.CutPrefix(Describe(path), oldName)
	if !old {
		return ""
	}
	name := strings.TrimSuffix(text[:strings.IndexAny(text+" ", " ,;:")], ".")
	if _, block, ok := ofEnd(descriptions(), path); ok {
		return block + "." + name
	}
	return name
}

// whyNoEffect returns the reason why a key of Loki has no effect here.
func whyNoEffect(path string) string {
	path = plainPath(path)
	if text, _, ok := ofEnd(reasons(), path); ok {
		return text
	}
	for end := len(path); end > 0; end-- {
		if end == len(path) || path[end] == '.' {
			if text := cmp.Or(reasons()[path[:end]], ignoredFeature(path[:end])); text != "" {
				return text
			}
		}
	}
	return "Accepted, but not needed by logstore."
}

// lokiRow has the releases of Loki with a key, and its defaults there.
type lokiRow struct {
	releases []string
	// old and new are the defaults of 2.9 and of 3.7; "-" where the release has no such key.
	old, new string
}

var lokiRows = sync.OnceValue(func() map[string]lokiRow {
	out := map[string]lokiRow{}
	for i, line := range strings.Split(strings.TrimSpace(lokiText), "\n") {
		columns := strings.Split(line, "\t")
		if i > 0 && len(columns) == 4 {
			out[columns[0]] = lokiRow{releases: strings.Split(columns[1], ","), old: columns[2], new: columns[3]}
		}
	}
	return out
})

// Releases returns the releases of Loki that have a key: "2.2 to 3.7", "3.7", or "" for a key of our own.
func Releases(path string) string {
	row, ok := lokiRows()[strings.ReplaceAll(plainPath(path), "[]", "")]
	if !ok {
		return ""
	}
	if path == "auth_enabled" {
		return "2.2 to 3.7" // later releases have it and do not print it, which the table was made from
	}
	short := func(release string) string { return release[:strings.LastIndexByte(release, '.')] }
	first, last := short(row.releases[0]), short(row.releases[len(row.releases)-1])
	if first == last {
		return first
	}
	return first + " to " + last
}
