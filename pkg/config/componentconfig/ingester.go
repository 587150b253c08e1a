package componentconfig

import (
	"path/filepath"

	"logstore/pkg/analysis/patterns"
	"logstore/pkg/distributor"
	"logstore/pkg/format/compress"
	"logstore/pkg/ingester"
	"logstore/pkg/ring"
	"logstore/pkg/store/memberdir"
)

// ingester builds the settings of the write path: distributor, ingester and patterns.
func (m *builder) ingester() {
	d := distributor.DefaultConfig()
	if periods := m.cfg.Schema.Configs; len(periods) > 0 {
		d.Oldest = periods[0].From
	}
	d.BeforeV13 = m.Periods.BeforeV13()
	writes := m.Ring.Roles.Has(ring.Write)
	if m.Clustered && writes {
		d.ReplicationFactor, d.RemoteTimeout = m.Copies, m.cfg.IngesterClient.RemoteTimeout
		d.HintsDir = filepath.Join(m.cfg.Ingester.WAL.Dir, memberdir.Hints)
		d.IsolatedFor = m.cfg.Logstore.PushesAloneFor
		d.SplitFrom = m.cfg.Logstore.SplitStreamsFrom
	}
	m.Distributor = d
	m.check("ingester_client.remote_timeout", d.Validate())

	c, in := ingester.DefaultConfig, &m.cfg.Ingester
	var err error
	c.Encoding, err = compress.Parse(in.ChunkEncoding)
	m.check("ingester.chunk_encoding", err)
	c.Keys, c.SmallChunkAge = in.Keys, m.cfg.Logstore.SmallChunkAge
	c.MinBackoff, c.MaxBackoff = in.FlushOpBackoff.MinPeriod, in.FlushOpBackoff.MaxPeriod
	c.CheckpointPeriod, c.ReplayMemory = in.WAL.CheckpointDuration, int64(in.WAL.ReplayMemoryCeiling)
	if c.DiskFull = in.WAL.DiskFullThreshold; in.WAL.DiskFullGiven {
		c.DiskSpare = 0
	}
	c.MemoryLimit = int64(m.cfg.Logstore.MemoryLimit)
	c.WALMayDelaySync = m.cfg.Logstore.SyncPushes == nil
	c.WALSync = c.WALMayDelaySync || *m.cfg.Logstore.SyncPushes
	// Without a WAL, entries that are not flushed would be lost. In a cluster, entries that are only in the WAL of a stopped
	// member would be missing until it returns, which it may never do.
	c.FlushOnShutdown = in.WAL.FlushOnShutdown || !in.WAL.Enabled || m.Clustered
	if in.WAL.Enabled && writes {
		c.WALDir = in.WAL.Dir
	}
	m.Ingester = c
	m.check("ingester", c.Validate())
	m.patterns()
}

// patterns builds the settings of pattern detection.
func (m *builder) patterns() {
	p := &m.cfg.PatternIngester
	if !p.Enabled {
		return
	}
	c := patterns.DefaultConfig()
	c.MaxLine = p.MaxAllowedLineLength
	c.Resolution, c.Keep = p.SampleInterval, p.RetainFor
	c.SamplePeriod, c.PushPeriod, c.PushTimeout = p.MetricAggregation.SamplePeriod, p.MetricAggregation.PushPeriod, p.MetricAggregation.Timeout
	c.AtIngest = p.EnabledGiven
	m.Patterns = &c
	m.check("pattern_ingester", c.Validate())
}
