package config

import (
	"maps"
	"math"
	"slices"
	"strings"
)

// positions has the positions at which keys were set, and the keys from which values were derived.
type positions struct {
	file string
	// expandEnv is set if environment variables in the file were replaced.
	expandEnv bool
	set       map[string]position
	// leaves has the keys that were set to a value, and are no blocks.
	leaves map[string]bool
	// from has the sources of derived values: of keys, and of blocks that were copied as a whole.
	from map[string]string
}

// Source returns the file that was read, if any, and whether environment variables in it were replaced.
func (c *Config) Source() (file string, expandEnv bool) {
	return c.positions.file, c.positions.expandEnv
}

// hasValue reports whether a key, or one below it, was set to a value. A template leaves empty keys and empty blocks.
func (p *positions) hasValue(path string) bool {
	for leaf := range p.leaves {
		if leaf == path || strings.HasPrefix(leaf, path+".") {
			return true
		}
	}
	return false
}

// Errorf returns an Error for a key or a block, with the position where that was set. If the error names a key of the block,
// such as "max_period 1s is below min_period 5s", it is attributed to that key.
func (c *Config) Errorf(path string, err error) *Error {
	path, at := c.positions.find(c.positions.named(path, err.Error()))
	return &Error{At: at, Path: path, Message: err.Error()}
}

// Add adds a mistake unless it is a duplicate: an invalid value is found once for each key that was derived from it.
func (e *Errors) Add(mistake *Error) {
	if !slices.ContainsFunc(*e, func(other *Error) bool { return *other == *mistake }) {
		*e = append(*e, mistake)
	}
}

// find returns the key that determines the value of a key, and its position: the key itself, or the one that it was derived
// from. If none of them was set, it is the one with the nearest enclosing block that was.
func (p *positions) find(path string) (string, position) {
	best, at, least := path, position{file: p.file}, math.MaxInt
	for ok := true; ok && least > 0; path, ok = p.source(path) {
		if found, above := p.nearest(path); above < least {
			best, at, least = path, found, above
		}
	}
	return best, at
}

// nearest returns the position of a key, or of the nearest enclosing block that was set, and how many levels above the key
// that is.
func (p *positions) nearest(path string) (at position, above int) {
	for ; path != ""; path = parentOf(path) {
		if at, ok := p.set[path]; ok {
			return at, above
		}
		above++
	}
	return position{file: p.file}, math.MaxInt
}

// source returns the key from which that of path was derived, or its block.
func (p *positions) source(path string) (string, bool) {
	for block := path; block != ""; block = parentOf(block) {
		if from, ok := p.from[block]; ok {
			return from + path[len(block):], true
		}
	}
	return "", false
}

// parentOf returns the path of the block or list that contains a key.
func parentOf(path string) string { return path[:max(0, strings.LastIndexAny(path, ".["))] }

// named returns the first key of a block that a message names, if it was set, or else the block. A name without an
// underscore counts only at the beginning, since it may be a plain word.
func (p *positions) named(block, message string) string {
	for i, word := range strings.FieldsFunc(message, func(r rune) bool { return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789_.", r) }) {
		word = strings.TrimPrefix(strings.Trim(word, "."), block+".")
		if i > 0 && !strings.Contains(word, "_") {
			continue
		}
		for in, ok := block, true; ok; in, ok = p.source(in) {
			if key := p.below(in, word); key != "" {
				return key
			}
		}
	}
	return block
}

// below returns the key with a name below a block, if it was set or derived from one that was, else "".
func (p *positions) below(block, name string) string {
	for _, path := range slices.Sorted(maps.Keys(p.set)) {
		if rest, ok := strings.CutPrefix(path, block+"."); ok && strings.HasSuffix("."+rest, "."+name) {
			return path
		}
	}
	for _, path := range slices.Sorted(maps.Keys(p.from)) {
		if rest, ok := strings.CutPrefix(path, block+"."); ok && strings.HasSuffix("."+rest, "."+name) {
			if _, above := p.nearest(p.from[path]); above == 0 {
				return path
			}
		}
	}
	return ""
}
