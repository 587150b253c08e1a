package distributor

import (
	"errors"
	"time"

	"logstore/internal/membudget"
	"logstore/pkg/model"
)

// Config is the configuration of a distributor.
type Config struct {
	// CachedStreamBytes bounds the cache of all tenants' label sets, which has two generations.
	CachedStreamBytes int64
	// CachedStreamAge is the age of a generation: a label set that is not used any more is evicted after one to two of
	// them.
	CachedStreamAge time.Duration
	// Oldest is the beginning of the first schema period: entries before it are refused. The zero time: none are.
	Oldest time.Time
	// BeforeV13 are the periods in which an entry without metadata is stored without its level, too. Its chunk then has
	// the version that Loki expects there. Queries detect the level (pipeline.Levels).
	BeforeV13 model.Intervals
	// ReplicationFactor is the number of copies of a stream, on different members.
	ReplicationFactor int
	// RemoteTimeout (ingester_client.remote_timeout) bounds a push to another member.
	RemoteTimeout time.Duration
	// HintsDir is the directory of the hints; empty: under-replicated streams stay so. Beyond HintsMaxBytes the
	// oldest hints are dropped; 0: there is no limit.
	HintsDir      string
	HintsMaxBytes int64
	// MakeRoom is called when the disk of the hints is full, see wal.Config. It may be nil.
	MakeRoom func(dir string) bool
	// IsolatedFor (logstore.pushes_alone_for) is how long pushes are accepted while no peer is reachable, although one may
	// be running; 0: for ever.
	IsolatedFor time.Duration
	// SplitFrom (logstore.split_streams_from) is the rate in bytes per second above which a stream is sharded, whatever
	// the limits in shard_streams are.
	SplitFrom int
}

// DefaultConfig returns Loki's defaults, and a cache for as many streams as a big tenant has on one member.
func DefaultConfig() Config {
	return Config{
		CachedStreamBytes: membudget.ForClients(256 << 20),
		CachedStreamAge:   30 * time.Minute,

		ReplicationFactor: 1,
		RemoteTimeout:     5 * time.Second,
		HintsMaxBytes:     4 << 30,
		SplitFrom:         16 << 20,
	}
}

// Validate checks the configuration.
func (c Config) Validate() error {
	switch {
	case c.CachedStreamBytes < 1:
		return errors.New("the stream cache size must be positive")
	case c.ReplicationFactor < 1:
		return errors.New("the replication factor must be positive")
	case c.RemoteTimeout <= 0:
		return errors.New("the timeout of pushes to other members must be positive")
	case c.CachedStreamAge <= 0:
		return errors.New("the maximum age of cached streams must be positive")
	}
	return nil
}

// schema returns Oldest in nanoseconds, or what is before every entry.
func (c Config) schema() int64 {
	if c.Oldest.IsZero() {
		return noOldest
	}
	return c.Oldest.UnixNano()
}
