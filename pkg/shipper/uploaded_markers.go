package shipper

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// A full disk does not take the list of uploaded files, and without the list a crash would upload the files again. An
// empty file needs no block, so each uploaded segment then gets a marker with this suffix.
const uploadedSuffix = markerSeparator + "uploaded"

// markUploaded writes markers for the lines of a list of uploaded files.
func (d *activeDirs) markUploaded(names []string) error {
	var errs []error
	for _, name := range names {
		errs = append(errs, os.WriteFile(d.markerPath(filepath.Dir(name), name)+uploadedSuffix, nil, 0o600))
	}
	return errors.Join(errs...)
}

// unmarkUploaded removes the marker of a segment that is gone. Most segments have none.
func (d *activeDirs) unmarkUploaded(table, segmentPath string) {
	_ = os.Remove(d.markerPath(table, segmentPath) + uploadedSuffix)
}

// markedUploaded returns the files with such a marker, as parseUploaded does.
func (d *activeDirs) markedUploaded() (names []string) {
	entries, _ := os.ReadDir(d.pendingDir()) // findLosses logs the error.
	for _, e := range entries {
		if marker, ok := strings.CutSuffix(e.Name(), uploadedSuffix); ok {
			valid, _ := d.parseUploaded(strings.Replace(marker, markerSeparator, "/", 1))
			names = append(names, valid...)
		}
	}
	return names
}
