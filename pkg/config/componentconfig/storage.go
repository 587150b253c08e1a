package componentconfig

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"logstore/internal/blocks"
	"logstore/internal/membudget"
	"logstore/pkg/config"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore/cloud"
	"logstore/pkg/shipper"
	"logstore/pkg/store/skipstore"
)

// Bucket configures an object store.
type Bucket struct {
	Kind string
	// Only the one of Kind is set.
	S3        *cloud.S3Config
	GCS       *cloud.GCSConfig
	Azure     *cloud.AzureConfig
	Directory string
	// Prefix is prepended to every key. Delimiter replaces the colons in the keys of chunks.
	Prefix, Delimiter string
}

// IndexStores returns the name of the object store of each period's index: the period's own, or the shared_store of old
// files.
func IndexStores(cfg *config.Config) []string {
	shared := map[string]string{config.StoreBoltDBShipper: cfg.Storage.BoltDBShipper.SharedStore, config.StoreTSDB: cfg.Storage.TSDBShipper.SharedStore}
	out := make([]string, len(cfg.Schema.Configs))
	for i, p := range cfg.Schema.Configs {
		out[i] = cmp.Or(shared[p.Store], p.ObjectStore)
	}
	return out
}

// ChunkReads configures how chunks in the bucket are read.
type ChunkReads struct {
	// SkipWriteBackOlderThan is the age from which chunks are not cached when queries fetch them.
	SkipWriteBackOlderThan time.Duration
	// WithoutLost makes queries skip missing and damaged chunks.
	WithoutLost bool
	SkipIndexes skipstore.Config
}

// Periods converts the periods of the schema to schema.Periods.
func Periods(cfg *config.Config) (schema.Periods, error) {
	var out schema.Periods
	for _, p := range cfg.Schema.Configs {
		version, err := schema.ParseVersion(p.Schema)
		if err != nil {
			return nil, err
		}
		out = append(out, schema.PeriodConfig{
			From: p.From, Store: p.Store, ObjectStore: p.ObjectStore, Schema: version, RowShards: uint32(p.RowShards),
			IndexPrefix: p.Index.Prefix, PathPrefix: p.Index.PathPrefix, IndexPeriod: p.Index.Period,
		})
	}
	return out, out.Validate()
}

// storage builds the settings of buckets, indexes and chunks.
func (m *builder) storage() {
	var err error
	m.Periods, err = Periods(m.cfg)
	m.check("schema_config.configs", err)
	st := &m.cfg.Storage
	names := []string{st.BoltDBShipper.SharedStore, st.TSDBShipper.SharedStore, m.cfg.Compactor.DeleteRequestStore}
	for _, p := range m.cfg.Schema.Configs {
		names = append(names, p.ObjectStore)
	}
	slices.Sort(names)
	m.Buckets = map[string]Bucket{}
	for _, name := range slices.Compact(names) {
		if name == "" {
			continue
		}
		where, err := m.cfg.ObjectStore(name)
		if err != nil {
			m.check("schema_config.configs", err)
			continue
		}
		m.Buckets[name] = m.bucket(m.cfg.BlockOf(name), where)
	}
	m.Hedging = st.Hedging
	m.check("storage_config.hedging", m.Hedging.Validate())
	m.indexes()
	m.Store.WithoutLost = !m.cfg.Logstore.StrictReads
	m.Store.SkipWriteBackOlderThan = m.cfg.ChunkStore.SkipWritebackOlderThan
	s := m.cfg.Logstore.SkipIndex
	c := skipstore.DefaultConfig
	c.Enabled, c.FilterBits, c.MinChunk, c.CacheBytes = s.Enabled, s.FilterBits, s.MinChunkSize, int64(s.CacheSize)
	c.Directory, c.DiskBytes = m.cfg.Common.PathPrefix, int64(s.DiskSize)
	c.Copies = s.BuildPerPass > 0
	c.FieldShare = 0
	m.check("logstore.skip_index", c.Validate())
	if col := m.cfg.Logstore.Columns; col.Enabled {
		c.FieldShare = col.ChunkShare
		m.check("logstore.columns", skipstore.Config{FieldShare: col.ChunkShare}.Validate())
	}
	m.Store.SkipIndexes = c
}

// bucket converts an object store to Bucket and validates it.
func (m *builder) bucket(path string, where config.ObjectStore) Bucket {
	out := Bucket{Kind: where.Kind, Directory: where.Directory, Prefix: where.Prefix, Delimiter: where.ChunkDelimiter()}
	switch where.Kind {
	case config.KindS3:
		s3 := S3(where.S3)
		m.check(path, s3.Validate())
		out.S3 = &s3
	case config.KindGCS:
		gcs := GCS(where.GCS)
		m.check(path, gcs.Validate())
		out.GCS = &gcs
	case config.KindAzure:
		azure := Azure(where.Azure)
		m.check(path, azure.Validate())
		out.Azure = &azure
	}
	if len(out.Delimiter) > 1 {
		m.check(path, fmt.Errorf("chunk_delimiter: %q is longer than one character", out.Delimiter))
	}
	return out
}

func (m *builder) indexes() {
	st, size := &m.cfg.Storage, int64(m.cfg.Logstore.IndexCacheSize)
	c, s := shipper.DefaultConfig, &st.BoltDBShipper
	c.ActiveIndexDirectory, c.CacheLocation = s.ActiveIndexDirectory, s.CacheLocation
	c.CacheTTL, c.ResyncInterval, c.QueryReadyDays = s.CacheTTL, s.ResyncInterval, s.QueryReadyNumDays
	c.CacheBytes, c.RetainUploaded = size, s.IngesterDBRetain
	c.ShutdownTimeout, c.IndexCacheValidity = m.cfg.Logstore.ShutdownUploadTimeout, st.IndexCacheValidity
	c.BuildPerTenantIndex, c.IngesterID = s.BuildPerTenantIndex, m.Instance
	c.WithoutLost = !m.cfg.Logstore.StrictReads
	c.ReadOnly = m.cfg.Logstore.ReadOnly
	if !c.ReadOnly {
		c.Deliveries = Deliveries(m.cfg)
	}
	t := &st.TSDBShipper
	c.TSDBActiveDirectory, c.TSDB.CacheLocation = t.ActiveIndexDirectory, t.CacheLocation
	c.TSDB.CacheTTL, c.TSDB.ResyncInterval, c.TSDB.QueryReadyDays = t.CacheTTL, t.ResyncInterval, t.QueryReadyNumDays
	c.TSDB.CacheBytes = size
	c.MemoryBytes = max(m.host.Memory/16, 32<<20)
	c.TSDB.MemoryBytes = c.MemoryBytes
	c.SeriesCacheBytes = membudget.ScaledTo(m.host.Memory, c.SeriesCacheBytes)
	c.RowCacheBytes = membudget.ScaledTo(m.host.Memory, c.RowCacheBytes)
	// There may be files of an index store that no period uses, if the store of their days was changed. Their removal is
	// detected as soon as that of others.
	has := func(store string) bool {
		return slices.ContainsFunc(m.Periods, func(p schema.PeriodConfig) bool { return p.Store == store })
	}
	switch {
	case !has(schema.StoreTSDB):
		c.TSDB.ResyncInterval = c.ResyncInterval
	case !has(schema.StoreBoltDB):
		c.ResyncInterval = c.TSDB.ResyncInterval
	}
	m.Index, m.IndexStores = c, IndexStores(m.cfg)
	m.check("storage_config", c.Validate())
}

// S3 converts the block to cloud.S3Config.
func S3(c config.S3) cloud.S3Config {
	s := cloud.DefaultS3Config()
	s.URL, s.S3Keys = c.S3, c.S3Keys
	if c.BucketNames != "" {
		s.BucketNames = blocks.ParseList(c.BucketNames)
	}
	if c.S3ForcePathStyle {
		pathStyle := true
		s.ForcePathStyle = &pathStyle
	}
	return s
}
