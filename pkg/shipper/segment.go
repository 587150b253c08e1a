package shipper

import (
	"context"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
)

// segmentFanIn is how many segments of one level are merged into one of the next, so their number grows with the
// logarithm of the rows, as in an LSM tree.
const segmentFanIn = 12

// segment is an immutable bbolt file with the rows of one commit, or of several merged segments. Rows are not added to
// an existing file, because ids of streams are hashes, and new rows would rewrite most of its pages. All segments of a
// local file are merged for its upload.
type segment struct {
	path string
	// level is the number of merges.
	level int
	// memory has the content of a segment for which the disk had no room. Then no file has the path.
	memory *memoryFile
}

// source returns the path from which the segment is read. It is valid while the segment is reachable.
func (p *segment) source() string {
	if p.memory != nil {
		return p.memory.path
	}
	return p.path
}

// open returns the open file, and a function that releases it.
func (p *segment) open(from *pool) (file *boltindex.File, release func(), err error) {
	open, release, err := from.acquire(context.Background(), p.path, func(context.Context) (openedFile, error) {
		defer runtime.KeepAlive(p)
		f, err := boltindex.Open(p.source())
		return openedFile{file: f}, err
	})
	if err != nil {
		return nil, nil, err
	}
	return open.(*boltindex.File), release, nil
}

// nextSegment returns the path of a new segment. The first has the name of the local file. After a crash each segment
// becomes a local file.
func (f *localFile) nextSegment() string {
	name := f.name
	if len(*f.segments.Load()) > 0 || f.partial {
		name = f.dirs.uniqueNumber()
	}
	return filepath.Join(f.dirs.tableDir(f.table), name)
}

// uniqueNumber returns the time in nanoseconds as a name, never the same twice.
func (d *activeDirs) uniqueNumber() string {
	for {
		last := d.lastNumber.Load()
		next := max(last+1, d.now().UnixNano())
		if d.lastNumber.CompareAndSwap(last, next) {
			return strconv.FormatInt(next, 10)
		}
	}
}

// putRows writes rows to a new segment, which is on disk when it returns. The caller holds writing.
func (f *localFile) putRows(buckets map[string][]schema.Row) error {
	p := &segment{path: f.nextSegment()}
	if err := f.dirs.makeDirectory(f.table); err != nil {
		return err
	}
	if err := boltindex.Build(p.path, buckets); err != nil {
		return err
	}
	f.dirs.markPending(f.table, p.path)
	f.setSegments(append(slices.Clone(*f.segments.Load()), p))
	f.mergeSegments()
	return nil
}

func (f *localFile) setSegments(parts []*segment) { f.segments.Store(&parts) }

// mergeSegments merges the segments of a level once there are segmentFanIn. It runs within the commit that wrote the
// last of them, which gives backpressure to writers.
func (f *localFile) mergeSegments() {
	for level := 0; ; level++ {
		var full, rest []*segment
		for _, p := range *f.segments.Load() {
			if p.level == level {
				full = append(full, p)
			} else {
				rest = append(rest, p)
			}
		}
		if len(full) < segmentFanIn {
			return
		}
		merged := &segment{path: f.nextSegment(), level: level + 1}
		if err := f.dirs.mergeFiles(merged.path, full); err != nil {
			// The rows are on disk and visible without the merge.
			f.dirs.logger.Error("cannot merge parts of index file; the unmerged parts stay on disk and can "+
				"still be queried", "table", f.table, "file", f.name, "err", err)
			return
		}
		f.dirs.markPending(f.table, merged.path)
		f.setSegments(append(rest, merged))
		for _, p := range full {
			f.dirs.unmarkPending(f.table, p.path)
			f.dirs.forget(p.path)
		}
	}
}

// mergeFiles merges segments into a new file.
func (d *activeDirs) mergeFiles(path string, parts []*segment) error {
	files := make([]*boltindex.File, 0, len(parts))
	for _, p := range parts {
		file, release, err := p.open(d.pool)
		if err != nil {
			return err
		}
		defer release()
		files = append(files, file)
	}
	return boltindex.Merge(path, files...)
}

// marshalBolt returns a sealed file as an object of store boltdb-shipper, which pack makes of one bbolt file.
func (f *localFile) marshalBolt(pack func(path string) ([]byte, error)) ([]byte, error) {
	parts := *f.segments.Load()
	if len(parts) == 1 {
		return pack(parts[0].source())
	}
	temp := filepath.Join(f.dirs.tableDir(f.table), f.name+packSuffix)
	if err := f.dirs.mergeFiles(temp, parts); err != nil {
		return nil, err
	}
	defer f.dirs.forget(temp)
	return pack(temp)
}
