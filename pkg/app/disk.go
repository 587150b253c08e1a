package app

import (
	"path/filepath"

	"logstore/internal/diskbudget"
	"logstore/internal/membudget"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/retention"
	"logstore/pkg/store/memberdir"
)

// rulerWALShare is the share of its volume that bounds the log of each tenant's recorded samples. No flush empties that
// log, so it has to leave room for pushes.
const rulerWALShare = 0.1

// newDisk builds the budget of the disks, and puts it into the settings of the components that follow.
func (a *App) newDisk() error {
	a.disk = diskbudget.New(diskbudget.Deps{
		Space:      filesystem.DiskSpace,
		InMemory:   diskbudget.InMemory,
		Memory:     membudget.SystemLimit(),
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
		set.Index.PendingDirectory = filepath.Join(prefix, memberdir.PendingIndex)
	}
	return nil
}

// chunkDisks returns the volumes of the directories with chunks, for retention by size.
func (a *App) chunkDisks() ([]retention.Disk, error) {
	return a.set.ChunkDisks(a.disk, func() int64 { return a.ingester.LogBytes() })
}
