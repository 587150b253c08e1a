package config

import (
	_ "embed"
	"reflect"
	"strings"
	"sync"

	"logstore/internal/blocks"
)

// ignoredText lists keys, or blocks with all of their keys, that have a field in Config which no package reads yet. Setting
// one has no effect, and is reported like other keys without effect. A line that begins with * matches all keys with that
// suffix. A value after a key is the built-in behaviour: setting the key to it is not reported. If it begins with "=", it is
// the name of the key that has the value. A test of package componentconfig compares the list with the fields that are used.
//
//go:embed unread.txt
var ignoredText string

// anyway has the built-in value of each key of the list, or "".
var anyway = sync.OnceValue(func() map[string]string { return texts(ignoredText) })

// happensAnyway reports whether a key without effect was set to the value that is built in.
func (c *Config) happensAnyway(path, text string) bool {
	want := anyway()[path]
	if want == "" {
		want, _, _ = ofEnd(anyway(), path)
	}
	if key, ok := strings.CutPrefix(want, "="); ok {
		v, f := blocks.Lookup(reflect.ValueOf(c).Elem(), key)
		want = blocks.Text(v, f)
	}
	return want != "" && strings.EqualFold(want, text)
}

// WithoutEffect reports whether a key with a field has no effect: it is in the list, or a block that contains it is.
func WithoutEffect(path string) bool {
	if _, _, ok := ofEnd(anyway(), path); ok {
		return true
	}
	for ; path != ""; path = parentOf(path) {
		if _, ok := anyway()[path]; ok {
			return true
		}
	}
	return false
}
