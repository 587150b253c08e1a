package logfile

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// anyLevels stands for any number of directories in a pattern, also for none.
const anyLevels = "**"

// matches reports whether a pattern matches a path. A pattern that is malformed matches only itself.
func matches(pattern, path string) bool {
	match := filepath.Match
	if strings.Contains(pattern, anyLevels) {
		match = doublestar.PathMatch
	}
	ok, err := match(pattern, path)
	return ok && err == nil || pattern == path
}

// namesPath reports whether one of the patterns names a file or a directory above it.
func namesPath(patterns []string, file string) bool {
	for ; len(patterns) > 0 && file != filepath.Dir(file); file = filepath.Dir(file) {
		if slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, file) }) {
			return true
		}
	}
	return false
}

// glob returns the paths that a pattern matches, some of them twice. Below the first level, anyLevels leads to the
// files that the walk of a directory finds: it enters neither hidden directories nor links.
func glob(pattern string, exclude Exclusions, skip func(error)) ([]string, error) {
	paths, err := filepath.Glob(pattern)
	reportUnmatched(pattern, exclude, skip)
	before, _, deep := strings.Cut(pattern, anyLevels)
	if err != nil || !deep {
		return paths, err
	}

	patterns := []string{filepath.Clean(pattern)}
	add := func(path string, _ bool) error {
		if namesPath(patterns, path) {
			paths = append(paths, path)
		}
		return nil
	}
	roots, err := filepath.Glob(filepath.Dir(before))
	for _, root := range roots {
		if err := findBelow(root, exclude, add, skip); err != nil {
			skip(err)
		}
	}
	return paths, err
}

// Exclusions say which files are left out. The zero value leaves out only the files that Docker keeps beside its logs.
type Exclusions struct {
	names []string
	paths []string
}

// Add leaves out what a pattern matches. A pattern without a separator matches the names of files. Other patterns match
// files and directories, a relative pattern at any level.
func (x *Exclusions) Add(pattern string) error {
	if pattern == "" || !doublestar.ValidatePathPattern(pattern) {
		return fmt.Errorf("invalid pattern %q: expected a name or a path, such as *.gz or /var/log/audit", pattern)
	}
	whole, err := filepath.Abs(pattern)
	if err != nil {
		return err
	}

	switch {
	case filepath.Base(pattern) == pattern:
		x.names = append(x.names, pattern)
	case filepath.IsAbs(pattern):
		x.paths = append(x.paths, whole)
	default:
		x.paths = append(x.paths, whole, filepath.Join(anyLevels, pattern))
	}
	return nil
}

// HasFile reports whether a file is left out. The rotated files of a log are left out with the log.
func (x Exclusions) HasFile(path string) bool {
	path = absolute(path)
	has := func(path string) bool { return namesPath(x.names, filepath.Base(path)) || namesPath(x.paths, path) }
	return isDockerState(path) || len(x.names)+len(x.paths) > 0 && (has(path) || has(LogName(path)))
}

// hasDirectory reports whether all files below a directory are left out.
func (x Exclusions) hasDirectory(path string) bool {
	path = absolute(path)
	return isDockerState(path) || namesPath(x.paths, path)
}

// absolute returns the absolute form of a path, or the path itself if there is no working directory.
func absolute(path string) string {
	if whole, err := filepath.Abs(path); err == nil {
		return whole
	}
	return path
}
