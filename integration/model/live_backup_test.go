//go:build linux

package model

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"logstore/pkg/objstore/objstoretest"
)

// opRehearseBackup copies the bucket in the order of the manual while the compactor works, and starts a store on the
// copy. Op.N counts the directories that are copied before the copy stalls for Op.Sleep.
const opRehearseBackup = "rehearse-backup"

const backupBucket = "backup"

// The manual is read before a history changes the working directory.
var backupManual, errBackupManual = os.ReadFile("../../docs/backup.md")

// backupPrefixes returns the directories in a variable of the manual's script.
func (w *world) backupPrefixes(variable string) (prefixes []string) {
	w.must(errBackupManual)
	match := regexp.MustCompile(`(?m)^` + variable + `="(.*)"$`).FindSubmatch(backupManual)
	if match == nil {
		w.fail(broken, "docs/backup.md does not set %s", variable)
	}
	for _, directory := range strings.Fields(string(match[1])) {
		prefixes = append(prefixes, directory+"/")
	}
	return prefixes
}

// rehearseBackups draws backups that begin right after a cancellation and a request. Each stalls at another step.
func (d *stateDrawer) rehearseBackups() {
	for _, step := range d.Perm(6)[:2] {
		d.add(Op{Kind: opSettle}, Op{Kind: opFlush, Members: d.all()})
		d.deleteSome()
		d.add(Op{Kind: opCancel, Members: d.one()})
		d.deleteSome()
		d.add(Op{Kind: opRehearseBackup, N: step, Sleep: oneOf(d.Rand, 1, 2, time.Duration(5)) * compactionInterval})
	}
}

// rehearseBackup demands that a store on the backup has exactly the requests and the lines of the cluster, at once and
// after its compactor has finished what the backup has interrupted.
func (w *world) rehearseBackup(op Op) {
	hasOneBucket := w.cfg.Bucket == "s3" && len(w.cfg.LaterPeriods)+len(w.cfg.droppedPeriods) == 0
	if !hasOneBucket || !w.flushed || !w.calm() || w.wasAstray {
		return
	}
	w.copyLiveBucket(op)

	const index = 101
	d, err := newDisk(w.dir, w.cfg.DiskMB<<20)
	w.must(err)
	m := &member{index: index, ip: addressOf(index), disk: d, knows: len(w.oracle.deletes)}
	cfg := *w.cfg
	cfg.wasCluster = cfg.Members > 1
	cfg.Members, cfg.Backends, cfg.Readers, cfg.Caches = 1, 0, 0, nil
	text, err := cfg.file(m, filepath.Join(w.dir, backupBucket), true)
	w.must(err)
	w.launch(m, w.load(m, text), &term{})
	w.awaitReady(m, time.Now().Add(2*time.Minute))

	for _, pause := range []time.Duration{0, passWithin + 3*compactionInterval} {
		time.Sleep(pause)
		w.checkRequests(m, tenants[0])
		w.list(m, tenants[0], allWindows)
	}
	w.atRest(func() { w.killAtRest(m) })
	w.count("backups rehearsed")
}

func (w *world) copyLiveBucket(op Op) {
	from, to := w.volumesOf(storeS3)[0], objstoretest.NewMemory()
	w.atRest(func() { w.s3[backupBucket] = to })
	// A key is copied with the first of these prefixes that it has.
	once := append(w.backupPrefixes("first"), "index/", "")
	for step, prefix := range slices.Concat(once, w.backupPrefixes("again")) {
		if step == op.N {
			time.Sleep(op.Sleep)
		}
		w.atRest(func() {
			for _, key := range w.keysAtRest(from, prefix) {
				hasKey := func(p string) bool { return strings.HasPrefix(key, p) }
				copied := step < len(once) && slices.ContainsFunc(once[:step], hasKey)
				// The store on the backup has another name, so the manual leaves the placements out.
				if copied || strings.HasPrefix(key, "__logstore__/placements/") {
					continue
				}
				body, err := from.Get(context.Background(), key)
				w.must(err)
				w.must(to.Put(context.Background(), key, body))
				w.bucket.noteWrite(objectID{store: storeS3, bucket: backupBucket, key: key})
			}
		})
	}
}
