//go:build linux

package model

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"logstore/pkg/objstore"
)

// What operators do with a backup of all stores, as docs/backup.md says. Between these two operations a history has
// no push, and no change of rule groups, saved queries or delete requests: a restore may lose those.
const (
	opBackUp        = "back-up"
	opRestoreBackup = "restore-backup" // into the running cluster, and the index last
)

// bucketsLost is the variant of opRestoreBackup in which the stores have lost all objects before.
const bucketsLost = "lost"

// backup is a copy of all stores.
type backup struct {
	volumes []savedVolume
	// lines are the lines whose chunks the backup surely has.
	lines []*line
	// pending are the delete requests that may not have been processed.
	pending []*deleteRequest
}

type savedVolume struct {
	volume
	objects map[string][]byte
}

func (w *world) backUp() {
	w.settle()
	w.flush(w.indexes()[:w.cfg.Members])
	if !w.flushed {
		return
	}
	b := &backup{}
	w.atRest(func() {
		for _, v := range slices.Concat(w.volumesOf(storeS3), w.volumesOf(storeDirectory)) {
			objects := map[string][]byte{}
			for _, key := range w.keysAtRest(v, "") {
				body, err := v.Get(context.Background(), key)
				w.must(err)
				objects[key] = body
			}
			b.volumes = append(b.volumes, savedVolume{volume: v, objects: objects})
		}
	})
	for _, l := range w.oracle.all {
		if l.stored && !w.oracle.mayBeRemoved(l) {
			b.lines = append(b.lines, l)
		}
	}
	b.pending = slices.DeleteFunc(slices.Clone(w.oracle.deletes), func(r *deleteRequest) bool { return r.processed })
	w.backup = b
}

// restoreBackup copies the backup into the stores. Meanwhile a member takes a push, and a dashboard repeats a query,
// whose answers are not judged. Afterwards the same query must find the restored lines.
func (w *world) restoreBackup(op Op) {
	b := w.backup
	if b == nil {
		return
	}
	w.settle()
	w.disturb(op)
	if op.Fault == bucketsLost {
		for _, v := range b.volumes {
			w.removeKeys(v.volume, 0, "")
		}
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
	w.copyBack(b, false)
	refresh()
	w.copyBack(b, true)
	w.oracle.restored(b, op.Fault == bucketsLost)
	w.count("backups restored")

	// Expired lines come back by an undo, which takes a pass.
	w.awaitPass(time.Now())
	time.Sleep(2 * resyncInterval)
	w.settle()
	w.ask(m, op.Query, 1)
}

// copyBack copies the index or all other objects. Like cp -u, it leaves the objects that the stores have.
func (w *world) copyBack(b *backup, index bool) {
	for _, v := range b.volumes {
		for _, key := range slices.Sorted(maps.Keys(v.objects)) {
			// A real member keeps the key of its claim. Here that key changes with the path of the disk at each start.
			isClaim := strings.HasPrefix(key, "__logstore__/compactor/claims/")
			if isClaim || strings.HasPrefix(key, "index/") != index {
				continue
			}
			// No member may see the object before it has its time.
			w.atRest(func() {
				err := v.Create(context.Background(), key, v.objects[key])
				if errors.Is(err, objstore.ErrExists) {
					return
				}
				w.must(err)
				w.trace("an operator restores %s in %s %s", key, v.store, v.name)
				w.bucket.noteWrite(objectID{store: v.store, bucket: v.name, key: key})
			})
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// restored records a restore. If the current settings keep a line of the backup, no earlier expiry excuses its absence.
func (o *oracle) restored(b *backup, lost bool) {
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
	// them before the index is back. Stores that were not lost may also lack the records of earlier requests by now.
	for _, l := range o.all {
		if l.presence == forbidden && (!lost || slices.Contains(b.pending, o.deletes[l.deletedBy])) {
			l.presence = optional
		}
	}
}
