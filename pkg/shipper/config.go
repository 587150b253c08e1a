package shipper

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/diskbudget"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper/deliveries"
)

// Config holds the settings of storage_config.boltdb_shipper and tsdb_shipper, and related ones.
type Config struct {
	CacheConfig
	// TSDB configures the cache of files of store tsdb.
	TSDB CacheConfig
	// ActiveIndexDirectory holds local files until they are uploaded; TSDBActiveDirectory those of periods with store
	// tsdb, unless it is empty.
	ActiveIndexDirectory, TSDBActiveDirectory string
	// PendingDirectory has an empty marker file for each local file that is not uploaded. Outside of the active
	// directories it also reveals their loss. Empty: a directory within the first active directory.
	PendingDirectory string
	// Deliveries makes the shipper note which bucket has got which lines. It is nil for tools. Its file is by default
	// within the first active directory.
	Deliveries *deliveries.Config
	// IndexCacheValidity is how long other members may cache lookups. Together with ResyncInterval it determines how
	// long a local file is kept after its upload.
	IndexCacheValidity time.Duration
	// RetainUploaded is the minimum time for which a local file is kept after its upload.
	RetainUploaded time.Duration
	// BuildPerTenantIndex writes a bucket per tenant into each file.
	BuildPerTenantIndex bool
	// IngesterID identifies this process in the names of its files, together with the time of its first start.
	IngesterID string
	// UploadInterval is the interval between uploads of finished files.
	UploadInterval time.Duration
	// ShutdownTimeout bounds the last upload.
	ShutdownTimeout time.Duration
	// WithoutLost makes lookups skip missing and damaged index files, with a warning in the query's result. Without it,
	// they fail.
	WithoutLost bool
	// ReadOnly is set if the bucket takes no writes. It then gets no marker object.
	ReadOnly bool
	// SeriesCacheBytes bounds the decoded series of fetched files.
	SeriesCacheBytes int64
	// RowCacheBytes bounds the cache of chunk rows. Zero disables it.
	RowCacheBytes int64
}

// DefaultConfig holds Loki's defaults where Loki has the setting.
var DefaultConfig = Config{
	CacheConfig:          DefaultCacheConfig,
	TSDB:                 DefaultTSDBCacheConfig,
	ActiveIndexDirectory: "boltdb-shipper-active",
	IndexCacheValidity:   5 * time.Minute,
	IngesterID:           "ingester",
	UploadInterval:       time.Minute,
	ShutdownTimeout:      5 * time.Minute,
	SeriesCacheBytes:     256 << 20,
	RowCacheBytes:        64 << 20,
}

// Validate returns an error if a setting is invalid.
func (c *Config) Validate() error {
	if err := errors.Join(c.validate("boltdb_shipper"), c.TSDB.validate("tsdb_shipper")); err != nil {
		return err
	}
	switch {
	case c.ActiveIndexDirectory == "":
		return errors.New("boltdb_shipper.active_index_directory is empty")
	case c.ActiveIndexDirectory == c.CacheLocation:
		return fmt.Errorf("boltdb_shipper.active_index_directory and cache_location are both %s", c.CacheLocation)
	case c.TSDBActiveDirectory == c.TSDB.CacheLocation:
		return fmt.Errorf("tsdb_shipper.active_index_directory and cache_location are both %s", c.TSDB.CacheLocation)
	case c.IngesterID == "":
		return errors.New("the id of the ingester is empty")
	case c.UploadInterval <= 0 || c.ShutdownTimeout <= 0:
		return errors.New("the upload interval and the shutdown upload timeout must be positive")
	case c.IndexCacheValidity < 0 || c.RetainUploaded < 0:
		return errors.New("index_cache_validity and boltdb_shipper.ingesterdbretainperiod must not be negative")
	case c.SeriesCacheBytes < 0 || c.RowCacheBytes < 0:
		return errors.New("the cache sizes for decoded series and chunk rows must not be negative")
	}
	return nil
}

// retention returns how long a local file is kept after its upload.
func (c *Config) retention() time.Duration {
	return max(c.RetainUploaded, c.IndexCacheValidity+3*max(c.ResyncInterval, c.TSDB.ResyncInterval))
}

// activeDirs returns the directories of the active files of periods, each once.
func (c *Config) activeDirs(periods schema.Periods) []string {
	var out []string
	for i := range periods {
		if dir := c.activeDir(&periods[i]); !slices.Contains(out, dir) {
			out = append(out, dir)
		}
	}
	return out
}

func (c *Config) activeDir(p *schema.PeriodConfig) string {
	if p.Store == schema.StoreTSDB && c.TSDBActiveDirectory != "" {
		return c.TSDBActiveDirectory
	}
	return c.ActiveIndexDirectory
}

// Deps are the dependencies of a Shipper.
type Deps struct {
	Periods schema.Periods
	// Cluster is memberlist.cluster_label. What a cluster with another label lacks causes no warning here.
	Cluster string
	// Bucket returns the bucket with the index objects of a period.
	Bucket func(period int) objstore.Bucket
	// Uploading, if not nil, is called before index files are uploaded. It uploads the skip indexes of their chunks.
	Uploading func(ctx context.Context)
	// Adopting, if not nil, is called before Uploading with the chunks of the files that an earlier run has left. That
	// run may have been killed before it uploaded their skip indexes.
	Adopting func(ctx context.Context, chunks []schema.ChunkName)
	// Uploaded, if not nil, is called after index files were uploaded, so that other members Apply the change.
	Uploaded func(Change)
	// Transfer, if not nil, transfers a file to another member if it cannot be uploaded before this process ends. The
	// other member has it on disk when Transfer returns nil.
	Transfer func(ctx context.Context, file Transferred) error
	// Disk is the budget of the disks; nil: only CacheBytes bounds the copies.
	Disk       *diskbudget.Budget
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}
