package filesystem

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"logstore/internal/diskbudget"
	"logstore/pkg/objstore"
)

// dirEntry is one name in a directory.
type dirEntry struct {
	name string // with a slash at the end for a directory, which makes the names' order the keys' order
	fs.DirEntry
}

func (e dirEntry) isDir() bool { return strings.HasSuffix(e.name, "/") }

// List implements objstore.Bucket. Objects that are put or deleted concurrently may be listed or not. An unreadable
// directory fails the listing, unless it is lost+found, or opts have objstore.SkipUnreadable.
func (b *Bucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	dir, rest := path.Split(prefix)
	return b.walk(ctx, dir, rest, fn, opts, func(_ string, err error) error { return err })
}

// walk lists the objects below dir, which is empty or ends with a slash, whose next name begins with rest. If dir cannot
// be read, walk returns what failed makes of the error.
func (b *Bucket) walk(
	ctx context.Context, dir, rest string, fn func(objstore.ObjectInfo) error, opts []objstore.ListOption,
	failed func(dir string, err error) error,
) error {
	entries, err := b.readDir(ctx, dir, rest)
	if err != nil {
		return failed(dir, fmt.Errorf("cannot list objects under %q: %w", dir+rest, err))
	}
	skipBelow := func(dir string, err error) error { return skip(opts, dir, err) }
	for k, e := range entries {
		if e.isDir() {
			if err := b.walk(ctx, dir+e.name, "", fn, opts, skipBelow); err != nil {
				return err
			}
			continue
		}
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("cannot list objects under %q: %w", dir+rest, err)
		}
		info, err := b.info(dir, e)
		if err != nil {
			if errors.Is(err, objstore.ErrNotFound) {
				continue
			}
			return failed(dir, fmt.Errorf("cannot list objects under %q: %w", dir+rest, err))
		}
		if k == len(entries)-1 && dir != "" && rest == "" {
			if own, err := os.Stat(b.dirPath(dir)); err == nil {
				info.Occupied += diskbudget.Occupied(own)
			}
		}
		if err := fn(info); err != nil {
			return err
		}
	}
	return nil
}

// skip returns nil if a listing may go on without a directory, and otherwise the error of that directory.
func skip(opts []objstore.ListOption, dir string, err error) error {
	if !objstore.IsUnreadable(err) {
		return err
	}
	if isLostAndFound(dir) {
		return nil
	}
	return objstore.SkipDirectory(opts, dir, err)
}

// isLostAndFound reports whether a directory is the one that a file system keeps at the root of a volume. Only root
// may read it, and it never holds objects.
func isLostAndFound(dir string) bool { return path.Base(dir) == "lost+found" }

func (b *Bucket) info(dir string, e dirEntry) (objstore.ObjectInfo, error) {
	info, err := e.Info()
	if err == nil && info.Mode()&fs.ModeSymlink != 0 {
		info, err = os.Stat(b.dirPath(dir + e.name))
	}
	if err != nil {
		return objstore.ObjectInfo{}, absent(err)
	}
	return objstore.ObjectInfo{
		Key:      dir + e.name,
		Size:     info.Size(),
		ModTime:  info.ModTime(),
		Occupied: diskbudget.Occupied(info),
	}, nil
}

// ListDirs implements objstore.Bucket. A directory without any object in it is not shown, as S3 would not.
func (b *Bucket) ListDirs(ctx context.Context, prefix string, fn func(dir string) error) error {
	dir, rest := path.Split(prefix)
	entries, err := b.readDir(ctx, dir, rest)
	if err != nil {
		return fmt.Errorf("cannot list directories under %q: %w", prefix, err)
	}
	for _, e := range entries {
		if !e.isDir() {
			continue
		}
		switch used, err := b.holdsObject(ctx, dir+e.name); {
		case err != nil:
			return fmt.Errorf("cannot list directories under %q: %w", prefix, err)
		case !used:
			continue
		}
		if err := fn(dir + e.name); err != nil {
			return err
		}
	}
	return nil
}

// holdsObject reports whether there is any object in dir or below. An unreadable directory may hold one: it is shown,
// so that only its own listing fails.
func (b *Bucket) holdsObject(ctx context.Context, dir string) (bool, error) {
	entries, err := b.readDir(ctx, dir, "")
	if objstore.IsUnreadable(err) {
		return !isLostAndFound(dir), nil
	}
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(entries, func(e dirEntry) bool { return !e.isDir() }) {
		return true, nil
	}
	for _, e := range entries {
		if used, err := b.holdsObject(ctx, dir+e.name); used || err != nil {
			return used, err
		}
	}
	return false, nil
}

// readDir returns the directories and objects of dir whose name begins with rest, in the order of keys. Temporary
// files, names that no key may have, and anything but files and directories are left out; a missing directory has no
// entries.
func (b *Bucket) readDir(ctx context.Context, dir, rest string) ([]dirEntry, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if !objstore.PossiblePrefix(dir) {
		return nil, nil
	}
	found, err := readNames(b.dirPath(dir))
	if err != nil {
		return nil, err
	}
	var entries []dirEntry
	for _, e := range found {
		name := e.name
		if !strings.HasPrefix(name, rest) && !strings.HasPrefix(name+"/", rest) {
			continue
		}
		if strings.HasPrefix(e.Name(), tempPrefix) || !objstore.ValidName(name) || !utf8.ValidString(name) {
			continue
		}
		switch mode := b.mode(dir, e); {
		case mode.IsDir():
			entries = append(entries, dirEntry{name + "/", e.DirEntry})
		case mode.IsRegular():
			entries = append(entries, dirEntry{name, e.DirEntry})
		}
	}
	slices.SortFunc(entries, func(x, y dirEntry) int { return strings.Compare(x.name, y.name) })
	return entries, nil
}

// mode returns the type of an entry, or of what it links to.
func (b *Bucket) mode(dir string, e foundEntry) fs.FileMode {
	if e.Type()&fs.ModeSymlink == 0 {
		return e.Type()
	}
	info, err := os.Stat(b.dirPath(dir + e.name))
	if objstore.IsUnreadable(err) {
		return fs.ModeDir // The link may lead to a directory of objects, which must not seem empty.
	}
	if err != nil {
		return fs.ModeIrregular
	}
	return info.Mode().Type()
}

func (b *Bucket) dirPath(dir string) string {
	return filepath.Join(b.root, localPath(dir))
}
