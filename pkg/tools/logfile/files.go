package logfile

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Found is a file to read.
type Found struct {
	Path string
	// Named is set if the user named the file itself, and not a directory or pattern.
	Named    bool
	Modified time.Time
	Size     int64
	// Pipe is set if the file can be read only once.
	Pipe bool
	// First is the time of the first entry, or of the last change if there are no timestamps.
	First int64

	id fileID
	// link is set if Path is a symbolic link.
	link bool
}

// Find returns the files for the arguments: files, directories with everything below them, and patterns that the
// shell did not expand. skip is called with the errors of what cannot be read below a directory.
func Find(args []string, exclude Exclusions, skip func(error)) ([]Found, error) {
	f := newFinder(args, exclude, skip)
	add, skip := f.add, f.skip
	for _, arg := range args {
		info, err := os.Stat(arg)
		if errors.Is(err, fs.ErrNotExist) {
			paths, bad := glob(arg, exclude, skip)
			if bad != nil || len(paths) == 0 {
				return nil, err
			}
			for _, m := range paths {
				if err := findBelow(m, exclude, add, skip); err != nil {
					return nil, err
				}
			}
			continue
		}
		if err != nil {
			return nil, err
		}
		if info.IsDir() {
			if _, err = os.ReadDir(arg); err == nil {
				err = findBelow(arg, exclude, add, skip)
			}
		} else {
			err = add(arg, true)
		}
		if err != nil {
			return nil, err
		}
	}
	return f.files, nil
}

func statFile(path string) (Found, error) {
	info, err := os.Lstat(path)
	link := err == nil && info.Mode()&fs.ModeSymlink != 0
	if link {
		info, err = os.Stat(path)
	}
	if err != nil {
		return Found{}, err
	}
	return Found{
		Path:     path,
		Modified: info.ModTime(),
		Size:     info.Size(),
		Pipe:     !info.Mode().IsRegular(),
		id:       idOf(path, info),
		link:     link,
	}, nil
}

// findBelow adds a file, or all files below a directory except for hidden ones.
func findBelow(root string, exclude Exclusions, add func(string, bool) error, skip func(error)) error {
	if info, err := os.Stat(root); err == nil && info.IsDir() {
		root += string(filepath.Separator) // WalkDir does not enter a link to a directory otherwise.
	}
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist): // It was removed during the walk.
			return nil
		case errors.Is(err, fs.ErrPermission):
			skip(err)
			return nil
		case err != nil:
			return err
		case path != root && strings.HasPrefix(entry.Name(), "."):
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		case entry.IsDir() && exclude.hasDirectory(path):
			if path == root {
				reportLogDriver(path, exclude, skip)
			}
			return fs.SkipDir
		case entry.IsDir():
			reportLogDriver(path, exclude, skip)
			return nil
		}
		if err := add(path, false); err != nil && !errors.Is(err, fs.ErrNotExist) { // It was removed during the walk.
			skip(err)
		}
		return nil
	})
}

// Sort puts the files with the oldest lines first. first returns the time of a file's first entry.
func Sort(files []Found, first func(Found) (int64, error)) error {
	for i := range files {
		at, err := first(files[i])
		if err != nil {
			return err
		}
		if at == 0 {
			at = files[i].Modified.UnixNano()
		}
		files[i].First = at
	}
	slices.SortStableFunc(files, func(a, b Found) int { return cmp.Compare(a.First, b.First) })
	return nil
}

// OpenEntries opens a file and returns a reader of its entries. It first reads the whole file if that is necessary
// to infer the order of dates, the first day of times without a date, or the first year of dates without a year.
func OpenEntries(path string, opts Options) (*File, *Reader, error) {
	if opts.surveyed {
		return openEntries(path, opts)
	}
	opts.surveyed = true
	f, r, err := openEntries(path, opts)
	if errors.Is(err, ErrDateOrder) {
		opts.sample = maxLine
		f, r, err = openEntries(path, opts)
	}
	if err != nil || r.first == 0 || r.clock.neighbor != 0 && r.layout.kind != timeOfDay {
		return f, r, err
	}
	defer f.Close()
	begin := r.clock.day
	for err == nil { // The second reader meets an error again, after the entries before it.
		_, err = r.Next()
	}
	opts.yearsBack = -r.clock.fewestYearsBack
	if r.clock.dayGuessed {
		opts.settleFirstDay(path, r, int(r.clock.day.Sub(begin)/(24*time.Hour)))
	}
	return openEntries(path, opts)
}

func openEntries(path string, opts Options) (*File, *Reader, error) {
	f, err := Open(path)
	if err != nil {
		return nil, nil, err
	}
	r, err := NewReader(f, opts)
	if err != nil {
		_ = f.Close()
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}
	return f, r, nil
}

// IsPacked reports whether the name of a file says that it is compressed.
func IsPacked(path string) bool {
	return slices.Contains([]string{".gz", ".xz", ".zst", ".bz2", ".lz4"}, strings.ToLower(filepath.Ext(path)))
}
