package compactor

import (
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
)

// This file gives each part of a Compactor what it uses. No part gets the Compactor or its Deps.

// buildParts builds the stores, and then the steps of a pass, which use the stores.
func (c *Compactor) buildParts() {
	c.writers = &writerDeps{
		lost:     &lostChunks{},
		cfg:      c.cfg,
		periods:  c.deps.Periods,
		chunks:   c.deps.Chunks,
		requests: c.deps.Deletes,
		logger:   c.deps.Logger,
		metrics:  c.metrics,
		now:      c.deps.Now,
	}
	c.tables = &tableStore{
		cfg:     c.cfg,
		periods: c.deps.Periods,
		buckets: c.buckets,
		logger:  c.deps.Logger,
		metrics: c.metrics,
		status:  c.status,
		now:     c.deps.Now,
		bad:     &badFiles{now: c.deps.Now},
	}
	c.marks = &markStore{
		buckets:  c.buckets,
		chunks:   c.deps.Chunks,
		logger:   c.deps.Logger,
		now:      c.deps.Now,
		arrivals: markArrivals{delay: c.cfg.chunkDelay(), listings: map[objstore.Bucket]marksListing{}},
	}

	c.superseded = &supersededFiles{
		cfg:     c.cfg,
		buckets: c.buckets,
		next:    c.next,
		logger:  c.deps.Logger,
		metrics: c.metrics,
		status:  c.status,
		now:     c.deps.Now,
	}
	c.retention = c.newRetentionState()
	c.deletes = &deleteState{
		cfg:       c.cfg,
		periods:   c.deps.Periods,
		buckets:   c.buckets,
		requests:  c.deps.Deletes,
		flush:     c.deps.Flush,
		chunks:    c.deps.Chunks,
		tables:    c.tables,
		marks:     c.marks,
		writers:   c.writers,
		next:      c.next,
		logger:    c.deps.Logger,
		now:       c.deps.Now,
		applied:   map[string]map[tableID]string{},
		heldUntil: map[string]time.Time{},
	}
	c.compaction = &tableCompactor{
		cfg:       c.cfg,
		buckets:   c.buckets,
		tables:    c.tables,
		writers:   c.writers,
		helpers:   c.deps.Helpers,
		compacted: c.deps.Compacted,
		logger:    c.deps.Logger,
		metrics:   c.metrics,
		now:       c.deps.Now,
		seen:      &seenTables{files: map[tableID]map[string]*seenFiles{}},
		backlog:   NewBacklog("index", c.deps.Now, c.deps.Registerer),
	}
	c.garbage = &garbageCollector{
		cfg:           c.cfg,
		periods:       c.deps.Periods,
		buckets:       c.buckets,
		chunks:        c.deps.Chunks,
		tables:        c.tables,
		marks:         c.marks,
		uploadIndexes: c.deps.UploadIndexes,
		next:          c.next,
		logger:        c.deps.Logger,
		metrics:       c.metrics,
		status:        c.status,
		now:           c.deps.Now,
	}
}

func (c *Compactor) newRetentionState() *retentionState {
	self := retention.Claimant{
		Cluster:   c.cfg.Cluster,
		Member:    c.cfg.Member,
		ID:        c.cfg.ID,
		Directory: c.cfg.Directory,
		Addrs:     c.deps.Addrs,
	}
	room := &diskRoom{
		cfg:       c.cfg,
		periods:   c.deps.Periods,
		chunks:    c.deps.Chunks,
		listDisks: c.deps.Disks,
		logger:    c.deps.Logger,
		metrics:   c.metrics,
		status:    c.status,
	}
	return &retentionState{
		cfg:       c.cfg,
		periods:   c.deps.Periods,
		limits:    c.deps.Limits,
		mayLabel:  c.deps.MayLabel,
		bucket:    c.deps.Retention,
		unsettled: c.deps.Unsettled,
		chunks:    c.deps.Chunks,
		tables:    c.tables,
		next:      c.next,
		logger:    c.deps.Logger,
		metrics:   c.metrics,
		status:    c.status,
		now:       c.deps.Now,
		claims:    newClusterClaims(c.buckets.all(), self, c.deps.Logger, c.metrics.conflicts),
		room:      room,
	}
}

func (c *Compactor) newUndo(term *leader.Term) *undo {
	return &undo{
		workDir: c.cfg.Directory,
		periods: c.deps.Periods,
		buckets: c.buckets,
		marks:   c.marks,
		writers: c.writers,
		logger:  c.deps.Logger,
		metrics: c.metrics,
		status:  c.status,
		term:    term,
		rows:    map[tableID][]string{},
	}
}
