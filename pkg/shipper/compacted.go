package shipper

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
	"unicode"
	"unicode/utf8"

	"logstore/internal/atomicfile"
	"logstore/internal/truncate"
	"logstore/pkg/format/schema"
)

// uploadedFile, in uploaderDirectory, lists the local files that are uploaded and not removed yet. After a crash these
// must not be uploaded again: the compactor may have merged them since, and removed chunks that they refer to.
const uploadedFile = "uploaded"

// recordUploaded replaces the list. A file that is missing in it because of a crash is uploaded again, like one that was
// never uploaded. This is harmless while its chunks exist.
func (s *Shipper) recordUploaded() {
	// One writer at a time, so the newest list is written last.
	s.noting <- struct{}{}
	defer func() { <-s.noting }()
	var names []string
	for _, f := range s.local.expired(s.now().Add(time.Hour)) {
		for _, p := range *f.segments.Load() {
			names = append(names, filepath.ToSlash(filepath.Join(f.table, filepath.Base(p.path))))
		}
	}
	slices.Sort(names)
	if err := atomicfile.Replace(s.uploadedPath(), []byte(strings.Join(names, "\n")), 0o644); err != nil {
		if failed := s.markUploaded(names); failed != nil {
			s.logger.Warn("cannot record uploaded index files", "err", errors.Join(err, failed))
		}
	}
}

func (s *Shipper) uploadedPath() string {
	return filepath.Join(s.dirs[0], uploaderDirectory, uploadedFile)
}

// dropRecorded removes the files that an earlier run recorded as uploaded. The valid names of a damaged list are used;
// files that it lacks are uploaded again.
func (s *Shipper) dropRecorded() {
	var names []string
	atomicfile.Load(s.uploadedPath(), s.logger, func(text []byte) (err error) {
		names, err = s.parseUploaded(string(text))
		return err
	})
	for _, name := range append(names, s.markedUploaded()...) {
		path := filepath.Join(s.tableDir(filepath.Dir(name)), filepath.Base(name))
		s.unmarkPending(filepath.Dir(name), path)
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.logger.Warn("cannot delete uploaded index file, uploading it again", "path", path, "err", err)
		}
		s.unmarkUploaded(filepath.Dir(name), path)
		_ = os.Remove(filepath.Dir(path)) // It succeeds if the directory is empty.
	}
}

// parseUploaded returns the names in a list of uploaded files, each a table and a file. The error is about the first
// invalid line; names has the valid ones.
func (s *Shipper) parseUploaded(text string) (names []string, err error) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		table, file, _ := strings.Cut(line, "/")
		_, _, ok := s.periods.FindTable(table)
		// The tables of a period that is no longer in the configuration have names of the same kind.
		if !ok && !isTableName(table) || !isPlainName(file) {
			err = cmp.Or(err, fmt.Errorf("%s is no index file", truncate.Short(line)))
			continue
		}
		names = append(names, filepath.Join(table, file))
	}
	return names, err
}

// isPlainName reports whether a text is a valid file name without directories and control characters.
func isPlainName(name string) bool {
	return name != "" && name != "." && name != ".." && !strings.ContainsFunc(name, func(r rune) bool {
		return r == '/' || r == '\\' || r == utf8.RuneError || unicode.IsControl(r)
	})
}

// isTableName reports whether a name ends with the number of a day, as those of tables do.
func isTableName(name string) bool {
	digits := len(name) - len(strings.TrimRight(name, "0123456789"))
	return isPlainName(name) && digits == 5 && len(name) > digits
}

// dropCompacted removes the local files of a table whose uploads the compactor has replaced, so that lookups no longer
// find what it removed. listed is when the listing began; files that were uploaded shortly before it are kept.
func (s *Shipper) dropCompacted(key tableKey, found map[schema.IndexFile]bool, listed time.Time) {
	var gone []*localFile
	for _, f := range s.local.expired(listed.Add(-s.cfg.ResyncInterval)) {
		if f.period == key.period && f.day == key.day && !found[f.object()] {
			gone = append(gone, f)
		}
	}
	if len(gone) == 0 {
		return
	}
	if err := s.drop(gone); err != nil {
		s.logger.Warn("cannot delete compacted local index files", "err", err)
	}
}
