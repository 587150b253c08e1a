package config

import (
	_ "embed"
	"slices"
	"strings"
	"sync"

	"logstore/internal/didyoumean"
)

//go:embed documented.txt
var documentedText string

// key is a key of Loki, by its path in a sorted list of all keys.
type key struct {
	all  []string
	path string
}

// knownKeys returns the root of all keys of Loki's configuration from 2.2 to 3.7.
var knownKeys = sync.OnceValue(func() *key {
	_, rows, _ := strings.Cut(lokiText, "\n")
	var all []string
	for line := range strings.Lines(rows + "\n" + documentedText) {
		if path, _, _ := strings.Cut(strings.TrimSpace(line), "\t"); path != "" && path[0] != '#' {
			all = append(all, path)
		}
	}
	slices.Sort(all)
	return &key{all: all}
})

// below returns the paths below a key.
func (k *key) below() []string {
	if k == nil {
		return nil
	}
	if k.path == "" {
		return k.all
	}
	from, _ := slices.BinarySearch(k.all, k.path+".")
	to, _ := slices.BinarySearch(k.all, k.path+"/") // the character after the dot in ASCII
	return k.all[from:to]
}

// child returns the key with a name below k, or nil.
func (k *key) child(name string) *key {
	if k == nil || name == "" || strings.Contains(name, ".") {
		return nil
	}
	c := &key{all: k.all, path: joinPath(k.path, name)}
	if _, ok := slices.BinarySearch(k.all, c.path); !ok && c.open() {
		return nil
	}
	return c
}

// open reports whether Loki documents no keys below a key, so that any are accepted: it is a map, or a list of values.
func (k *key) open() bool { return len(k.below()) == 0 }

// names returns the names of the keys directly below k in ascending order.
func (k *key) names() []string {
	var names []string
	for _, path := range k.below() {
		name, _, _ := strings.Cut(strings.TrimPrefix(path[len(k.path):], "."), ".")
		names = append(names, name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// findEverywhere returns the paths of all keys with a name, in ascending order, at most limit.
func (k *key) findEverywhere(name string, limit int) []string {
	found := slices.DeleteFunc(slices.Clone(k.all), func(path string) bool { return !strings.HasSuffix("."+path, "."+name) })
	return found[:min(len(found), limit)]
}

func joinPath(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// nearest returns the candidate that is most similar to a name, else the first with the name as prefix, or "".
func nearest(name string, candidates []string) string {
	if near := didyoumean.Nearest(name, candidates...); near != "" || len(name) < 4 {
		return near
	}
	i := slices.IndexFunc(candidates, func(c string) bool { return strings.HasPrefix(c, name) })
	if i < 0 {
		return ""
	}
	return candidates[i]
}
