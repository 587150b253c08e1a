package shipper

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/tsdb/fileutil"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/shipper/series"
)

// tsdbFile is a memory-mapped TSDB file.
type tsdbFile struct {
	*tsdb.Index
	mapped *fileutil.MmapFile
	// ends is what readEnds returned when the file was opened.
	ends [2][4]byte
}

// readEnds returns the first and the last bytes of the file: its magic number and the checksum of its table of
// contents. They change if the file is overwritten while it is mapped, after which lookups might find nothing without
// an error.
func (f *tsdbFile) readEnds() [2][4]byte {
	b := f.mapped.Bytes()
	return [2][4]byte{[4]byte(b), [4]byte(b[len(b)-4:])}
}

// Close unmaps the file. No result of the Index points into it.
func (f *tsdbFile) Close() error { return unmap(f.mapped) }

// unmap closes a mapping whose file descriptor may be closed.
func unmap(mapped *fileutil.MmapFile) error {
	if err := mapped.Close(); !errors.Is(err, os.ErrClosed) {
		return err
	}
	return nil
}

func openTSDB(path string) (*tsdbFile, error) {
	if info, err := os.Stat(path); err == nil && info.Size() == 0 {
		return nil, fmt.Errorf("cannot open TSDB index file %s: %w: it is empty", path, tsdb.ErrCorrupt) // nothing to map
	}
	mapped, err := fileutil.OpenMmapFile(path)
	if err != nil {
		return nil, fmt.Errorf("cannot open TSDB index file %s: %w", path, err)
	}
	x, err := tsdb.Open(mapped.Bytes())
	if err != nil {
		return nil, errors.Join(fmt.Errorf("cannot open TSDB index file %s: %w", path, err), mapped.Close())
	}
	_ = mapped.File().Close() // The mapping needs no file descriptor.
	f := &tsdbFile{Index: x, mapped: mapped}
	f.ends = f.readEnds()
	return f, nil
}

// openIndex opens an index file. Its name determines the format.
func openIndex(path string) (io.Closer, error) { return openAs(path, path) }

// openAs opens an index file in the format of another name.
func openAs(name, path string) (io.Closer, error) {
	if tsdb.IsFile(name) {
		return openTSDB(path)
	}
	if strings.HasSuffix(name, shortSuffix) {
		if short, err := openShort(path); err == nil {
			return short, nil
		}
	}
	return boltindex.Open(path)
}

// isCorrupt reports whether an error was caused by a damaged index file.
func isCorrupt(err error) bool {
	return errors.Is(err, boltindex.ErrCorrupt) || errors.Is(err, tsdb.ErrCorrupt)
}

// unpackIndex writes an index object to a file, which grows only if admit agrees. admit may be nil.
func unpackIndex(object schema.IndexFile, path string, r io.Reader, admit func(bytes int) error) error {
	check := func(path string) error { return checkTSDB(object, path) }
	return boltindex.UnpackAdmitted(path, r, object.Compressed(), check, admit)
}

// checkTSDB checks a TSDB file completely. Other files are checked when they are opened.
func checkTSDB(object schema.IndexFile, path string) error {
	if !tsdb.IsFile(object.Name) {
		return nil
	}
	f, err := openTSDB(path)
	if err != nil {
		return err
	}
	if err = f.Check(); err != nil {
		err = fmt.Errorf("cannot read TSDB index file %s: %w", path, err)
	}
	return errors.Join(err, f.Close())
}

// tenantTSDB is a TSDB file opened for the lookup of one tenant.
type tenantTSDB struct {
	*tsdbFile
	object schema.IndexFile
	// key is that of the file's streams in the cache of series.
	key    fileKey
	reader series.TSDBReader
}

// tsdbName returns the object name for a local file: the time in seconds, and the uploader. The name of the local file
// begins with that time. If it is longer, it is appended to make the object name unique.
func tsdbName(local, uploader string, day int64) string {
	const digits = 10
	seconds, rest := strconv.FormatInt(day*schema.MillisPerDay/1000, 10), "-"+local
	if n := len(local) - len(strings.TrimLeft(local, "0123456789")); n >= digits {
		seconds = local[:digits]
		if len(local) == digits {
			rest = ""
		}
	}
	return tsdb.UploadedName(seconds, uploader+rest)
}

// marshalTSDB returns a sealed file as an object of store tsdb, nil if it has no chunks.
func (f *localFile) marshalTSDB() ([]byte, error) {
	rows := tsdb.NewRows(&f.dirs.periods[f.period])
	if err := f.eachRow(rows.Add); err != nil {
		return nil, fmt.Errorf("cannot create a TSDB index file of table %s: %w", f.table, err)
	}
	b, err := rows.Index(true)
	if err != nil {
		return nil, fmt.Errorf("cannot create a TSDB index file of table %s: %w", f.table, err)
	}
	if b == nil {
		return nil, nil
	}
	return boltindex.CompressBytes(b)
}
