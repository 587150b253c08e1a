//go:build linux

package model

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"logstore/pkg/config"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
)

// What happens to the stores between two backups, and how an operator repairs it. The days are those of the window of
// Op.Query. The first two operations include their backups and their repair, so no other operation meets the damage.
const (
	opDamageChunk = "damage-chunk" // the copies Op.Object of a chunk get the damage Op.Fault
	opLoseDay     = "lose-day"     // the store loses Op.Fault of some days
	opMoveBucket  = "move-bucket"  // all objects are copied while the cluster is down
	// opRestoreDays brings some days of the last snapshot into the running cluster, which must keep its own state.
	opRestoreDays = "restore-days"
)

// The copies of a chunk that opDamageChunk damages.
const (
	inStore  = "the store"
	inBackup = "the backup"
	inBoth   = "the store and the backup"
)

// The kinds of damage.
const (
	bitFlipped    = "flipped"
	objectCut     = "cut"
	objectRemoved = "removed"
)

// What opLoseDay removes.
const (
	losesIndex = "the index"
	losesAll   = "the index and the chunks"
)

// toNewName is the variant of opMoveBucket in which buckets and directories get other names.
const toNewName = "to a new name"

// inspectStores opens the stores of a name.
func (w *world) inspectStores(name string) *fsck.Bucket {
	setup, err := config.Load([]string{"-config.file=" + w.newCommand().configFile(name)}, os.LookupEnv)
	w.must(err)
	return w.inspect(setup.Config)
}

// indexed returns the chunks that the index names on some days.
func (w *world) indexed(b *fsck.Bucket, days fsck.Days) []schema.ChunkName {
	chunks, err := b.Indexed(context.Background(), days, nil)
	w.must(err)
	return chunks
}

// tables returns the tables of some days.
func (w *world) tables(b *fsck.Bucket, days fsck.Days) []fsck.Table {
	tables, err := b.Tables(context.Background(), days)
	w.must(err)
	return tables
}

// daysOf returns the days of a window.
func (c *Config) daysOf(window int) fsck.Days {
	from, to := c.window(window)
	return fsck.Days{From: schema.Day(from.UnixMilli()), Through: schema.Day(to.UnixMilli())}
}

// awaitRequests waits until all delete requests are processed. It returns false if the model cannot know that.
func (w *world) awaitRequests() bool {
	w.settle()
	isPending := func(r *deleteRequest) bool { return r.counts() && !r.processed }
	for end := time.Now().Add(w.cfg.cancelPeriod() + 2*passWithin); slices.ContainsFunc(w.oracle.deletes, isPending); {
		if time.Now().After(end) {
			w.fail(stuck, "a delete request is not processed")
		}
		time.Sleep(compactionInterval / 2)
		w.findProcessed()
	}
	return !slices.ContainsFunc(w.oracle.deletes, func(r *deleteRequest) bool { return r.id == "" })
}

// backUpAtPeace takes a backup when the compactor has finished its work on the past days. So their chunks stay those of
// the snapshot, and the model knows what a later backup must report. It returns the cluster's stores, or nil if there
// is no such time.
func (w *world) backUpAtPeace() *fsck.Bucket {
	if !w.awaitRequests() || !w.isRolledOut() || slices.ContainsFunc(w.oracle.all, w.oracle.isSelected) {
		return nil
	}
	if !w.flushed {
		w.flush(w.indexes()[:w.cfg.Members])
	}
	b, past := w.inspectStores(w.bucketName), fsck.AllDays
	past.Through = w.cfg.daysOf(liveWindow).From - 1
	files := func() (keys []string) {
		for _, t := range w.tables(b, past) {
			for _, f := range t.Files {
				keys = append(keys, f.Key)
			}
		}
		return keys
	}
	for before, end := []string(nil), time.Now().Add(2*passWithin); !slices.Equal(before, files()); {
		if time.Now().After(end) {
			w.fail(stuck, "the index of the past days does not stop changing")
		}
		before = files()
		w.awaitPass(time.Now())
	}
	earlier := w.backup
	if w.backUp(); w.backup == earlier {
		return nil
	}
	return b
}

// isSelected reports whether a line may have expired, or may expire with the current settings.
func (o *oracle) isSelected(l *line) bool {
	current := &o.currentTerm().Expiry
	return o.mayExpire(l) || o.selectsByAge(current, l) || o.selectsBySize(current, l)
}

// restoreSpare restores some days of a snapshot into spare stores, and returns the name of these. An empty tenant
// stands for all tenants.
func (w *world) restoreSpare(snapshot string, days fsck.Days, tenant string, want findings) string {
	c, spare := w.newCommand(), w.spareName()
	args := []string{
		"restore", "-config.file=" + c.configFile(spare), "-from.config.file=" + c.configFile(backupBucket),
		"-snapshot=" + snapshot, "-from=" + fsck.Date(days.From), "-to=" + fsck.Date(days.Through),
	}
	if tenant != "" {
		args = append(args, "-tenant="+tenant)
	}
	s, o := w.summaryOf(c, args...)
	w.judgeFindings(s, o, want)
	return spare
}

// bringBack restores some days of a snapshot, and migrates them into the running cluster.
func (w *world) bringBack(snapshot string, days fsck.Days, tenant string) {
	w.mustSucceed(w.newCommand().migrate(w.restoreSpare(snapshot, days, tenant, findings{})))
}

// refresh repeats a query while lines are missing. The answers are not judged, but no cache may keep them.
func (w *world) refresh(op Op) {
	_, path, values := w.params(op.Query)
	for range 2 {
		w.disturb(op)
		time.Sleep(op.Sleep)
		w.send(w.serving(op.Members[0]), op.Query.Tenant, http.MethodGet, "/loki/api/v1/"+path, values, nil)
	}
	w.disturb(op)
}

// judgeRepair demands all lines and the right state, once the members must have seen the repair.
func (w *world) judgeRepair(op Op) {
	w.disturb(op)
	w.awaitPass(time.Now())
	time.Sleep(2 * resyncInterval)
	w.settle()
	w.checkState()
	w.checkAll()
	w.ask(w.serving(op.Members[0]), op.Query, 1)
}

// chunkCopy is the object of a chunk in the store or in the backup.
type chunkCopy struct {
	store.ObjectStore
	key string
}

// damage damages an object, and returns its intact content. The number chooses the place. The object keeps its time.
func (w *world) damage(c chunkCopy, kind string, number int) (intact []byte) {
	ctx := context.Background()
	w.atRest(func() {
		var err error
		intact, err = c.Bucket.Get(ctx, c.key)
		w.must(err)
		body, at := slices.Clone(intact), number%len(intact)
		w.trace("%s in %s is %s at byte %d of %d", c.key, c.Bucket.Name(), kind, at, len(body))
		switch kind {
		case bitFlipped:
			body[at] ^= 1
			w.must(c.Bucket.Put(ctx, c.key, body))
		case objectCut:
			w.must(c.Bucket.Put(ctx, c.key, body[:at]))
		default:
			w.must(c.Bucket.Delete(ctx, c.key))
		}
	})
	return intact
}

// copyInBackup returns the object of a chunk in the backup.
func (w *world) copyInBackup(name schema.ChunkName) chunkCopy {
	objects := store.ObjectStore{Bucket: w.s3[backupBucket], ChunkDelimiter: "_"}
	name.Layout = schema.Nested
	return chunkCopy{objects, "chunks/" + objects.ChunkKey(name)}
}

// damageChunk damages a chunk after a backup. The next backup must write a snapshot, and the intact copy must replace
// the damaged one.
func (w *world) damageChunk(op Op) {
	b := w.backUpAtPeace()
	if b == nil {
		return
	}
	days := w.cfg.daysOf(op.Query.Window)
	isForeign := func(c schema.ChunkName) bool { return c.Tenant != op.Query.Tenant }
	chunks := slices.DeleteFunc(w.indexed(b, days), isForeign)
	// The restore of a day whose only chunk is damaged has nothing to restore.
	if len(chunks) < 2 {
		return
	}
	name := chunks[op.N%len(chunks)]
	original := chunkCopy{b.StoreOf(name), b.StoreOf(name).ChunkKey(name)}

	var intact []byte
	if op.Object != inBackup {
		intact = w.damage(original, op.Fault, op.N)
		w.refresh(op)
	}
	if op.Object != inStore {
		intact = w.damage(w.copyInBackup(name), op.Fault, op.N)
		w.judgeVerification(name.ChunkRef)
	}
	if op.Object == inBoth {
		w.judgeLostChunk(name, chunks, days)
		// The operator finds the object elsewhere, as in an earlier version of the bucket.
		w.atRest(func() { w.must(original.Bucket.Put(context.Background(), original.key, intact)) })
		// A verification reports the snapshot that has noted the damage for as long as that snapshot is kept.
		for range keptSnapshots - 1 {
			w.backUp()
		}
	}

	// A backup does not read a chunk of which it has a copy, unless it knows that the copy is damaged.
	w.backUp()
	w.judgeVerification()
	w.bringBack(w.backup.name, days, op.Query.Tenant)
	if body, err := original.Bucket.Get(context.Background(), original.key); !bytes.Equal(body, intact) {
		w.fail(unrestored, "chunk %s of the store is still %s after the migration (%v)", name.Key(), op.Fault, err)
	}
	w.judgeRepair(op)
	w.count("chunks damaged in " + op.Object)
}

// judgeLostChunk demands that a chunk without any intact copy costs a backup and a restore none of the other chunks of
// its tenant's days.
func (w *world) judgeLostChunk(name schema.ChunkName, chunks []schema.ChunkName, days fsck.Days) {
	want := findings{damaged: []model.ChunkRef{name.ChunkRef}}
	spare := w.inspectStores(w.restoreSpare(w.judgeBackup(want), days, name.Tenant, want))
	restored := map[model.ChunkRef]bool{}
	for _, other := range w.indexed(spare, days) {
		restored[other.ChunkRef] = true
	}
	for _, other := range chunks {
		if other != name && !restored[other.ChunkRef] {
			w.fail(unrestored, "the restore lacks chunk %s, but only chunk %s is damaged", other.Key(), name.Key())
		}
	}
}

// loseDay removes some days after a backup. More backups than are kept must each name these days, and keep the last
// snapshot that has them. One tenant after the other comes back from that snapshot, and then it must go.
func (w *world) loseDay(op Op) {
	b := w.backUpAtPeace()
	if b == nil {
		return
	}
	// A chunk across midnight is in the tables of both days, so these are lost together.
	var chunks []schema.ChunkName
	days := w.cfg.daysOf(op.Query.Window)
	for before := fsck.NoDays; days != before; {
		before, chunks = days, w.indexed(b, days)
		for _, name := range chunks {
			days = days.With(name.ChunkRef)
		}
	}
	reachesToday := days.Through >= w.cfg.daysOf(liveWindow).From
	if len(chunks) == 0 || reachesToday || len(chunks) == len(w.indexed(b, fsck.AllDays)) {
		return // Members still write to today's table, and the command refuses an empty store.
	}
	var lost []lostDay
	for _, name := range chunks {
		date := fsck.Date(schema.Day(name.From)) // A chunk counts for the day on which it begins.
		lost = append(lost, lostDay{Tenant: name.Tenant, Day: date, Snapshot: w.backup.name})
	}
	slices.SortFunc(lost, func(x, y lostDay) int { return strings.Compare(x.Tenant+x.Day, y.Tenant+y.Day) })
	lost = slices.Compact(lost)

	w.removeDays(b, days, chunks, op.Fault)
	w.refresh(op)
	for range keptSnapshots {
		w.judgeBackup(findings{lost: lost})
	}
	for len(lost) > 0 {
		w.judgeBackup(findings{lost: lost})
		tenant := lost[0].Tenant
		w.bringBack(w.backup.name, days, tenant)
		lost = slices.DeleteFunc(lost, func(day lostDay) bool { return day.Tenant == tenant })
	}
	w.judgeRepair(op)
	w.backUp()
	w.count("days restored after the loss of " + op.Fault)
}

// removeDays removes the index files of some days, and with losesAll also their chunks.
func (w *world) removeDays(b *fsck.Bucket, days fsck.Days, chunks []schema.ChunkName, what string) {
	ctx, tables := context.Background(), w.tables(b, days)
	w.trace("the store loses %s from %s to %s", what, fsck.Date(days.From), fsck.Date(days.Through))
	w.atRest(func() {
		for _, t := range tables {
			for _, f := range t.Files {
				w.must(b.Index[t.Period].Delete(ctx, f.Key))
			}
		}
		if what == losesAll {
			for _, name := range chunks {
				w.must(b.StoreOf(name).Bucket.Delete(ctx, b.StoreOf(name).ChunkKey(name)))
			}
		}
	})
}

// moveBucket does what a plain copy does to the stores: each object gets a new time, in the order of the keys. The
// members keep their disks.
func (w *world) moveBucket(op Op) {
	w.settle()
	w.stopAll(opStop)
	if op.Fault == toNewName {
		w.nonce++
		from, to := w.bucketName, fmt.Sprint("moved", w.nonce)
		w.atRest(func() {
			w.s3[to], w.s3[from] = w.s3[from], objstoretest.NewMemory()
			for _, suffix := range []string{"", rulesSuffix} {
				err := os.Rename(filepath.Join(w.dir, from+suffix), filepath.Join(w.dir, to+suffix))
				if !os.IsNotExist(err) {
					w.must(err)
				}
			}
			w.bucketName = to
		})
		w.count("buckets moved " + toNewName)
	}
	for _, v := range slices.Concat(w.volumesOf(storeS3), w.volumesOf(storeDirectory)) {
		var keys []string
		w.atRest(func() { keys = w.keysAtRest(v, "") })
		for _, key := range keys {
			time.Sleep(op.Sleep)
			w.bucket.noteWrite(objectID{store: v.store, bucket: v.name, key: key})
		}
	}
	w.startAll()
	if w.backup != nil {
		w.backup.hasMoved = true
	}
	w.count("buckets moved")
}

// restoreDays changes nothing in the model. No line may come back that was deleted since the snapshot, and no request,
// rule group or saved query that was cancelled or deleted.
func (w *world) restoreDays(op Op) {
	b, days := w.backup, w.cfg.daysOf(op.Query.Window)
	isInDays := func(l *line) bool { return days.Contains(schema.Day(l.Timestamp / int64(time.Millisecond))) }
	// The compactor may process a pending request between the plan of a migration and its upload.
	if b == nil || !slices.ContainsFunc(b.lines, isInDays) || !w.awaitRequests() {
		return
	}
	w.bringBack(b.name, days, "")
	w.judgeRepair(op)

	if !b.hasMoved {
		return
	}
	if slices.ContainsFunc(b.pending, func(r *deleteRequest) bool { return r.cancelled }) {
		w.count("days restored after a move and a cancellation")
	}
	for item, versions := range b.items {
		if !slices.Contains(versions, absent) && slices.Equal(w.items.of(item), []int{absent}) {
			w.count("days restored after a move and the deletion of a " + item.Kind)
		}
	}
}
