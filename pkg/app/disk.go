package app

import (
	"path/filepath"

	"logstore/internal/diskbudget"
	"logstore/pkg/objstore"
)

// rulerWALShare is the share of its volume that bounds the log of each tenant's recorded samples. No flush empties that
// log, so it has to leave room for pushes.
const rulerWALShare = 0.1

// pendingDirectory, under common.path_prefix, has the markers of the index files that are not uploaded.
const pendingDirectory = "pending-index"

// newDisk builds the budget of the disks, and puts it into the settings of the components that follow.
func (a *App) newDisk() error {
	a.disk = diskbudget.New(diskbudget.Deps{
		Space:      objstore.DiskSpace,
		Registerer: a.registry,
		Logger:     a.logger.With("component", "disk"),
	})
	set := a.set
	for _, d := range a.directories() {
		if d.owner != "" {
			a.disk.Own(d.owner, d.path)
		}
		if d.owner == ownerBucket {
			a.disk.SetRetention(d.path, set.Compactor.MaxDiskPercent/100)
		}
	}
	if dir := set.Ingester.WALDir; dir != "" {
		a.disk.SetLimit(dir, set.Ingester.DiskLimit())
	}
	if d := &set.Distributor; d.HintsDir != "" && d.ReplicationFactor > 1 {
		a.disk.Own("hints", d.HintsDir)
		d.MakeRoom = a.disk.Evacuate
	}
	if w := &set.RemoteWrite; w.Dir != "" {
		w.MaxSize, w.MakeRoom = a.disk.Bound(w.Dir, rulerWALShare, w.MaxSize), a.disk.Evacuate
	}
	set.Store.SkipIndexes.Budget, set.Querier.Columns.Budget = a.disk, a.disk
	if prefix := a.cfg.Common.PathPrefix; prefix != "" {
		set.Index.PendingDirectory = filepath.Join(prefix, pendingDirectory)
	}
	return nil
}

// lastingUsage returns the used bytes and the size of the volume of a directory, for retention by size. Caches and the
// write-ahead log do not count: both shrink by themselves when the volume fills, so no line is deleted for their sake.
func (a *App) lastingUsage(dir string) (used, size int64, err error) {
	var logs int64
	if a.writes() {
		logs = a.ingester.LogBytes()
	}
	used, cached, size, err := a.disk.Space(dir)
	if wal := a.set.Ingester.WALDir; wal != "" && a.writes() && a.disk.SameVolume(dir, wal) {
		used -= max(logs, a.ingester.LogBytes())
	}
	return max(used-cached, 0), size, err
}
