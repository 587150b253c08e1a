package shipper

import (
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"time"

	"logstore/internal/lru"
	"logstore/pkg/format/schema"
)

// remoteIndex is what this process knows of the index in the buckets: the listings of the tables, the copies of their
// files, and the uploads that listings may lack. It is safe for concurrent use.
type remoteIndex struct {
	periods schema.Periods
	// copies are the tables of periods with store boltdb-shipper, tsdb those of periods with that store.
	copies *downloads
	tsdb   *downloads
	// recent are the files in the bucket that its listings may lack.
	recent *recentUploads
	// seen has the announcements of uploads that lookups know of.
	seen positions
	// lineages tell whether cached results have outlasted the changes of the index.
	lineages *lineages
	// emptiness caches whether the bucket was emptied. Listings expire sooner after that.
	emptiness *emptiness
}

// newRemoteIndex returns an index without listings. The copies of store boltdb-shipper share boltPool with the local
// files.
func newRemoteIndex(
	cfg *Config, deps Deps, m *metrics, boltPool *pool, decoded *decodedFiles, local *localFiles,
) *remoteIndex {
	x := &remoteIndex{
		periods:   deps.Periods,
		recent:    newRecentUploads(cfg.IngesterID, deps, deps.Logger),
		lineages:  &lineages{first: rand.Uint64(), ended: map[int64]uint64{}},
		emptiness: &emptiness{},
	}
	x.seen.setLocked(local.announced)

	opening := make(chan struct{}, maxOpening())
	newDownloads := func(cache CacheConfig, store, kind string, files *pool) *downloads {
		return &downloads{
			cfg:         cache,
			store:       store,
			periods:     deps.Periods,
			bucket:      deps.Bucket,
			logger:      deps.Logger,
			metrics:     newDownloadMetrics(deps.Registerer, kind),
			now:         time.Now,
			pool:        files,
			decoded:     decoded,
			budget:      deps.Disk,
			withoutLost: cfg.WithoutLost,
			opening:     opening,
			recent:      x.recent,
			lineages:    x.lineages,
			emptiness:   x.emptiness,
			local:       local,
			unpack:      unpackIndex,
			inFlight:    newDownloadRoom(),
			names:       make([]tableNames, len(deps.Periods)),
			tables:      map[tableKey]*remoteTable{},
			disk:        lru.New[string, int64](math.MaxInt64),
		}
	}
	x.copies = newDownloads(cfg.CacheConfig, schema.StoreBoltDB, "boltdb", boltPool)
	x.tsdb = newDownloads(cfg.TSDB, schema.StoreTSDB, "tsdb", newPool(cfg.TSDB.MaxOpenFiles, m.openTSDB))
	return x
}

// openCaches creates the cache locations and adopts the copies in them.
func (x *remoteIndex) openCaches() error {
	return errors.Join(x.copies.openCache(), x.tsdb.openCache())
}

// downloadsOf returns the downloads of a table's index store.
func (x *remoteIndex) downloadsOf(key tableKey) *downloads {
	if x.periods[key.period].Store == schema.StoreTSDB {
		return x.tsdb
	}
	return x.copies
}

// use returns a table and records its use, so that it is not dropped between its first listing and the lookup.
func (x *remoteIndex) use(key tableKey) *remoteTable {
	c := x.downloadsOf(key)
	t := c.table(key)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.used = later(t.used, c.now())
	return t
}

// outdate makes the next lookup of each table read the notes and list the table again.
func (x *remoteIndex) outdate() {
	x.recent.outdate()
	x.copies.outdate()
	x.tsdb.outdate()
}

// clearOutages makes the next lookups try the buckets again.
func (x *remoteIndex) clearOutages() {
	x.copies.clearOutages()
	x.tsdb.clearOutages()
}

// resync refreshes the tables in use.
func (x *remoteIndex) resync(ctx context.Context) {
	x.copies.resync(ctx)
	x.tsdb.resync(ctx)
}

// becomeReady downloads the tables of QueryReadyDays, with retries until it succeeds or the context ends.
func (x *remoteIndex) becomeReady(ctx context.Context) {
	x.copies.becomeReady(ctx)
	x.tsdb.becomeReady(ctx)
}
