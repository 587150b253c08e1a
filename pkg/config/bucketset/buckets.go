package bucketset

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"logstore/internal/redact"
	"logstore/pkg/config"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/cloud"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/store"
)

// Buckets are the object stores of a configuration. Each is opened once, even if several periods name it. State is not
// safe for concurrent use.
type Buckets struct {
	// Periods are the schema periods, oldest first.
	Periods schema.Periods
	// Open replaces the clients of the object stores, if it is set before the first bucket is used.
	Open Opener
	// OnlyExisting keeps State from creating directories.
	OnlyExisting bool
	// Optional lets State open a directory that cannot be created. It holds no logs, so a store starts without it.
	Optional bool
	// Scratch is a directory for the temporary files of State, and Member the name under which it writes its records.
	Scratch, Member string

	cfg    *config.Config
	logger *slog.Logger
	reg    prometheus.Registerer
	hedged prometheus.Counter
	state  *State

	mu   sync.Mutex
	open map[string]objstore.Bucket
}

// Opener opens an object store, without its prefix.
type Opener func(where config.ObjectStore) (objstore.Bucket, error)

// New parses the periods. Buckets are opened on first use.
func New(cfg *config.Config, logger *slog.Logger, reg prometheus.Registerer) (*Buckets, error) {
	b := &Buckets{cfg: cfg, logger: logger, reg: reg, open: map[string]objstore.Bucket{}}
	b.OnlyExisting = cfg.Logstore.ReadOnly
	b.hedged = promauto.With(reg).NewCounter(prometheus.CounterOpts{
		Name: "logstore_objstore_hedged_requests_total", Help: "Total number of hedged requests: reads of chunks that were sent again because the first request was slow.",
	})
	var err error
	b.Periods, err = componentconfig.Periods(cfg)
	return b, err
}

// Get returns the bucket of a named object store, with its prefix, and its configuration.
func (b *Buckets) Get(name string) (objstore.Bucket, config.ObjectStore, error) {
	where, err := b.cfg.ObjectStore(name)
	if err != nil {
		return nil, where, err
	}
	bucket, err := b.openAs(name, where, b.indexPrefixes())
	if err != nil {
		return nil, where, fmt.Errorf("cannot open object store %s: %w", name, err)
	}
	return bucket, where, nil
}

// Rules returns the bucket of the rules.
func (b *Buckets) Rules(where config.ObjectStore) (objstore.Bucket, error) {
	return b.openAs("rules", where, []string{"rules/"})
}

// openAs returns the bucket that is open under a name, and opens it on the first call. An object below one of the
// markers shows that a prefix is in use.
func (b *Buckets) openAs(name string, where config.ObjectStore, markers []string) (objstore.Bucket, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if bucket := b.open[name]; bucket != nil {
		return bucket, nil
	}
	bucket, err := b.build(name, where)
	if err != nil {
		return nil, err
	}
	if where.FormerPrefix == "" {
		bucket = objstore.Prefixed(bucket, where.Prefix)
	} else {
		bucket = objstore.PrefixedUnless(bucket, where.Prefix, objstore.FormerPrefix{Prefix: where.FormerPrefix, Markers: markers}, b.logger)
	}
	b.open[name] = b.guard(bucket)
	return b.open[name], nil
}

// guard restricts the writes to a bucket, and hides its name from clients. Every bucket that is opened passes through
// it.
func (b *Buckets) guard(bucket objstore.Bucket) objstore.Bucket {
	redact.AddBucket(bucket.Name())
	if b.cfg.Logstore.ReadOnly {
		return objstore.ReadOnly(bucket)
	}
	return objstore.Guarded(bucket)
}

// indexPrefixes returns the beginnings of the keys of index tables and delete requests.
func (b *Buckets) indexPrefixes() []string {
	prefixes := []string{b.cfg.Compactor.DeleteRequestStoreKeyPrefix}
	for _, p := range b.Periods {
		prefixes = append(prefixes, p.PathPrefix)
	}
	slices.Sort(prefixes)
	return slices.DeleteFunc(slices.Compact(prefixes), func(prefix string) bool { return prefix == "" })
}

func (b *Buckets) build(name string, where config.ObjectStore) (objstore.Bucket, error) {
	reg := prometheus.WrapRegistererWith(prometheus.Labels{"object_store": name}, b.reg)
	if b.Open != nil {
		bucket, err := b.Open(where)
		if err != nil {
			return nil, err
		}
		return objstore.FailWhenUnavailable(bucket), nil
	}
	switch where.Kind {
	case config.KindS3:
		return cloud.NewS3(componentconfig.S3(where.S3), b.logger, reg)
	case config.KindGCS:
		return cloud.NewGCS(componentconfig.GCS(where.GCS), b.logger, reg)
	case config.KindAzure:
		return cloud.NewAzure(componentconfig.Azure(where.Azure), b.logger, reg)
	}
	if _, err := os.Stat(where.Directory); err != nil && b.cfg.Logstore.ReadOnly {
		return nil, fmt.Errorf("logstore.read_only is set, but Loki's storage directory is not accessible: %w", err)
	}
	fs, err := filesystem.New(filesystem.Config{Directory: where.Directory})
	if err != nil {
		return nil, err
	}
	return objstore.FailWhenUnavailable(objstore.Metered(fs, objstore.StoreKind{Name: "filesystem"}, 0, reg)), nil
}

// Chunks returns the store of the chunks for each object_store that a period names.
func (b *Buckets) Chunks() (map[string]store.ObjectStore, error) {
	out := map[string]store.ObjectStore{}
	hedge := b.cfg.Storage.Hedging
	if err := hedge.Validate(); err != nil {
		return nil, fmt.Errorf("storage_config.hedging: %w", err)
	}
	for _, p := range b.Periods {
		in, err := b.ChunksIn(p.ObjectStore)
		if err != nil {
			return nil, err
		}
		in.Bucket = objstore.Hedged(in.Bucket, hedge, b.hedged)
		out[p.ObjectStore] = in
	}
	return out, nil
}

// ChunksIn returns a named object store as a store of chunks.
func (b *Buckets) ChunksIn(name string) (store.ObjectStore, error) {
	bucket, where, err := b.Get(name)
	return store.ObjectStore{Bucket: bucket, Filesystem: !where.Shared(), ChunkDelimiter: where.ChunkDelimiter()}, err
}

// Index returns the bucket of the index tables for each period.
func (b *Buckets) Index() ([]objstore.Bucket, error) {
	out := make([]objstore.Bucket, len(b.Periods))
	for i, name := range componentconfig.IndexStores(b.cfg) {
		var err error
		if out[i], _, err = b.Get(name); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Close releases the resources of the buckets.
func (b *Buckets) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	var errs []error
	for name, bucket := range b.open {
		if err := objstore.Close(bucket); err != nil {
			errs = append(errs, fmt.Errorf("cannot close object store %s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}
