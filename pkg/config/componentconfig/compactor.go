package componentconfig

import (
	"path/filepath"
	"time"

	"logstore/pkg/compactor"
	"logstore/pkg/deletes"
	"logstore/pkg/format/schema"
)

// SkipIndexesAt configures how many missing skip indexes the compactor builds in a pass, and its working directory.
type SkipIndexesAt struct {
	Directory string
	PerPass   int
}

// compactor builds the settings of compaction, retention and delete requests.
func (m *builder) compactor() {
	in, own, write := &m.cfg.Compactor, &m.cfg.Logstore, &m.Ingester
	resync := m.resync()
	c := compactor.DefaultConfig
	c.Directory, c.ID = filepath.Join(in.WorkingDirectory, "tables"), m.Instance+"@"+m.host.Name+":"+in.WorkingDirectory
	c.Cluster, c.Member = m.cfg.Memberlist.Label, m.Member
	c.Interval, c.RetentionInterval = in.CompactionInterval, in.ApplyRetentionInterval
	c.RetentionEnabled, c.DeleteDelay, c.DeleteWorkers = in.RetentionEnabled, in.RetentionDeleteDelay, in.RetentionDeleteWorkerCount
	c.TableTimeout, c.DeleteBatch = in.RetentionTableTimeout, in.DeleteBatchSize
	c.Parallelism, c.UploadParallelism = in.MaxCompactionParallelism, in.UploadParallelism
	c.NewestTables, c.SkipNewest = in.TablesToCompact, in.SkipLatestNTables
	// Replaced index files are kept for twice as long as lookups cache a listing. While the bucket is unavailable, lookups
	// may use an old listing for longer.
	c.Grace, c.Staleness = 2*resync, 3*resync
	c.MergeAfter, c.MaxBytes, c.MaxDiskPercent = own.MergeChunksAfter, int64(own.MaxBytes), own.MaxDiskPercent
	c.ShortenAfter, c.RecompressBytes = own.ShortenRetentionAfter, int64(own.RecompressPerPass)
	c.MaxChunkSpan = max(c.MaxChunkSpan, 2*write.MaxChunkAge, 2*write.SmallChunkAge)
	override(&c.ChunkTarget, write.TargetSize)
	override(&c.BlockSize, write.BlockSize)
	c.ChunkEncoding = write.Encoding
	m.Compactor = c
	m.check("compactor", c.Validate())
	m.SkipIndexesAt = SkipIndexesAt{Directory: filepath.Join(c.Directory, "work-sidecars")}
	if own.SkipIndex.Enabled {
		m.SkipIndexesAt.PerPass = own.SkipIndex.BuildPerPass
	}
	m.deletes(c.Grace + c.Staleness)
}

// resync returns how long lookups cache a listing: the longest interval of the index stores in use.
func (m *builder) resync() (longest time.Duration) {
	for _, p := range m.Periods {
		if p.Store == schema.StoreTSDB {
			longest = max(longest, m.Index.TSDB.ResyncInterval)
		} else {
			longest = max(longest, m.Index.ResyncInterval)
		}
	}
	return longest
}

func (m *builder) deletes(lookups time.Duration) {
	in := &m.cfg.Compactor
	c := deletes.DefaultConfig
	c.KeyPrefix, c.Directory = in.DeleteRequestStoreKeyPrefix, filepath.Join(in.WorkingDirectory, "deletes")
	c.CancelPeriod, c.MaxInterval = in.DeleteRequestCancelPeriod, in.DeleteMaxInterval
	// For this time after a request was processed, a member may still return deleted entries: from old listings, and from
	// chunks that stay in memory after their flush.
	c.Linger = lookups + m.Ingester.ChunkRetain
	c.BeforeV13 = m.Periods.BeforeV13()
	c.Frozen = !in.RetentionEnabled && !m.cfg.Logstore.ReadOnly // Loki may get other settings at any time.
	m.Deletes = c
	m.check("compactor", c.Validate())
}
