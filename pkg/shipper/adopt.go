package shipper

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"logstore/pkg/format/boltindex"
)

// adopt reads the uploader's name and adopts the files of earlier runs.
func (l *localFiles) adopt() error {
	if err := l.dirs.readUploader(filepath.Join(l.dirs.uploaderDir(), uploaderFile)); err != nil {
		return fmt.Errorf("cannot save the name under which this member uploads index files: %w", err)
	}
	l.dirs.dropRecorded()
	for _, dir := range l.dirs.paths {
		if err := l.adoptTables(dir); err != nil {
			return err
		}
		sweepCorrupt(dir, maxCorruptFiles, l.logger)
	}
	l.findLosses()
	return nil
}

// adoptTables adopts the tables in a directory.
func (l *localFiles) adoptTables(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("cannot open active index directory: %w", err)
	}
	for _, e := range entries {
		if e.Name() == uploaderDirectory || slices.Contains(lokiDirectories, e.Name()) {
			continue
		}
		if err := l.adoptTable(dir, e); err != nil {
			return fmt.Errorf("cannot open active table %s: %w", e.Name(), err)
		}
	}
	return nil
}

// lokiDirectories are left by Loki in its tsdb_shipper.active_index_directory. It uploads their contents at shutdown,
// and package fsck finds the files that it has not uploaded.
var lokiDirectories = []string{"wal", "scratch", "multitenant", "per_tenant"}

// adoptTable adopts the files in a table's directory. Directories that are not a table of any period are ignored.
func (l *localFiles) adoptTable(parent string, e fs.DirEntry) error {
	name := e.Name()
	period, day, ok := l.periods.FindTable(name)
	if !ok {
		l.logger.Warn("unknown entry in active index directory, ignoring", "name", name)
		return nil
	}
	dir := filepath.Join(parent, name)
	if !e.IsDir() {
		// Loki 1 wrote a table as one file.
		if err := moveIntoDirectory(dir); err != nil {
			return err
		}
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		path := filepath.Join(dir, f.Name())
		switch {
		case f.IsDir() || strings.HasSuffix(f.Name(), corruptSuffix):
		case strings.HasSuffix(f.Name(), tempSuffix), strings.HasSuffix(f.Name(), snapshotSuffix):
			if err := os.Remove(path); err != nil {
				return err
			}
		default:
			l.adoptFile(period, day, name, f.Name(), path)
		}
	}
	_ = os.Remove(dir) // It succeeds if the directory is empty.
	return nil
}

// moveIntoDirectory replaces a file by a directory of the same name that contains it.
func moveIntoDirectory(path string) error {
	if err := os.Rename(path, path+tempSuffix); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o777); err != nil {
		return err
	}
	return os.Rename(path+tempSuffix, filepath.Join(path, filepath.Base(path)))
}

// adoptFile adds a file of an earlier run to the local files. A damaged one is quarantined, so that it does not prevent
// the start.
func (l *localFiles) adoptFile(period int, day int64, table, name, path string) {
	l.dirs.markPending(table, path)
	if err := boltindex.Check(path); errors.Is(err, boltindex.ErrCorrupt) {
		l.dirs.quarantine(path, err)
		return
	}
	f := newLocalFile(l.dirs, period, day, table, name)
	f.sealed, f.partial, f.justAdopted = true, true, true
	f.setSegments([]*segment{{path: path}})
	l.add(f)
}
