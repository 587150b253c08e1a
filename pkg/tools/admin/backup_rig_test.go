package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
	"logstore/pkg/format/chunk"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

// The fixture has two snapshots that a running store has given. Between them it got the lines of dan and eve, processed
// a delete request for ann, and received one for cid.
const (
	fixture        = "testdata/backup-v1"
	firstSnapshot  = "20270101T014015Z"
	secondSnapshot = "20270101T014025Z"
)

// These are parts of the format (pkg/format/snapshot/FORMAT.md).
const (
	chunksPrefix    = "chunks/"
	snapshotsPrefix = "snapshots/"
	leaseTTL        = 4 * time.Minute
	leaseRenewal    = 10 * time.Second
)

func snapshotKey(name string) string { return snapshotsPrefix + name + ".gz" }

var (
	firstLines  = []string{"ann paid", "bob paid", "cid paid"}
	secondLines = []string{"bob paid", "cid paid", "dan paid", "eve paid"}
)

// rig runs backups and restores. The buckets of S3 are in memory.
type rig struct {
	t   *testing.T
	dir string
	env map[string]string

	mu      sync.Mutex
	buckets map[string]*objstoretest.Memory
	// before is called before each request to a bucket of a configuration, and may fail it. It may be nil.
	before func(bucket, method, key string) error
}

func newRig(t *testing.T) *rig {
	return &rig{t: t, dir: t.TempDir(), buckets: map[string]*objstoretest.Memory{}}
}

// config writes the configuration of a store whose bucket has the same name, and returns its path.
func (r *rig) config(name string) string {
	path := filepath.Join(r.dir, name+".yaml")
	text := fmt.Sprintf(`
common: {path_prefix: %q, storage: {s3: {endpoint: s3.invalid, bucketnames: %s, region: test}}}
compactor: {retention_enabled: true, delete_request_store: s3}
schema_config:
  configs: [{from: 2020-01-01, store: tsdb, object_store: s3, schema: v13, index: {prefix: index_, period: 24h}}]
`, filepath.Join(r.dir, name), name)
	require.NoError(r.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (r *rig) bucket(name string) *objstoretest.Memory {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.buckets[name] == nil {
		r.buckets[name] = objstoretest.NewMemory()
	}
	return r.buckets[name]
}

func (r *rig) keys(bucket, prefix string) []string {
	return objstoretest.Keys(r.t, r.bucket(bucket), prefix)
}

func (r *rig) intercept(before func(bucket, method, key string) error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.before = before
}

func (r *rig) openBucket(where config.ObjectStore) (objstore.Bucket, error) {
	if where.Shared() {
		return &watched{Bucket: r.bucket(where.S3.BucketNames), name: where.S3.BucketNames, rig: r}, nil
	}
	b, err := filesystem.New(filesystem.Config{Directory: where.Directory})
	return &watched{Bucket: b, name: where.Directory, rig: r}, err
}

// watched is a bucket with a name of its own, which calls rig.before.
type watched struct {
	objstore.Bucket
	name string
	rig  *rig
}

func (w *watched) Name() string { return w.name }

func (w *watched) ask(method, key string) error {
	w.rig.mu.Lock()
	before := w.rig.before
	w.rig.mu.Unlock()
	if before == nil {
		return nil
	}
	return before(w.name, method, key)
}

func (w *watched) Get(ctx context.Context, key string) ([]byte, error) {
	if err := w.ask("get", key); err != nil {
		return nil, err
	}
	return w.Bucket.Get(ctx, key)
}

func (w *watched) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	if err := w.ask("stat", key); err != nil {
		return objstore.ObjectInfo{}, err
	}
	return w.Bucket.Stat(ctx, key)
}

func (w *watched) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if err := w.ask("put", key); err != nil {
		return err
	}
	return w.Bucket.Put(ctx, key, body, opts...)
}

func (w *watched) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	if err := w.ask("delete", key); err != nil {
		return err
	}
	return w.Bucket.Delete(ctx, key, opts...)
}

func (r *rig) io() *cli.IO {
	return &cli.IO{LookupEnv: func(name string) (string, bool) { value, ok := r.env[name]; return value, ok }}
}

// try runs a command line, and returns its exit code and all its output.
func (r *rig) try(args ...string) (code int, output string) {
	root := &cli.Command{Name: "logstore", Sub: []*cli.Command{
		BackupWith(r.openBucket), RestoreWith(r.openBucket), MigrateWith(r.openBucket),
	}}
	var out bytes.Buffer
	o := r.io()
	o.Stdout, o.Stderr = &out, &out
	return root.Main(r.t.Context(), o, append(args, "-config.expand-env")), out.String()
}

func (r *rig) run(want int, args ...string) string {
	r.t.Helper()
	code, output := r.try(args...)
	require.Equal(r.t, want, code, output)
	return output
}

// backup backs a store up to the bucket "backup".
func (r *rig) backup(want int, file string, flags ...string) (result backupResult) {
	r.t.Helper()
	args := []string{"backup", "-json", "-config.file=" + file, "-to.config.file=" + r.config("backup")}
	output := r.run(want, append(args, flags...)...)
	_, document, _ := strings.Cut(output, "{\n") // Notes come before it.
	require.NoError(r.t, json.NewDecoder(strings.NewReader("{"+document)).Decode(&result))
	return result
}

// restore restores the bucket "backup" into a new store, and returns the configuration of that store.
func (r *rig) restore(want int, name string, flags ...string) string {
	r.t.Helper()
	args := []string{"restore", "-config.file=" + r.config(name), "-from.config.file=" + r.config("backup")}
	r.run(want, append(args, flags...)...)
	return r.config(name)
}

func (r *rig) verify(want int) string {
	r.t.Helper()
	return r.run(want, "backup", "-verify", "-to.config.file="+r.config("backup"))
}

// small returns the configuration of a store with the second snapshot of the fixture.
func (r *rig) small(name string) string {
	r.t.Helper()
	r.run(cli.ExitOK, "restore", "-config.file="+r.config(name), r.fixture())
	return r.config(name)
}

// fixture returns a copy of the fixture, because a restore writes its lease there.
func (r *rig) fixture() string {
	dir := r.t.TempDir()
	require.NoError(r.t, os.CopyFS(dir, os.DirFS(fixture)))
	return dir
}

// loki returns a bucket that Loki has written.
func (r *rig) loki(name string) *bench {
	b := newBench(r.t, name)
	r.env = map[string]string{"DATA_DIR": filepath.Dir(b.config), "HTTP_PORT": "1", "GRPC_PORT": "2"}
	return b
}

func (r *rig) open(file string) *opened {
	r.t.Helper()
	b, err := (&target{file: file, expandEnv: true, opener: r.openBucket}).open(r.io())
	require.NoError(r.t, err)
	r.t.Cleanup(b.Close)
	return b
}

// lines returns the distinct lines of the chunks that the index of a store names, sorted.
func (r *rig) lines(file string) (lines []string) {
	r.t.Helper()
	b := r.open(file)
	names, err := b.Indexed(r.t.Context(), fsck.AllDays, func(int64, int64) {})
	require.NoError(r.t, err)
	for _, name := range names {
		c, _, err := b.Open(r.t.Context(), name)
		if fsck.FaultOf(err) != fsck.NoFault {
			continue
		}
		require.NoError(r.t, err)
		it := chunk.Iterate(c)
		for it.Next() {
			lines = append(lines, string(it.Line()))
		}
		require.NoError(r.t, it.Err())
		it.Close()
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// state returns the bodies of all items of a store, by kind and key.
func (r *rig) state(file string) map[string]string {
	r.t.Helper()
	state, err := r.open(file).buckets.State()
	require.NoError(r.t, err)
	bodies := map[string]string{}
	for _, h := range state.Homes() {
		items, err := h.Items(r.t.Context())
		require.NoError(r.t, err)
		for key, item := range items {
			bodies[h.Kind()+" "+key] = string(item.Body)
		}
	}
	return bodies
}

// tree returns the modes of the files and directories in a directory, by their paths.
func tree(t *testing.T, dir string) map[string]fs.FileMode {
	modes := map[string]fs.FileMode{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		require.NoError(t, err)
		info, err := entry.Info()
		require.NoError(t, err)
		modes[path] = info.Mode()
		return nil
	}))
	return modes
}
