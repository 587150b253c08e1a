package logfile

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

const (
	// searchDepth is the number of levels below a log's directory in which a missing content is sought.
	searchDepth = 4
	// searchSize is the number of directory entries after which a search enters no further directory.
	searchSize = 10_000
)

// targetOf returns the path of a file without links, or "" if the path has no links or names no file.
func targetOf(path string) string {
	if target, err := filepath.EvalSymlinks(path); err == nil && target != path {
		return target
	}
	return ""
}

// entriesOf lists a directory, once in a listing.
func (l *listing) entriesOf(dir string) []fs.DirEntry {
	entries, ok := l.entries[dir]
	if !ok {
		entries, _ = os.ReadDir(dir) // A directory that cannot be listed has no files to offer.
		l.entries[dir] = entries
	}
	return entries
}

// addHomes notes the directories in which a rotated name belongs to a log: the log's own directory, that of its link's
// target, and those to which its files have moved. With below, the subdirectories of the log's directory count, too.
func (l *listing) addHomes(files []*followed, below bool) {
	dirs := map[string]bool{}
	for log := range l.logs {
		l.addHome(filepath.Dir(log), filepath.Base(log), log)
		dirs[filepath.Dir(log)] = true
	}
	for _, t := range files {
		if !l.logs[t.Log] {
			continue
		}
		written := cmp.Or(t.Target, t.Log)
		name := filepath.Base(written)
		l.addHome(filepath.Dir(written), name, t.Log)
		if name != filepath.Base(t.Log) { // The link may lead to another file each day.
			l.addHome(filepath.Dir(written), nameDate.ReplaceAllString(name, ""), t.Log)
		}
		if t.Path != t.Log {
			l.addArchive(filepath.Dir(t.Path), name, t.Log)
		}
	}
	if below {
		for dir := range dirs {
			l.addArchivesBelow(dir)
		}
	}
}

func (l *listing) addHome(dir, name, log string) {
	if l.homes[dir] == nil {
		l.homes[dir] = map[string]string{}
	}
	l.homes[dir][name] = cmp.Or(l.homes[dir][name], log)
}

// addArchive adds a home, unless the directory has a log of its own with the name.
func (l *listing) addArchive(dir, name, log string) {
	if l.homes[dir][name] == "" && !isFile(filepath.Join(dir, name)) {
		l.addHome(dir, name, log)
	}
}

// addArchivesBelow adds the subdirectories of a directory that have rotated files of its logs.
func (l *listing) addArchivesBelow(dir string) {
	for _, sub := range l.subdirectories(dir) {
		for _, entry := range l.entriesOf(sub) {
			for _, name := range formerNames(entry.Name()) {
				if log := filepath.Join(dir, name); l.logs[log] {
					l.addArchive(sub, name, log)
				}
			}
		}
	}
}

func (l *listing) subdirectories(dir string) (paths []string) {
	for _, entry := range l.entriesOf(dir) {
		if entry.IsDir() {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths
}

// originsOf returns the logs from which a file may have been rotated, by its name and its directory.
func (l *listing) originsOf(path string) (logs []string) {
	for _, name := range formerNames(filepath.Base(path)) {
		if log := l.homes[filepath.Dir(path)][name]; log != "" {
			logs = append(logs, log)
		}
	}
	return logs
}

// addSiblings adds the files in the homes that have the names of rotated files.
func (l *listing) addSiblings() {
	for _, dir := range slices.Sorted(maps.Keys(l.homes)) {
		for _, entry := range l.entriesOf(dir) {
			path := filepath.Join(dir, entry.Name())
			if !l.paths[path] && !entry.IsDir() && len(l.originsOf(path)) > 0 && !l.excludes(path) {
				l.add(path, sibling)
			}
		}
	}
}

// addStrangers adds the files that may have the contents which are not listed yet: the file at the last path of each
// content, and for a content that is sought all files around it.
func (l *listing) addStrangers(files []*followed) {
	dirs := map[string]bool{}
	for _, t := range files {
		if l.files[t.ID] != nil {
			continue
		}
		l.add(t.Path, stranger)
		if t.file != nil {
			// Linux tells where an open file is now, however far it has moved.
			if path, err := os.Readlink(fmt.Sprint("/proc/self/fd/", t.file.Fd())); err == nil {
				l.add(path, stranger)
			}
		}
		if t.isSought() {
			t.searches++
			for _, path := range []string{t.Log, t.Path, cmp.Or(t.Target, t.Log)} {
				dirs[filepath.Dir(path)] = true
			}
		}
	}

	parents := map[string]bool{}
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		l.search(dir, searchDepth)
		parents[filepath.Dir(dir)] = true
	}
	for _, dir := range slices.Sorted(maps.Keys(parents)) {
		if dir != filepath.Dir(dir) {
			l.search(dir, searchDepth/2)
		}
	}
}

// search adds the files of a directory and of some levels below it, the upper levels first.
func (l *listing) search(root string, depth int) {
	level := []string{root}
	for seen := 0; depth >= 0; depth-- {
		var next []string
		for _, dir := range level {
			if seen > searchSize {
				return
			}
			for _, entry := range l.entriesOf(dir) {
				seen++
				if entry.Type().IsRegular() {
					l.add(filepath.Join(dir, entry.Name()), stranger)
				}
			}
			next = append(next, l.subdirectories(dir)...)
		}
		level = next
	}
}

// maxSearches is how often a missing content is sought. One search may fall between two steps of a rotation.
const maxSearches = 3

// isSought reports whether the next listing must search for the content.
func (t *followed) isSought() bool {
	return t.location == missing && !t.Skipped && t.searches < maxSearches
}
