package componentconfig

import (
	"logstore/pkg/logql/columns"
	"logstore/pkg/querier"
)

// Sources restricts queries to the bucket or to the memory of ingesters.
type Sources struct{ StoreOnly, MemoryOnly bool }

// querier builds the settings of queries.
func (m *builder) querier() {
	q, f, r := &m.cfg.Querier, &m.cfg.Frontend, &m.cfg.QueryRange
	m.Sources = Sources{StoreOnly: q.QueryStoreOnly, MemoryOnly: q.QueryIngesterOnly}
	saved := &m.cfg.Logstore.SavedQueries
	m.SavedQueries.MaxPerTenant, m.SavedQueries.MaxSize = saved.MaxPerTenant, saved.MaxSize
	c := querier.DefaultConfig
	c.MultiTenantQueries, c.AlignStep = q.MultiTenantQueriesEnabled || m.cfg.Logstore.AllTenantsQueries, r.AlignQueriesWithStep
	c.MaxConcurrent = q.MaxConcurrent
	m.Tail.MaxDuration = q.TailMaxDuration
	if c.LogLongerThan = f.LogQueriesLongerThan; f.QueryStatsEnabled {
		c.LogLongerThan = -1
	}
	c.LogRules = m.cfg.Ruler.QueryStatsEnabled
	c.MaxRetries, c.Shards = r.MaxRetries, r.ParalleliseShardableQueries
	c.MaxWaiting = smallest(f.MaxOutstandingPerTenant, m.cfg.QueryScheduler.MaxOutstandingRequestsPerTenant)
	c.BeforeV13 = m.Periods.BeforeV13()
	c.OnBoltDB = m.Periods.OnBoltDB()
	c.MaxFetches = m.cfg.Storage.MaxParallelGetChunk
	c.KeepLookupsAfter = m.cfg.ChunkStore.CacheLookupsOlderThan
	if col := m.cfg.Logstore.Columns; col.Enabled {
		c.Columns = columns.Config{Directory: m.cfg.Common.PathPrefix, DiskBytes: int64(col.DiskSize), MemoryBytes: int64(col.CacheSize), QueueBytes: max(m.host.Memory/32, 4<<20)}
	}
	m.Querier = c
	m.check("querier", c.Validate())
}

// smallest returns the lower of two limits, where zero means no limit.
func smallest(a, b int) int {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}
