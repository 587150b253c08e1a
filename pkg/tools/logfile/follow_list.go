package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// listing is what a scan has found.
type listing struct {
	files map[fileID]*candidate
	// logs has the logs that the paths name.
	logs map[string]bool
	// unseen are the paths that could not be listed.
	unseen []string
	errors []error
}

// candidate is a listed file.
type candidate struct {
	Found
	log string
	// origins are the logs from which the file may have been rotated, by its name: beside it, or one directory above.
	origins []string
	// sibling is set if no path names the file. It is listed because it was rotated from a file that a path names.
	sibling bool
	// stranger is set for a sibling that is listed for its ID alone, and so is no log if it has another content.
	stranger bool
}

func newCandidate(found Found, log string) *candidate {
	c := &candidate{Found: found, log: log}
	dir, name := filepath.Dir(c.Path), filepath.Base(c.Path)
	for _, origin := range []string{LogName(name), withoutInfix(LogName(name))} {
		if origin != name {
			c.origins = append(c.origins, filepath.Join(dir, origin), filepath.Join(filepath.Dir(dir), origin))
		}
	}
	return c
}

func (c *candidate) isRotatedFrom(log string) bool { return slices.Contains(c.origins, log) }

// list finds the files that the paths name, and the files into which these were rotated.
func (f *Follower) list() *listing {
	l := &listing{files: map[fileID]*candidate{}, logs: map[string]bool{}}
	for _, path := range f.cfg.Paths {
		found, err := Find([]string{path}, l.skip)
		if errors.Is(err, fs.ErrNotExist) {
			l.logs[path], l.unseen = true, append(l.unseen, path)
			l.errors = append(l.errors, fmt.Errorf("waiting for %s, which names no file yet", path))
		} else if err != nil {
			l.skip(err)
		}
		for _, one := range found {
			if one.link {
				one.Path = podFileOf(one.Path)
			}
			if !one.Pipe && l.files[one.id] == nil && !f.cfg.Ignore(one.Path) {
				l.files[one.id] = newCandidate(one, LogName(one.Path))
				l.logs[one.Path] = true
			}
		}
	}
	if !f.scanned && !f.cfg.SamePaths {
		unnamed := func(t *followed) bool { return !l.logs[t.Log] && !t.IsNamedBy(f.cfg.Paths) }
		f.files = slices.DeleteFunc(f.files, unnamed)
	}
	l.addSiblings(f.cfg.Paths, f.files)
	return l
}

func (l *listing) skip(err error) {
	l.errors = append(l.errors, fmt.Errorf("passed over %w", err))
	if failed := new(fs.PathError); errors.As(err, &failed) {
		l.unseen = append(l.unseen, filepath.Clean(failed.Path))
	}
}

// hides reports whether a path is below one that could not be listed, such as a volume that is not mounted yet.
func (l *listing) hides(path string) bool {
	return slices.ContainsFunc(l.unseen, func(dir string) bool {
		return strings.HasPrefix(path, dir+string(filepath.Separator))
	})
}

// addSiblings adds the files beside the logs that have the name of a rotated file, or the ID of a followed one.
func (l *listing) addSiblings(paths []string, files []*followed) {
	listed, dirs := map[string]bool{}, map[string]bool{}
	for _, c := range l.files {
		listed[c.Path] = true
	}
	missing, searched := map[fileID]bool{}, map[string]bool{}
	for _, t := range files {
		// A pattern does not match a log between its rotation and the creation of the new file.
		if !l.logs[t.Log] && namesPath(paths, t.Log) {
			l.logs[t.Log] = true
		}
		if l.files[t.ID] == nil {
			missing[t.ID], searched[filepath.Dir(t.Log)], dirs[filepath.Dir(t.Log)] = true, true, true
		}
	}
	for log := range l.logs {
		dirs[filepath.Dir(log)] = true
	}
	for dir := range dirs {
		entries, _ := os.ReadDir(dir) // A directory that cannot be listed has no siblings to offer.
		for _, entry := range entries {
			path := filepath.Join(dir, entry.Name())
			if listed[path] || entry.IsDir() {
				continue
			}
			log := LogName(path)
			if !l.logs[log] {
				log = withoutInfix(log)
			}
			rotated := l.logs[log] && log != path
			if !rotated && !searched[dir] {
				continue
			}
			found, err := statFile(path)
			if err == nil && !found.Pipe && l.files[found.id] == nil && (rotated || missing[found.id]) {
				c := newCandidate(found, log)
				c.sibling, c.stranger, l.files[found.id] = true, !rotated, c
			}
		}
	}
}

// infix matches a date or a number before the extension, where log4j and logrotate can put them.
var infix = regexp.MustCompile(`([._-](\d{4}-\d\d-\d\d[\d._T-]*|\d{8}[\d._-]*)|\.\d+)(\.[A-Za-z]+)$`)

func withoutInfix(path string) string { return infix.ReplaceAllString(path, "$3") }

// IsNamedBy reports whether one of the paths of a FollowConfig names the file or its log.
func (p *Position) IsNamedBy(paths []string) bool {
	return namesPath(paths, p.Log) || namesPath(paths, p.Path)
}

// namesPath reports whether one of the paths names a file or a directory above it.
func namesPath(paths []string, file string) bool {
	for ; file != filepath.Dir(file); file = filepath.Dir(file) {
		for _, path := range paths {
			if matches, _ := filepath.Match(path, file); matches || path == file { // A path need not be a pattern.
				return true
			}
		}
	}
	return false
}
