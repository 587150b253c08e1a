package shipper

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"logstore/internal/atomicfile"
	"logstore/internal/truncate"
	"logstore/pkg/format/schema"
)

const (
	uploaderDirectory = "uploader"
	uploaderFile      = "name"
	// tempSuffix is that of incomplete files.
	tempSuffix = ".temp"
	// packSuffix is that of files that are merged for an upload.
	packSuffix = ".pack" + tempSuffix
	// snapshotSuffix is that of copies that Loki made for its queries.
	snapshotSuffix = ".snapshot"
	// corruptSuffix is that of quarantined files.
	corruptSuffix = ".corrupt"
)

// activeDirs are the active index directories. It names, merges and removes the segments in them, and keeps their
// marker files (losses.go). It does not know which local files exist. It is safe for concurrent use.
type activeDirs struct {
	cfg     *Config
	periods schema.Periods
	// paths has each directory once. The first also has uploaderDirectory.
	paths []string
	// pool and decoded have what lookups have opened and decoded of the segments.
	pool    *pool
	decoded *decodedFiles
	logger  *slog.Logger
	metrics *metrics
	now     func() time.Time
	// uploaderName is the prefix of the names of the objects that this process uploads. It is set at the start.
	uploaderName string

	// lastNumber is the last result of uniqueNumber.
	lastNumber atomic.Int64
}

// create creates the directories.
func (d *activeDirs) create() error {
	for _, dir := range d.paths {
		if err := os.MkdirAll(dir, 0o777); err != nil {
			return fmt.Errorf("cannot open active index directory: %w", err)
		}
	}
	return nil
}

// uploaderDir returns the directory of the files that are not index files.
func (d *activeDirs) uploaderDir() string { return filepath.Join(d.paths[0], uploaderDirectory) }

// sweepCorrupt removes quarantined files, except the newest few.
func (d *activeDirs) sweepCorrupt() {
	for _, dir := range d.paths {
		sweepCorrupt(dir, maxCorruptFiles, d.logger)
	}
}

// tableDir returns the directory of a table's local files.
func (d *activeDirs) tableDir(table string) string {
	dir := d.cfg.ActiveIndexDirectory
	if period, _, ok := d.periods.FindTable(table); ok {
		dir = d.cfg.activeDir(&d.periods[period])
	}
	return filepath.Join(dir, table)
}

// readUploader reads the uploader's name, or creates it. The name is kept over restarts, so that a repeated upload
// replaces the same object.
func (d *activeDirs) readUploader(path string) error {
	ok := atomicfile.Load(path, d.logger, func(text []byte) error {
		d.uploaderName = strings.TrimSpace(string(text))
		if !isPlainName(d.uploaderName) {
			return fmt.Errorf("the saved name for this member's index files is unusable: %s is not a "+
				"valid uploader name", truncate.Short(string(text)))
		}
		return nil
	})
	if ok {
		return nil
	}
	d.uploaderName = shortName(d.cfg.IngesterID) + "-" + strconv.FormatInt(d.now().UnixNano(), 10)
	return atomicfile.Replace(path, []byte(d.uploaderName), 0o644)
}

// maxName bounds a member's name within file names, which are limited to 255 bytes.
const maxName = 150

// shortName returns a name of at most maxName bytes. It replaces the rest of a longer one by a hash.
func shortName(name string) string {
	if len(name) <= maxName {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return strings.ToValidUTF8(name[:maxName-17], "") + "-" + hex.EncodeToString(sum[:8])
}

// makeDirectory creates the directory of a table.
func (d *activeDirs) makeDirectory(table string) error {
	if err := os.MkdirAll(d.tableDir(table), 0o777); err != nil {
		return fmt.Errorf("cannot create a directory for an index table: %w", err)
	}
	return nil
}

// quarantine renames a corrupt local file. There is no other copy of its rows, but their chunks are in the bucket.
func (d *activeDirs) quarantine(path string, cause error) {
	d.metrics.corruptFiles.Inc()
	quarantine(path, cause, d.logger)
}

// forget removes a local file. It stays readable for lookups that have it open.
func (d *activeDirs) forget(path string) {
	d.decoded.forget(path)
	if err := d.pool.forget(path); err != nil {
		d.logger.Warn("cannot delete an obsolete local part of an index file; it keeps using disk space",
			"path", path, "err", err)
	}
}
