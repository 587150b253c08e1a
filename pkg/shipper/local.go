package shipper

import (
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// localFile is a table file that this process wrote or that an earlier run left. It is uploaded as one object.
type localFile struct {
	dirs   *activeDirs
	period int
	day    int64
	table  string
	// name is the file name, a number derived from the time.
	name string
	// slot is the start of the quarter of an hour in which rows are added to the file, in Unix seconds.
	slot int64
	// slotBegan is that time by monotime.Now, so that the file is sealed in time after a step of the clock.
	slotBegan int64
	// segments are the bbolt files on disk that make up the file.
	segments atomic.Pointer[[]*segment]

	// writing is held while the segments are changed, during I/O on the disk. It guards entries and partial.
	writing sync.Mutex
	// entries are the chunks of the file until its upload, from which lost segments are written again. partial is set
	// if the file has other rows, too.
	entries []headEntry
	partial bool
	// entriesBytes is the memory of entries.
	entriesBytes atomic.Int64

	// justAdopted is set for a file of an earlier run, until its first upload begins. uploadTurn guards it.
	justAdopted bool

	// The state of the upload is guarded by localFiles.mu.
	sealed bool
	// uploaded is the time of the upload, zero before.
	uploaded time.Time
	// failures and retryAt implement the backoff of uploads.
	failures int
	retryAt  time.Time
	// announced is set when the other members were told of the upload.
	announced bool
	// tenants has the hours of the chunks of each tenant. It is nil for a file that this process has not written.
	tenants map[string]model.Interval
}

func newLocalFile(dirs *activeDirs, period int, day int64, table, name string) *localFile {
	f := &localFile{dirs: dirs, period: period, day: day, table: table, name: name}
	f.segments.Store(&[]*segment{})
	return f
}

// object returns the name under which the file is uploaded.
func (f *localFile) object() schema.IndexFile {
	if f.dirs.periods[f.period].Store == schema.StoreTSDB {
		return schema.IndexFile{Name: tsdbName(f.name, f.dirs.uploaderName, f.day)}
	}
	return schema.IndexFile{Name: f.dirs.uploaderName + "-" + f.name + ".gz"}
}

// localFiles are the files in the active index directories, from their first row or their adoption until their
// removal. It sends no request, and is safe for concurrent use.
type localFiles struct {
	cfg     *Config
	periods schema.Periods
	dirs    *activeDirs
	logger  *slog.Logger
	metrics *metrics
	now     func() time.Time
	// started is when this process has opened the directories.
	started time.Time
	// noting is a semaphore for writing the list of uploaded files.
	noting chan struct{}
	// losses are the segments whose rows are gone.
	losses losses

	mu    sync.Mutex
	files []*localFile
	// announced is the position of this process.
	announced Position
}

func (l *localFiles) add(f *localFile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.files = append(l.files, f)
}

func (l *localFiles) remove(f *localFile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.files = slices.DeleteFunc(l.files, func(x *localFile) bool { return x == f })
}

// seal makes a file ready for its upload. The caller must not write to it any more.
func (l *localFiles) seal(f *localFile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f.sealed = true
}

// filter returns the files that fn accepts.
func (l *localFiles) filter(fn func(*localFile) bool) (out []*localFile) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.files {
		if fn(f) {
			out = append(out, f)
		}
	}
	return out
}

// of returns the files of a table.
func (l *localFiles) of(period int, day int64) []*localFile {
	return l.filter(func(f *localFile) bool { return f.period == period && f.day == day })
}

// due returns the sealed files whose upload is due, with force also those in backoff.
func (l *localFiles) due(now time.Time, force bool) []*localFile {
	return l.filter(func(f *localFile) bool { return f.sealed && f.uploaded.IsZero() && (force || !f.retryAt.After(now)) })
}

// expired returns the files that were uploaded before a time.
func (l *localFiles) expired(before time.Time) []*localFile {
	return l.filter(func(f *localFile) bool { return !f.uploaded.IsZero() && f.uploaded.Before(before) })
}

// waiting returns the number of files that are not uploaded.
func (l *localFiles) waiting() int {
	return len(l.filter(func(f *localFile) bool { return f.uploaded.IsZero() }))
}

// has reports whether a table has a file with this name.
func (l *localFiles) has(table, name string) bool {
	return len(l.filter(func(f *localFile) bool { return f.table == table && f.name == name })) > 0
}

// tables returns the tables that have local files.
func (l *localFiles) tables() map[tableKey]bool {
	out := make(map[tableKey]bool)
	for _, f := range l.filter(func(*localFile) bool { return true }) {
		out[tableKey{f.period, f.day}] = true
	}
	return out
}
