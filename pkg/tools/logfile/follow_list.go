package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
)

// listing is what a scan has found.
type listing struct {
	files map[fileID]*candidate
	// logs has the logs that the paths name.
	logs map[string]bool
	// paths has the paths that were looked at, and entries the directories that were read.
	paths   map[string]bool
	entries map[string][]fs.DirEntry
	// homes has for a directory and a name the log to which the rotated forms of that name belong.
	homes    map[string]map[string]string
	excludes func(path string) bool
	// unseen are the paths that could not be listed.
	unseen []string
	errors []error
}

// standing says why a file is listed.
type standing uint8

const (
	// named is a file that a path names.
	named standing = iota
	// sibling is a file that was rotated from a named file, by its name.
	sibling
	// stranger is any other file. It is read only if it has a followed content.
	stranger
)

// candidate is a listed file.
type candidate struct {
	Found
	standing standing
	// log is the log to which the file belongs if it has a new content, and origins are the logs from which it may have
	// been rotated. classify sets both, and rank.
	log     string
	origins []string
	rank    int
	// ofKnownLog is set if one of these logs is followed.
	ofKnownLog bool
	// begins is the path of a followed file that begins with the text of this one. waits sets it.
	begins string
}

// The ranks of candidates put originals before their copies.
const (
	originalRank = iota
	rotatedRank
	packedRank
)

// classify reads the name of a file that no content has claimed.
func (l *listing) classify(c *candidate) {
	if c.standing == stranger {
		return
	}

	c.log = LogName(c.Path)
	c.origins = l.originsOf(c.Path)
	if len(c.origins) > 0 && (c.standing == sibling || c.log != c.Path && !l.logs[c.log]) {
		c.log = c.origins[0]
	}
	dir := filepath.Dir(c.Path)
	for _, name := range formerNames(filepath.Base(c.Path)) {
		c.origins = append(c.origins, filepath.Join(dir, name), filepath.Join(filepath.Dir(dir), name))
	}

	switch {
	case IsPacked(c.Path) || filepath.Ext(c.Path) == ".tmp": // The kubelet compresses into a .tmp file.
		c.rank = packedRank
	case len(c.origins) > 0:
		c.rank = rotatedRank
	}
}

func (c *candidate) isRotatedFrom(log string) bool { return slices.Contains(c.origins, log) }

// list finds the files that the paths name, and the files into which these were rotated.
func (f *Follower) list() *listing {
	l := &listing{
		files:    map[fileID]*candidate{},
		logs:     map[string]bool{},
		paths:    map[string]bool{},
		entries:  map[string][]fs.DirEntry{},
		homes:    map[string]map[string]string{},
		excludes: func(path string) bool { return f.cfg.Ignore(path) || f.cfg.Exclude.HasFile(path) },
	}
	for _, path := range f.cfg.Paths {
		found, err := Find([]string{path}, f.cfg.Exclude, l.skip)
		if errors.Is(err, fs.ErrNotExist) {
			l.logs[path], l.unseen = true, append(l.unseen, path)
			l.errors = append(l.errors, fmt.Errorf("waiting for %s, which matches no file yet", path))
		} else if err != nil {
			l.skip(err)
		}
		for _, one := range found {
			if one.link {
				one.Path = resolvePodLink(one.Path)
			}
			if !one.Pipe && l.files[one.id] == nil && !f.cfg.Ignore(one.Path) {
				l.files[one.id] = &candidate{Found: one}
				l.paths[one.Path] = true
				l.logs[one.Path] = true
			}
		}
	}
	if !f.scanned && !f.cfg.SamePaths {
		unnamed := func(t *followed) bool { return !l.logs[t.Log] && !t.IsNamedBy(f.cfg.Paths) }
		f.files = slices.DeleteFunc(f.files, unnamed)
	}
	for _, t := range f.files {
		// A pattern does not match a log between its rotation and the creation of the new file.
		if !l.logs[t.Log] && namesPath(f.cfg.Paths, t.Log) {
			l.logs[t.Log] = true
		}
	}

	l.addHomes(f.files, !f.scanned || slices.ContainsFunc(f.files, (*followed).isSought))
	l.addSiblings()
	l.addStrangers(f.files)
	return l
}

// add lists a regular file, unless it is listed already.
func (l *listing) add(path string, why standing) {
	if l.paths[path] {
		return
	}
	l.paths[path] = true
	found, err := statFile(path)
	if err != nil || found.Pipe || l.files[found.id] != nil {
		return
	}
	if !found.link || checkLinks(path) == nil {
		l.files[found.id] = &candidate{Found: found, standing: why}
	}
}

func (l *listing) skip(err error) {
	l.errors = append(l.errors, fmt.Errorf("skipped %w", err))
	if failed := new(fs.PathError); errors.As(err, &failed) {
		l.unseen = append(l.unseen, filepath.Clean(failed.Path))
	}
}

// hides reports whether a path is below one that could not be listed, such as a volume that is not mounted yet.
func (l *listing) hides(path string) bool {
	return slices.ContainsFunc(l.unseen, func(dir string) bool { return isBelow(path, dir) })
}

// IsNamedBy reports whether one of the paths of a FollowConfig names the file or its log.
func (p *Position) IsNamedBy(paths []string) bool {
	return namesPath(paths, p.Log) || namesPath(paths, p.Path)
}
