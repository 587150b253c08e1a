package config

import (
	"path/filepath"
	"time"
)

// modeReadOnly is the mode of an index shipper that makes the whole store read-only.
const modeReadOnly = "RO"

// readOnlyResync bounds resync_interval in a read-only store, to which nobody announces new index files.
const readOnlyResync = 30 * time.Second

// readOnly makes the store read-only if one of the index shippers is.
func (d deriver) readOnly() {
	for from, mode := range map[string]string{
		"storage_config.boltdb_shipper.mode": d.c.Storage.BoltDBShipper.Mode,
		"storage_config.tsdb_shipper.mode":   d.c.Storage.TSDBShipper.Mode,
	} {
		if mode == modeReadOnly {
			d.c.Logstore.ReadOnly = true
			d.c.positions.from["logstore.read_only"] = from
		}
	}
}

// Isolated returns the configuration with which a read-only store runs beside the Loki whose file it has read. The two
// share only the object stores and the files that both read. All local files of the store are below dir.
func (c *Config) Isolated(dir string) *Config {
	own := *c
	own.Common.PathPrefix = dir
	bolt, tsdb := &own.Storage.BoltDBShipper, &own.Storage.TSDBShipper
	for name, path := range map[string]*string{
		"wal":                   &own.Ingester.WAL.Dir,
		"shutdown":              &own.Ingester.ShutdownMarkerPath,
		"boltdb-shipper-active": &bolt.ActiveIndexDirectory,
		"boltdb-shipper-cache":  &bolt.CacheLocation,
		"tsdb-shipper-active":   &tsdb.ActiveIndexDirectory,
		"tsdb-shipper-cache":    &tsdb.CacheLocation,
		"compactor":             &own.Compactor.WorkingDirectory,
		"rules-temp":            &own.Ruler.RulePath,
		"ruler-wal":             &own.Ruler.WAL.Dir,
	} {
		*path = filepath.Join(dir, name)
	}
	bolt.ResyncInterval = min(bolt.ResyncInterval, readOnlyResync)
	tsdb.ResyncInterval = min(tsdb.ResyncInterval, readOnlyResync)

	// The store is alone in its ring, and has no port but that of HTTP.
	own.Target = "all"
	own.Ingester.Lifecycler.Ring.KVStore.Store = RingInMemory
	own.Server.GRPCListenAddress, own.Server.GRPCTLSConfig = "", ServerTLS{}
	own.IngesterClient.GRPCClientConfig.TLSEnabled = false
	own.Logstore.Syslog = Default().Logstore.Syslog

	// This also turns the caches of results off: no write counter would show that Loki has stored more lines.
	own.Querier.QueryStoreOnly, own.Querier.QueryIngesterOnly = true, false
	for _, cache := range own.allCaches() {
		if cache.Redis.Endpoint != "" || cache.MemcachedClient.Enabled() {
			cache.Redis, cache.MemcachedClient = Redis{}, MemcachedClient{}
			cache.EmbeddedCache.Enabled = true
		}
	}
	return &own
}
