package querier

import (
	"logstore/internal/diskbudget"
	"logstore/internal/mapped"
	"logstore/internal/membudget"
	"logstore/pkg/logql/blockcache"
	"logstore/pkg/logql/columns"
)

const (
	// blockCacheDisk has room for one block each of about 10,000 streams.
	blockCacheDisk = 4 << 30
	// blockCacheMemory takes its place where there is no disk. It shrinks with the memory.
	blockCacheMemory = 256 << 20
)

// newBlockCache returns the cache of decoded blocks. It uses the disk only if the cache of columns may, since both
// have the contents of lines.
func newBlockCache(cfg columns.Config) *blockcache.Cache {
	return blockcache.New(mapped.Config{
		Dir:         cfg.Directory,
		DiskBytes:   min(cfg.DiskBytes, blockCacheDisk),
		MemoryBytes: membudget.ForClients(blockCacheMemory),
		Budget:      cfg.Budget,
		Kind:        diskbudget.Blocks,
	})
}
