package logfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// finder collects the files of Find, each once, and reports the logs that it must leave out.
type finder struct {
	args    []string
	exclude Exclusions
	report  func(error)

	files []Found
	seen  map[fileID]bool
	// linked says for a directory whether its path has a link.
	linked map[string]bool
	// reported has the texts of the errors so far, since a pattern leads to some paths twice.
	reported map[string]bool
}

func newFinder(args []string, exclude Exclusions, report func(error)) *finder {
	return &finder{
		args:     args,
		exclude:  exclude,
		report:   report,
		seen:     map[fileID]bool{},
		linked:   map[string]bool{},
		reported: map[string]bool{},
	}
}

func (f *finder) skip(err error) {
	if !f.reported[err.Error()] {
		f.reported[err.Error()] = true
		f.report(err)
	}
}

// add adds a file. named is set if an argument is its path.
func (f *finder) add(path string, named bool) error {
	if f.exclude.HasFile(path) {
		if named {
			reportLogDriver(path, f.exclude, f.skip)
		}
		return nil
	}

	found, err := statFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if target, linkErr := os.Readlink(path); linkErr == nil {
			return fmt.Errorf("%s: it is a link to %s, which does not exist", path, target)
		}
		return err
	case err != nil || f.seen[found.id]:
		return err
	case found.Pipe && !named:
		return f.explainIrregular(path)
	case !found.Pipe && (found.link || f.isLinked(filepath.Dir(path))):
		// Opening checks this again. Here it keeps a refused link from hiding the file under its own name.
		if err := checkLinks(path); err != nil {
			return err
		}
	}

	f.seen[found.id] = found.id != fileID{}
	found.Named = named
	f.files = append(f.files, found)
	return nil
}

func (f *finder) isLinked(dir string) bool {
	linked, ok := f.linked[dir]
	if !ok {
		linked = targetOf(dir) != ""
		f.linked[dir] = linked
	}
	return linked
}

// explainIrregular says why something other than a regular file is not read. It returns nil if no log is missed.
func (f *finder) explainIrregular(path string) error {
	info, err := os.Stat(path)
	switch {
	case err != nil || info.Mode()&fs.ModeSocket != 0:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s: it is a pipe or a device, which is read only if passed as an argument", path)
	}

	target := targetOf(absolute(path))
	covers := func(arg string) bool { return namesPath([]string{absolute(arg), targetOf(absolute(arg))}, target) }
	if f.exclude.hasDirectory(path) || slices.ContainsFunc(f.args, covers) {
		return nil
	}
	return fmt.Errorf("%s: it is a link to a directory, which is read only if passed as an argument", path)
}

// reportUnmatched reports the directories in which a pattern cannot match a log. filepath.Glob is silent about them.
func reportUnmatched(pattern string, exclude Exclusions, skip func(error)) {
	for above := filepath.Dir(pattern); ; above = filepath.Dir(above) {
		dirs, _ := filepath.Glob(above) // The caller reports a malformed pattern.
		for _, dir := range dirs {
			if info, err := os.Stat(dir); err != nil || !info.IsDir() || exclude.hasDirectory(dir) {
				continue
			}
			reportLogDriver(dir, exclude, skip)
			if file, err := os.OpenFile(dir, noWait, 0); err == nil { //nolint:gosec // The user names it.
				_ = file.Close() // It was only opened.
			} else if errors.Is(err, fs.ErrPermission) {
				skip(err)
			}
		}
		if !strings.ContainsAny(above, "*?[") || above == filepath.Dir(above) {
			return
		}
	}
}
