package shipper

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"logstore/internal/diskbudget"
	"logstore/pkg/format/schema"
)

// maxCorruptCopies and maxCorruptFiles bound the quarantined files that are kept for inspection: copies of objects,
// which can be downloaded again, and local files, which were not uploaded yet.
const (
	maxCorruptCopies = 8
	maxCorruptFiles  = 64
)

// arrived records a copy that was written to the disk.
func (c *downloads) arrived(path string, info fs.FileInfo) {
	// Some file systems report the blocks of a new file late.
	size := max(diskbudget.Occupied(info), info.Size())
	c.mu.Lock()
	defer c.mu.Unlock()
	replaced, _ := c.disk.Get(path)
	c.account.Add(size - replaced)
	c.disk.Put(path, size, size)
	c.metrics.bytes.Set(float64(c.disk.Bytes()))
}

// used marks a copy as recently used.
func (c *downloads) used(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disk.Get(path)
}

// evict removes copies until they fit into the cache.
func (c *downloads) evict() {
	if c.cfg.CacheBytes > 0 {
		c.evictUntil(func(held, _ int64) bool { return held <= c.cfg.CacheBytes })
	}
}

// evictUntil removes copies, least recently used first, except those that lookups read, until enough returns true for
// the bytes that are left and the bytes that are removed.
func (c *downloads) evictUntil(enough func(held, freed int64) bool) {
	var old []string
	freed := int64(0)
	c.mu.Lock()
	for range c.disk.Len() {
		if enough(c.disk.Bytes(), freed) {
			break
		}
		path, size, _ := c.disk.Oldest()
		if c.pool.reads(path) {
			c.disk.Get(path)
			continue
		}
		c.disk.RemoveOldest()
		old, freed = append(old, path), freed+size
	}
	c.mu.Unlock()
	defer c.account.Return(freed)
	for _, path := range old {
		c.forget(path)
		c.metrics.evictions.Inc()
	}
}

// openCache creates the cache directory and adopts the copies in it.
func (c *downloads) openCache() error {
	if !slices.ContainsFunc(c.periods, func(p schema.PeriodConfig) bool { return p.Store == c.store }) {
		if _, err := os.Stat(c.cfg.CacheLocation); errors.Is(err, fs.ErrNotExist) {
			return nil // no period has this store
		}
	}
	c.account = c.budget.Cache(diskbudget.IndexCopies, c.cfg.CacheLocation, c.shrink)
	err := os.MkdirAll(c.cfg.CacheLocation, 0o777)
	if isFull(err) {
		return nil // The first download that finds room creates the directory.
	}
	if err == nil {
		err = c.adopt()
	}
	if err != nil {
		return fmt.Errorf("cannot open cache location of the index: %w", err)
	}
	return nil
}

// adopt adds the copies of an earlier run to the cache, so that they can expire, and removes incomplete files.
func (c *downloads) adopt() error {
	directories, err := os.ReadDir(c.cfg.CacheLocation)
	if err != nil {
		return err
	}
	for _, directory := range directories {
		period, day, ok := c.periods.FindTable(directory.Name())
		if !ok || !directory.IsDir() || c.periods[period].Store != c.store {
			continue
		}
		if err := c.adoptTable(tableKey{period, day}, filepath.Join(c.cfg.CacheLocation, directory.Name())); err != nil {
			return err
		}
	}
	sweepCorrupt(c.cfg.CacheLocation, maxCorruptCopies, c.logger)
	c.evict()
	return nil
}

func (c *downloads) adoptTable(key tableKey, dir string) error {
	var t *remoteTable
	err := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		rel, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		if rel = strings.TrimSuffix(rel, shortSuffix); strings.HasSuffix(rel, tempSuffix) {
			return os.Remove(path)
		}
		info, err := e.Info()
		object, ok := schema.ParseIndexKey("", filepath.ToSlash(rel)+".gz")
		if err != nil || !ok || isPartial(object.Name) {
			return err
		}
		if t == nil {
			t = c.table(key)
		}
		if t.used.Before(info.ModTime()) {
			t.used = info.ModTime()
		}
		t.files[object] = &remoteFile{object: object, path: path}
		t.files[object].adopted.Store(true)
		c.arrived(path, info)
		return nil
	})
	removeEmptyDirectories(dir)
	return err
}

// sweepCorrupt removes files that were quarantined, except the newest few.
func sweepCorrupt(dir string, keep int, logger *slog.Logger) {
	type damagedFile struct {
		path string
		at   time.Time
	}
	var files []damagedFile
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || !strings.HasSuffix(path, corruptSuffix) {
			return nil // unreadable entries are kept
		}
		if info, err := e.Info(); err == nil {
			files = append(files, damagedFile{path, info.ModTime()})
		}
		return nil
	})
	slices.SortFunc(files, func(a, b damagedFile) int { return b.at.Compare(a.at) })
	for _, f := range files[min(keep, len(files)):] {
		if err := os.Remove(f.path); err != nil {
			logger.Warn("cannot delete quarantined index file; it keeps using disk space", "path", f.path, "err", err)
			continue
		}
		logger.Info("old quarantined index file deleted", "path", f.path)
	}
}

// compareKeys orders tables, newest first.
func compareKeys(a, b tableKey) int {
	return cmp.Or(cmp.Compare(b.day, a.day), cmp.Compare(b.period, a.period))
}
