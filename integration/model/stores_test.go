//go:build linux

package model

import (
	"cmp"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"logstore/pkg/config"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
)

// The values of object_store.
const (
	storeS3        = "s3"
	storeDirectory = "filesystem"
)

// The names of the buckets in S3, and of the directories.
const (
	rightBucket     = "logs"
	wrongBucket     = "wrong-bucket"
	neighbourBucket = "staging"
)

// The values of schema.
const (
	schemaV11 = "v11"
	schemaV13 = "v13"
)

// rulesSuffix makes the name of the directory of rules from that of the directory of logs.
const rulesSuffix = "-rules"

// Period is a period of schema_config.
type Period struct {
	// From is set by the operation that adds a period.
	From  time.Time `json:",omitzero"`
	Index string
	Store string
	// Schema is empty for v13.
	Schema string `json:",omitempty"`
	// TakesDeletes makes the store of the period the delete_request_store.
	TakesDeletes bool `json:",omitempty"`
	// TakesRules makes it the store of the ruler.
	TakesRules bool `json:",omitempty"`
}

func (p Period) schema() string { return cmp.Or(p.Schema, schemaV13) }

// periods returns all periods, the oldest first.
func (c *Config) periods() []Period {
	first := Period{
		From:         time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC),
		Index:        c.Index,
		Store:        storeDirectory,
		Schema:       c.Schema,
		TakesDeletes: true,
		TakesRules:   true,
	}
	if c.Bucket == "s3" {
		first.Store = storeS3
	}
	return append([]Period{first}, c.LaterPeriods...)
}

// storeAt returns the store of the lines with a certain timestamp.
func (c *Config) storeAt(at time.Time) (store string) {
	for _, p := range c.periods() {
		if !at.Before(p.From) {
			store = p.Store
		}
	}
	return store
}

// addStoreKeys adds the periods and their stores to the settings of a member. bucketDir is the directory of the
// filesystem store, and its last element is also the name of the bucket in S3.
func (c *Config) addStoreKeys(keys map[string]any, bucketDir string) {
	var periods []any
	for _, p := range c.periods() {
		periods = append(periods, map[string]any{
			"from":         p.From.UTC().Format(time.DateOnly),
			"store":        p.Index,
			"schema":       p.schema(),
			"object_store": p.Store,
			"index":        map[string]any{"prefix": "index_", "period": "24h"},
		})
		if p.TakesDeletes {
			keys["compactor.delete_request_store"] = p.Store
		}
		if p.TakesRules {
			keys["ruler.storage.type"] = p.Store
		}
		c.addStore(keys, p.Store, bucketDir)
	}
	for _, p := range c.droppedPeriods {
		c.addStore(keys, p.Store, bucketDir)
	}
	keys["schema_config.configs"] = periods
}

// addStore adds the settings of a store. The ruler keeps the settings of a store that it has left.
func (c *Config) addStore(keys map[string]any, store, bucketDir string) {
	takesRules := func(p Period) bool { return p.Store == store && p.TakesRules }
	hadRules := slices.ContainsFunc(slices.Concat(c.periods(), c.droppedPeriods), takesRules)

	if store == storeDirectory {
		keys["storage_config.filesystem.directory"] = bucketDir
		if hadRules {
			keys["ruler.storage.local.directory"] = bucketDir + rulesSuffix
		}
		return
	}
	s3 := map[string]any{"bucketnames": filepath.Base(bucketDir), "region": "r", "endpoint": "127.0.0.1:1"}
	keys["storage_config.aws"] = s3
	if hadRules {
		keys["ruler.storage.s3"] = s3
	}
}

// bucketDir returns the directory of the filesystem store for a process that starts now.
func (w *world) bucketDir(m *member) string {
	if w.cfg.Bucket == "local" {
		return filepath.Join(m.disk.dir, w.bucketName)
	}
	return filepath.Join(w.dir, w.bucketName)
}

// openBucket opens a bucket without latency and faults.
func (w *world) openBucket(where config.ObjectStore) (objstore.Bucket, error) {
	if where.Kind != config.KindFilesystem {
		return w.s3[where.S3.BucketNames], nil
	}
	return filesystem.New(filesystem.Config{Directory: where.Directory})
}

func (p *process) openBucket(where config.ObjectStore) (objstore.Bucket, error) {
	bucket, err := p.world.openBucket(where)
	if dir, ok := bucket.(*filesystem.Bucket); ok && err == nil {
		bucket = syncedDirectory{dir, filepath.Base(where.Directory), &p.world.unsynced}
	}
	return &bucketClient{
		Bucket:  bucket,
		store:   where.Kind,
		name:    cmp.Or(where.S3.BucketNames, filepath.Base(where.Directory)),
		server:  &p.world.bucket,
		process: p,
	}, err
}

// addPeriod adds a period that begins at the next midnight without one.
func (w *world) addPeriod(p Period) {
	w.count("operations: " + opAddPeriod)
	periods := w.cfg.periods()
	p.From = latest(time.Now().Truncate(day), periods[len(periods)-1].From).Add(day)
	w.cfg.LaterPeriods = append(w.cfg.LaterPeriods, p)
	w.edition++
}

// dropPeriod takes back the last period, unless its first day has come.
func (w *world) dropPeriod() {
	last := len(w.cfg.LaterPeriods) - 1
	if last < 0 || !w.cfg.LaterPeriods[last].From.After(time.Now()) {
		return
	}
	w.count("operations: " + opDropPeriod)
	w.cfg.droppedPeriods = append(w.cfg.droppedPeriods, w.cfg.LaterPeriods[last])
	w.cfg.LaterPeriods = w.cfg.LaterPeriods[:last]
	w.edition++
}

// passNight lets the time pass until just before the first midnight. The cluster is down meanwhile, to save CPU time.
func (w *world) passNight() {
	w.settle()
	w.stopAll(opStop)
	time.Sleep(time.Until(w.cfg.Start.Truncate(day).Add(day - time.Minute)))
	w.startAll()
}

// useWrongBucket runs all members on an empty bucket for some pushes, and then on the right bucket again. It asks no
// query meanwhile, because nothing is promised for the answers from another bucket.
func (w *world) useWrongBucket(op Op) {
	w.count("operations: " + opWrongBucket)
	w.stopAll(opStop)
	right := w.bucketName
	w.bucketName, w.wasAstray = wrongBucket, true
	w.startAll()
	for i, b := range op.Batches {
		w.push(w.writer(i), b)
		if i < op.N {
			w.send(w.writer(i), "", http.MethodPost, "/flush", nil, nil)
			time.Sleep(op.Sleep)
		}
	}
	w.stopAll(op.Fault)

	// The lines that the members had on their disks before may have gone to the wrong bucket, too.
	for _, l := range w.oracle.all {
		l.astray = l.astray || !l.stored
	}
	w.bucketName = right
	w.startAll()
}

// isAboutWrongBucket reports whether the wrong bucket is a reason for a warning: the warning names that bucket, or a
// chunk that a member has written there.
func (w *world) isAboutWrongBucket(warning string) bool {
	if !w.wasAstray {
		return false
	}
	if strings.Contains(warning, wrongBucket) {
		w.count("warnings of the wrong bucket")
		return true
	}
	key, ok := missingChunk(warning)
	return ok && w.bucket.isInWrongBucket(key)
}
