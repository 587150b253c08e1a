//go:build linux

package model

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"logstore/pkg/config"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/tools/admin"
	"logstore/pkg/tools/cli"
)

// What operators do with a backup of all stores, as docs/backup.md says. Between these two operations a history has
// no push, and no change of rule groups, saved queries or delete requests: a restore may lose those.
const (
	opBackUp = "back-up"
	// opRestoreBackup restores the last snapshot into spare stores, and migrates it into the running cluster.
	opRestoreBackup = "restore-backup"
)

// backupBucket has the snapshots of a history.
const backupBucket = "backup"

// keptSnapshots is small, so that later backups also remove chunks.
const keptSnapshots = 2

// bucketsLost is the variant of opRestoreBackup in which the stores have lost all objects before.
const bucketsLost = "lost"

// bucketCopied is bucketsLost for a cluster with one bucket in S3, into which an operator copies the restored objects
// with the index last. Unlike a migration, that announces no index file to the members. Only saved histories have it.
const bucketCopied = "copied"

// backup is what the model knows about a snapshot.
type backup struct {
	name string
	// lines are the lines whose chunks the backup surely has.
	lines []*line
	// pending are the delete requests that may not have been processed.
	pending []*deleteRequest
	// items are the rule groups and saved queries at that time.
	items itemVersions
	// merged is the number of chunks that the running members had merged.
	merged int
	// hasMoved is set if the bucket has moved since.
	hasMoved bool
}

// command is a run of backup, restore or migrate on a machine of its own. Like a member, it reaches the stores with
// latency and faults.
type command struct {
	*process
	// beforeRead is called before each read of an object, unless it is nil.
	beforeRead func(key string)
}

func (w *world) newCommand() *command {
	const index = 102
	m := &member{index: index, ip: addressOf(index), disk: disk{dir: filepath.Join(w.dir, "commands")}}
	return &command{process: &process{world: w, member: m, endpoint: &endpoint{net: w.net, ip: m.ip}}}
}

// watchedBucket tells a command of its reads.
type watchedBucket struct {
	*bucketClient
	beforeRead func(key string)
}

func (b watchedBucket) Get(ctx context.Context, key string) ([]byte, error) {
	b.beforeRead(key)
	return b.bucketClient.Get(ctx, key)
}

func (b watchedBucket) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	b.beforeRead(key)
	return b.bucketClient.GetRange(ctx, key, offset, length)
}

func (c *command) openBucket(where config.ObjectStore) (objstore.Bucket, error) {
	b, err := c.process.openBucket(where)
	if c.beforeRead != nil {
		b = watchedBucket{b.(*bucketClient), c.beforeRead}
	}
	return b, err
}

// configFile writes the configuration of the cluster with the stores of a name, and returns its path.
func (c *command) configFile(name string) string {
	w, cfg := c.world, *c.world.cfg
	if name == backupBucket {
		cfg.Bucket, cfg.LaterPeriods, cfg.droppedPeriods = "s3", nil, nil
		cfg.MaxBytes, cfg.MaxDiskPercent = "", 0
	}
	w.atRest(func() {
		if w.s3[name] == nil {
			w.s3[name] = objstoretest.NewMemory()
		}
	})
	text, err := cfg.file(c.member, filepath.Join(w.dir, name), cfg.Members == 1)
	w.must(err)
	file := filepath.Join(w.dir, name+".yaml")
	w.must(os.WriteFile(file, text, 0o600))
	return file
}

// outcome is the exit code and the output of a command.
type outcome struct {
	name           string
	code           int
	stdout, stderr bytes.Buffer
}

func (o *outcome) String() string {
	return fmt.Sprintf("logstore %s exits with %d: %s%s", o.name, o.code, &o.stdout, &o.stderr)
}

// execute runs a command line.
func (c *command) execute(args ...string) *outcome {
	root := &cli.Command{Name: "logstore", Sub: []*cli.Command{
		admin.BackupWith(c.openBucket), admin.RestoreWith(c.openBucket), admin.MigrateWith(c.openBucket),
	}}
	o := &outcome{name: args[0]}
	noVariables := func(string) (string, bool) { return "", false }
	streams := &cli.IO{Stdout: &o.stdout, Stderr: &o.stderr, LookupEnv: noVariables}
	o.code = root.Main(context.Background(), streams, args)
	c.world.trace("%s", o)
	return o
}

// run runs a command line, and returns an error with its output unless it succeeds.
func (c *command) run(args ...string) error {
	if o := c.execute(args...); o.code != cli.ExitOK {
		return errors.New(o.String())
	}
	return nil
}

// backupLine returns the command line that writes a snapshot.
func (c *command) backupLine() []string {
	return []string{
		"backup", fmt.Sprint("-keep=", keptSnapshots),
		"-config.file=" + c.configFile(c.world.bucketName), "-to.config.file=" + c.configFile(backupBucket),
	}
}

// backUp writes a snapshot.
func (c *command) backUp() error { return c.run(c.backupLine()...) }

// migrate copies the stores of a name into those of the cluster.
func (c *command) migrate(name string) error {
	return c.run("migrate", "-write", "-config.file="+c.configFile(name),
		"-to.config.file="+c.configFile(c.world.bucketName))
}

// restore writes the newest snapshot into the stores of a name.
func (c *command) restore(name string) error {
	return c.run("restore", "-config.file="+c.configFile(name), "-from.config.file="+c.configFile(backupBucket))
}

// mustSucceed judges a command that has run without a fault.
func (w *world) mustSucceed(err error) {
	if err != nil {
		w.fail(commandFailed, "%v", err)
	}
}

// spareName returns the name of stores that no history has used.
func (w *world) spareName() string {
	w.nonce++
	return fmt.Sprint("spare", w.nonce)
}

// storedLines returns the lines that the index surely names.
func (o *oracle) storedLines() []*line {
	return slices.DeleteFunc(slices.Clone(o.all), func(l *line) bool { return !l.stored || o.mayExpire(l) })
}

func (w *world) backUp() {
	w.settle()
	w.flush(w.indexes()[:w.cfg.Members])
	// The command refuses an empty store.
	if !w.flushed || len(w.oracle.storedLines()) == 0 {
		return
	}
	isOver := func(r *deleteRequest) bool { return r.processed || r.cancelled }
	pending := slices.DeleteFunc(slices.Clone(w.oracle.deletes), isOver)
	b := &backup{pending: pending, items: maps.Clone(w.items), merged: w.mergedChunks()}
	b.name, b.lines = w.judgeBackup(findings{}), w.oracle.storedLines()
	if w.backup != nil {
		w.countChanges(w.backup, b)
	}
	w.backup = b
}

// mergedChunks returns the number of chunks that the running members have merged.
func (w *world) mergedChunks() (n int) {
	for _, m := range w.members {
		if m.serving() {
			n += metric(w.send(m, "", http.MethodGet, "/metrics", nil, nil).body, mergedMetric)
		}
	}
	return n
}

// countChanges counts the reasons for which chunks have left the store between two backups. None of them is a loss.
func (w *world) countChanges(before, after *backup) {
	isDeleted := func(l *line) bool { return l.presence == forbidden && w.oracle.deletes[l.deletedBy].processed }
	if slices.ContainsFunc(before.lines, isDeleted) {
		w.count("backups after a delete request")
	}
	if slices.ContainsFunc(w.oracle.all, func(l *line) bool { return l.seenExpired }) {
		w.count("backups after an expiry")
	}
	if after.merged > before.merged {
		w.count("backups after a merge")
	}
}

// restoreBackup brings the backup into the stores. Meanwhile a member takes a push, and a dashboard repeats a query,
// whose answers are not judged. Afterwards the same query must find the restored lines.
func (w *world) restoreBackup(op Op) {
	b := w.backup
	if b == nil {
		return
	}
	w.backup = nil
	w.settle()
	w.disturb(op)
	if op.Fault == bucketsLost || op.Fault == bucketCopied {
		for _, v := range slices.Concat(w.volumesOf(storeS3), w.volumesOf(storeDirectory)) {
			w.removeKeys(v, 0, "")
		}
		// The stores begin anew, and logstore backup refuses to mix their snapshots with the earlier ones.
		defer w.atRest(func() { delete(w.s3, backupBucket) })
	}
	m := w.serving(op.Members[0])
	_, path, values := w.params(op.Query)
	refresh := func() {
		for range 3 {
			time.Sleep(op.Sleep)
			w.disturb(op)
			w.send(m, op.Query.Tenant, http.MethodGet, "/loki/api/v1/"+path, values, nil)
		}
	}

	refresh()
	w.push(w.writer(op.Members[0]), op.Batch)
	c, spare := w.newCommand(), w.spareName()
	w.mustSucceed(c.restore(spare))
	if op.Fault == bucketCopied {
		w.copyBack(spare, false)
		refresh()
		w.copyBack(spare, true)
	} else {
		refresh()
		w.mustSucceed(c.migrate(spare))
	}
	w.disturb(op)
	w.oracle.restored(b)
	w.count("backups restored")

	w.awaitPass(time.Now())
	time.Sleep(2 * resyncInterval)
	w.settle()
	w.ask(m, op.Query, 1)
}

// copyBack copies the index of a spare bucket, or its chunks and the object that marks it as a store's bucket.
func (w *world) copyBack(spare string, index bool) {
	from, to := volume{Bucket: w.s3[spare]}, w.volumesOf(storeS3)[0]
	prefixes := []string{"tenant", "__logstore__/bucket.json"}
	if index {
		prefixes = []string{"index/"}
	}
	// No member may see an object before it has its time.
	w.atRest(func() {
		for _, key := range w.keysAtRest(from, prefixes...) {
			body, err := from.Get(context.Background(), key)
			w.must(err)
			w.must(to.Put(context.Background(), key, body))
			w.bucket.noteWrite(objectID{store: to.store, bucket: to.name, key: key})
		}
	})
}

// restored records a restore. If the current settings keep a line of the backup, no earlier expiry excuses its absence.
func (o *oracle) restored(b *backup) {
	current := o.currentTerm()
	for _, l := range b.lines {
		if !current.seen.IsZero() && !o.selectsByAge(&current.Expiry, l) && !o.selectsBySize(&current.Expiry, l) {
			l.firstTerm = len(o.terms) - 1
		}
	}

	for _, request := range b.pending {
		request.processed = false
	}
	// The backup has the lines of its pending requests. Nobody pauses these requests here, so the compactor may process
	// them before the index is back.
	for _, l := range o.all {
		if l.presence == forbidden && slices.Contains(b.pending, o.deletes[l.deletedBy]) {
			l.presence = optional
		}
	}
}
