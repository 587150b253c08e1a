package filesystem

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"
)

// A file system allows names of 255 bytes, a key may have longer ones between its slashes. Such a name is spread over
// directories: all parts but the last are directories whose names end with splitMark.
const (
	maxFileName = 255
	splitMark   = "~more"
	splitLength = 240
)

// localPath returns the path of a key, or of a directory of keys, below the root.
func localPath(key string) string {
	if len(key) > maxFileName {
		names := strings.Split(key, "/")
		for i, name := range names {
			names[i] = splitName(name)
		}
		key = strings.Join(names, "/")
	}
	return filepath.FromSlash(key)
}

// splitName returns the path of a name.
func splitName(name string) string {
	var path strings.Builder
	for len(name) > maxFileName {
		n := splitLength
		for !utf8.RuneStart(name[n]) {
			n--
		}
		path.WriteString(name[:n] + splitMark + "/")
		name = name[n:]
	}
	return path.String() + name
}

// isSplit reports whether a directory contains the rest of a split name, and returns the beginning of that name.
func isSplit(directory string) (begin string, ok bool) {
	begin, ok = strings.CutSuffix(directory, splitMark)
	return begin, ok && len(begin) > splitLength-utf8.UTFMax
}

// foundEntry is an entry of a directory with its whole name.
type foundEntry struct {
	name string
	fs.DirEntry
}

// readNames returns the entries of a directory with their whole names.
func readNames(path string) ([]foundEntry, error) {
	d, err := openObject(path, os.O_RDONLY)
	if err != nil {
		return nil, ignoreAbsent(err)
	}
	entries, err := d.ReadDir(-1)
	_ = d.Close()
	if err = ignoreAbsent(err); err != nil {
		return nil, err
	}
	found := make([]foundEntry, 0, len(entries))
	for _, e := range entries {
		begin, ok := isSplit(e.Name())
		if !ok || !e.IsDir() {
			found = append(found, foundEntry{e.Name(), e})
			continue
		}
		rest, err := readNames(filepath.Join(path, e.Name()))
		if err != nil {
			return nil, err
		}
		for _, r := range rest {
			found = append(found, foundEntry{begin + r.name, r.DirEntry})
		}
	}
	return found, nil
}
