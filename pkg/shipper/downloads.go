package shipper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/diskbudget"
	"logstore/internal/lru"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// CacheConfig configures the disk cache of index files. There is one for each index store.
type CacheConfig struct {
	// CacheLocation holds copies of files from the bucket.
	CacheLocation string
	// CacheTTL is how long the copies of an unused table are kept.
	CacheTTL time.Duration
	// CacheBytes bounds the copies on the disk: above it, the least recently used are evicted, unless a query reads
	// them. Zero means no limit.
	CacheBytes int64
	// ResyncInterval is the maximum age of a listing that a lookup uses.
	ResyncInterval time.Duration
	// QueryReadyDays is the number of days before today whose tables are downloaded before the process is ready, and
	// kept up to date. With zero, tables are downloaded when a query needs them.
	QueryReadyDays int
	// MemoryBytes bounds the files that are read into memory while the disk is full.
	MemoryBytes int64
	// MaxOpenFiles bounds the open files.
	MaxOpenFiles int
	// Parallelism bounds the tables that a lookup opens concurrently, and the concurrent downloads of each. The bytes
	// of all downloads are bounded, too (download_room.go).
	Parallelism int
}

// DefaultCacheConfig holds Loki's defaults where Loki has the setting.
var DefaultCacheConfig = CacheConfig{
	CacheLocation:  "boltdb-shipper-cache",
	CacheTTL:       24 * time.Hour,
	ResyncInterval: 5 * time.Minute,
	MemoryBytes:    256 << 20,
	MaxOpenFiles:   1024,
	Parallelism:    64,
}

// DefaultTSDBCacheConfig is the same for the files of store tsdb.
var DefaultTSDBCacheConfig = func() CacheConfig {
	c := DefaultCacheConfig
	c.CacheLocation = "tsdb-shipper-cache"
	return c
}()

// validate returns an error if a setting is invalid. block is the name of the configuration block.
func (c *CacheConfig) validate(block string) error {
	switch {
	case c.CacheLocation == "":
		return fmt.Errorf("%s.cache_location is empty", block)
	case c.CacheTTL <= 0 || c.ResyncInterval <= 0:
		return fmt.Errorf("%s.cache_ttl and resync_interval must be above zero", block)
	case c.CacheBytes < 0 || c.MemoryBytes < 0 || c.QueryReadyDays < 0:
		return fmt.Errorf("%s: the cache size and query_ready_num_days must not be negative", block)
	case c.MaxOpenFiles < 1 || c.Parallelism < 1:
		return errors.New("the limits on open files and parallel downloads must be above zero")
	}
	return nil
}

// downloads are the tables in the bucket of the periods with one index store, and the local copies of their files.
type downloads struct {
	cfg     CacheConfig
	store   string
	periods schema.Periods
	bucket  func(period int) objstore.Bucket
	logger  *slog.Logger
	metrics *downloadMetrics
	now     func() time.Time
	pool    *pool
	decoded *decodedFiles
	budget  *diskbudget.Budget
	// withoutLost is Config.WithoutLost.
	withoutLost bool
	// Both index stores share the next four. opening is a semaphore for the goroutines that download or open copies,
	// which need file descriptors.
	opening   chan struct{}
	recent    *recentUploads
	lineages  *lineages
	emptiness *emptiness
	// local is told of each listing, which may show that the compactor has replaced uploads of this process.
	local *localFiles
	// unpack writes an object to a file, and checks and syncs it.
	unpack func(object schema.IndexFile, path string, r io.Reader, admit func(bytes int) error) error
	// account has the bytes of the copies in the budget of the disk.
	account *diskbudget.Account
	// inFlight bounds the bytes of running downloads.
	inFlight downloadRoom
	// names are the tables in the bucket, by period.
	names []tableNames

	mu sync.Mutex
	// tables are those that lookups have used, or that an earlier run left.
	tables map[tableKey]*remoteTable
	// disk are the copies on the disk, by path, with the bytes that they occupy.
	disk  *lru.Cache[string, int64]
	ready bool

	// memoryBytes is the size of the files in memory, and warnedFull the time of the last warning about a full disk, in
	// nanoseconds.
	memoryBytes, warnedFull atomic.Int64
	// swept is set while the cache location has no quarantined copies.
	swept atomic.Bool
	// firstShortDay is the first day whose files may have short forms.
	firstShortDay atomic.Int64
}

func (c *downloads) table(key tableKey) *remoteTable {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tables[key]
	if t == nil {
		t = &remoteTable{c: c, key: key, name: c.periods[key.period].Table(key.day), files: make(map[schema.IndexFile]*remoteFile)}
		c.tables[key] = t
		c.metrics.tables.Set(float64(len(c.tables)))
	}
	return t
}

// removed records that a copy is no longer on the disk.
func (c *downloads) removed(path string) { c.account.Return(c.untrack(path)) }

// untrack takes a copy out of the cache, and returns the bytes that it has in the account.
func (c *downloads) untrack(path string) int64 {
	c.mu.Lock()
	bytes, _ := c.disk.Get(path)
	c.disk.Remove(path)
	c.metrics.bytes.Set(float64(c.disk.Bytes()))
	c.mu.Unlock()
	c.decoded.forget(path)
	return bytes
}

// forget removes a copy, and closes it after its last reader has released it.
func (c *downloads) forget(path string) {
	defer c.account.Return(c.untrack(path))
	if err := c.pool.forget(path); err != nil {
		c.logger.Warn("cannot delete cached index file; it keeps using disk space", "path", path, "err", err)
	}
}

// resync lists all tables in use, removes the copies of unused ones, and downloads those of QueryReadyDays.
func (c *downloads) resync(ctx context.Context) {
	group := errgroup.Group{}
	group.SetLimit(c.cfg.Parallelism)
	for _, t := range c.all() {
		if c.dropUnused(t) {
			continue
		}
		group.Go(func() error {
			// Listings are renewed before they expire, so lookups seldom wait for one.
			if err := t.refresh(ctx, c.cfg.ResyncInterval/2); err != nil && ctx.Err() == nil {
				c.logger.Warn("cannot list index table in the object store; the next resync tries again",
					"table", t.name, "err", err)
			}
			return nil
		})
	}
	_ = group.Wait()
	c.prepareLogged(ctx)
	sweepCorrupt(c.cfg.CacheLocation, maxCorruptCopies, c.logger)
}

// all returns the tables in use.
func (c *downloads) all() []*remoteTable {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Values(c.tables))
}

// dropUnused removes the copies of a table that was not used within CacheTTL, and reports whether it did.
func (c *downloads) dropUnused(t *remoteTable) bool {
	t.mu.Lock()
	if t.listing != nil || c.now().Sub(t.used) <= c.cfg.CacheTTL || c.wantedReady(t.key) {
		t.mu.Unlock()
		return false
	}
	c.mu.Lock()
	delete(c.tables, t.key)
	c.metrics.tables.Set(float64(len(c.tables)))
	c.mu.Unlock()
	// A lookup that still has a reference to the table lists it again.
	files := t.files
	t.files, t.listed = make(map[schema.IndexFile]*remoteFile), time.Time{}
	t.mu.Unlock()
	for _, f := range files {
		c.forget(f.path)
	}
	removeEmptyDirectories(filepath.Join(c.cfg.CacheLocation, t.name))
	return true
}

func removeEmptyDirectories(dir string) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return
	}
	for _, e := range entries {
		if e.IsDir() {
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
	_ = os.Remove(dir)
}

// quarantine renames a corrupt file.
func quarantine(path string, cause error, logger *slog.Logger) {
	logger.Error("index file corrupt, quarantined", "path", path+corruptSuffix, "err", cause)
	if err := os.Rename(path, path+corruptSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		logger.Error("cannot quarantine index file: the corrupt file could not be renamed", "path", path, "err", err)
	}
}

// isPartial reports whether a name is that of a temporary or quarantined file.
func isPartial(name string) bool {
	return strings.HasSuffix(name, tempSuffix) || strings.HasSuffix(name, corruptSuffix)
}
