package ingester

import (
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"time"

	"logstore/internal/blocks"
	"logstore/internal/membudget"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/push/writeapi"
)

// Keys are the settings with the same names in the block `ingester` of the configuration.
type Keys struct {
	// BlockSize is the uncompressed size at which a block is cut, unless it grows (chunk.Builder.BlockSize).
	BlockSize int `loki:"chunk_block_size,bytes,positive" default:"256KB"`
	// TargetSize is the compressed size at which a chunk is full; 0: after ten blocks.
	TargetSize int `loki:"chunk_target_size,bytes" default:"1536KB"`
	// MaxChunkAge is the maximum time range of a chunk, both by timestamps and by the clock. An entry that is older
	// than the newest of its stream by more than half of it is late, and is added to a chunk of its day.
	MaxChunkAge time.Duration `loki:"max_chunk_age,positive" default:"2h"`
	// SyncPeriod is the period, by timestamps, after which all replicas close the chunk of a stream at the same entry;
	// 0: never. A chunk with less than SyncMinUtilization of the target size, in uncompressed bytes, stays open.
	SyncPeriod         time.Duration `loki:"sync_period" default:"1h"`
	SyncMinUtilization float64       `loki:"sync_min_utilization" max:"1" default:"0.1"`
	// ChunkIdle is the time without new entries after which a chunk is flushed.
	ChunkIdle time.Duration `loki:"chunk_idle_period,positive" default:"30m"`
	// ChunkRetain is the time that a chunk stays in memory after it was stored and indexed.
	ChunkRetain time.Duration `loki:"chunk_retain_period"`
	// FlushCheck is the period of the flush loop.
	FlushCheck time.Duration `loki:"flush_check_period,positive" default:"30s"`
	// ConcurrentFlushes is the number of chunks that are stored concurrently.
	ConcurrentFlushes int `loki:"concurrent_flushes,positive" default:"32"`
	// FlushTimeout is the timeout of one attempt to store a chunk or a batch of index rows.
	FlushTimeout time.Duration `loki:"flush_op_timeout,positive" default:"10m"`
	// NamedErrors is the maximum number of rejected entries of a stream that a response lists, 0: all, up to
	// writeapi.MaxRejectedEntries. All are counted.
	NamedErrors int `loki:"max_returned_stream_errors" default:"10"`
}

// Config has the settings of the ingester. Names in comments are Loki's keys below `ingester:`.
type Config struct {
	Keys
	// Encoding (chunk_encoding) is the codec of new chunks.
	Encoding compress.Encoding
	// SmallChunkAge (logstore.small_chunk_age) replaces MaxChunkAge for a chunk that has not filled a block: see
	// maxAge. It has no effect if it is less than MaxChunkAge.
	SmallChunkAge time.Duration
	// MinBackoff and MaxBackoff (flush_op_backoff) bound the backoff between attempts.
	MinBackoff, MaxBackoff time.Duration
	// FlushOnShutdown (wal.flush_on_shutdown) flushes everything before Run returns, for ShutdownTimeout at most. With
	// Deps.Transfer it takes two thirds of that time, and the transfer may go without progress for one third.
	// What is not flushed stays in the log.
	FlushOnShutdown bool
	ShutdownTimeout time.Duration

	// WALDir (wal.dir) is the directory of the logs; empty (wal.enabled: false): no logs, and a crash loses what was
	// not flushed.
	WALDir string
	// WALSync makes a push wait for fsync. With WALMayDelaySync it does so only while Deps.IsReplicated is false.
	WALSync         bool
	WALMayDelaySync bool
	// WALSegmentSize is the size of a segment of the log.
	WALSegmentSize int64
	// WALSize is the size of the log beyond which checkpoints replace its old segments.
	WALSize int64
	// CheckpointPeriod (wal.checkpoint_duration) is the maximum time between two checks of the size of the log.
	CheckpointPeriod time.Duration
	// DiskFull (wal.disk_full_threshold) is the used share of the disk of the logs, 0 to 1, beyond which pushes are
	// rejected; 0: only when a write fails. DiskSpare is a second condition: the disk must also have fewer free bytes
	// than that; 0: none.
	DiskFull  float64
	DiskSpare int64

	// ReplayMemory (wal.replay_memory_ceiling) replaces MemoryLimit during a replay, if it is lower: beyond it the
	// replay waits for flushes. 0: none.
	ReplayMemory int64
	// MemoryLimit bounds the memory of entries: beyond it pushes are rejected. From three quarters on, chunks are
	// flushed before they are full. 0: a quarter of the memory of the cgroup or the machine.
	MemoryLimit int64
	// HeadLimit bounds the memory of entries that are not compressed; beyond it the larger head blocks are sealed
	// early. 0: a quarter of MemoryLimit, at most 64 MiB, and four times that in a cluster.
	HeadLimit int64
	// SealWorkers is the number of goroutines that compress blocks; 0: one for each processor.
	SealWorkers int
}

// DefaultConfig has Loki's defaults where Loki has the setting, except for zstd instead of gzip and a flush on
// shutdown.
var DefaultConfig = Config{
	Keys:             blocks.Defaults[Keys](),
	Encoding:         compress.Zstd,
	SmallChunkAge:    6 * time.Hour,
	MinBackoff:       time.Second,
	MaxBackoff:       time.Minute,
	FlushOnShutdown:  true,
	ShutdownTimeout:  30 * time.Second,
	WALSegmentSize:   64 << 20,
	WALSize:          1 << 30,
	CheckpointPeriod: 5 * time.Minute,
	DiskFull:         0.9,
	DiskSpare:        2 << 30,
	ReplayMemory:     4 << 30,
}

// Validate returns an error for all invalid settings.
func (c Config) Validate() error {
	var errs []error
	positive := func(name string, v int64) {
		if v <= 0 {
			errs = append(errs, fmt.Errorf("%s must be positive, not %d", name, v))
		}
	}
	blocks.OutOfRange(reflect.ValueOf(c.Keys), func(key, text, _ string) { errs = append(errs, fmt.Errorf("%s must not be %s", key, text)) })
	positive("flush_op_backoff.min_period", int64(c.MinBackoff))
	if c.MaxBackoff < c.MinBackoff {
		errs = append(errs, errors.New("flush_op_backoff.max_period must not be less than min_period"))
	}
	if c.MemoryLimit < 0 || c.HeadLimit < 0 || c.SealWorkers < 0 || c.ShutdownTimeout < 0 || c.ReplayMemory < 0 || c.SmallChunkAge < 0 {
		errs = append(errs, errors.New("sizes and durations must not be negative"))
	}
	if !c.Encoding.Valid() {
		errs = append(errs, fmt.Errorf("chunk_encoding: %w", compress.ErrUnknown))
	}
	if c.WALDir != "" {
		positive("wal.checkpoint_duration", int64(c.CheckpointPeriod))
		if c.DiskFull < 0 || c.DiskFull > 1 || c.DiskSpare < 0 {
			errs = append(errs, fmt.Errorf("wal.disk_full_threshold must be from 0 to 1 (got %g), "+
				"and the disk space to keep free must not be negative (got %d bytes)", c.DiskFull, c.DiskSpare))
		}
		if c.WALSegmentSize < 4096 || c.WALSize < 2*c.WALSegmentSize {
			errs = append(errs, fmt.Errorf("the WAL must hold at least two segments of at least 4096 bytes, but its "+
				"size is %d and the segment size is %d",
				c.WALSize, c.WALSegmentSize))
		}
	}
	return errors.Join(errs...)
}

// withDefaults sets the defaults that depend on the machine, and on whether streams may have replicas.
func (c Config) withDefaults(clustered bool) Config {
	if c.MemoryLimit == 0 {
		c.MemoryLimit = max(membudget.Available()/4, 64<<20)
	}
	if c.HeadLimit == 0 {
		most := int64(64 << 20)
		if clustered {
			// Replicas that seal blocks early write different chunks, so they get room for grown blocks.
			most *= chunk.MaxGrownBlock / chunk.DefaultBlockSize
		}
		c.HeadLimit = min(c.MemoryLimit/4, most)
	}
	if c.NamedErrors == 0 || c.NamedErrors > writeapi.MaxRejectedEntries {
		c.NamedErrors = writeapi.MaxRejectedEntries
	}
	if c.SealWorkers == 0 {
		c.SealWorkers = runtime.GOMAXPROCS(0)
	}
	if c.TargetSize == 0 {
		c.TargetSize = 10 * c.BlockSize
	}
	return c
}
