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

	"logstore/pkg/format/schema"
)

// maxCorruptCopies and maxCorruptFiles bound the quarantined files that are kept for inspection: copies of objects,
// which can be downloaded again, and local files, which were not uploaded yet.
const (
	maxCorruptCopies = 8
	maxCorruptFiles  = 64
)

// arrived records a copy that was written to the disk.
func (c *downloads) arrived(path string, size int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disk.Put(path, struct{}{}, size)
	c.metrics.bytes.Set(float64(c.disk.Bytes()))
}

// used marks a copy as recently used.
func (c *downloads) used(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disk.Get(path)
}

// evict removes copies until they fit into the cache, least recently used first, except those that lookups read.
func (c *downloads) evict() {
	var old []string
	c.mu.Lock()
	for range c.disk.Len() {
		if c.cfg.CacheBytes == 0 || c.disk.Bytes() <= c.cfg.CacheBytes {
			break
		}
		path, _, _ := c.disk.Oldest()
		if c.pool.reads(path) {
			c.disk.Get(path)
			continue
		}
		c.disk.RemoveOldest()
		old = append(old, path)
	}
	c.mu.Unlock()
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
	err := os.MkdirAll(c.cfg.CacheLocation, 0o777)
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
		if strings.HasSuffix(rel, tempSuffix) {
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
		c.arrived(path, info.Size())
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
			logger.Warn("cannot delete quarantined index file", "path", f.path, "err", err)
			continue
		}
		logger.Info("old quarantined index file deleted", "path", f.path)
	}
}

// compareKeys orders tables, newest first.
func compareKeys(a, b tableKey) int {
	return cmp.Or(cmp.Compare(b.day, a.day), cmp.Compare(b.period, a.period))
}
