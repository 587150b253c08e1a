package componentconfig

import (
	"slices"

	"logstore/internal/diskbudget"
	"logstore/pkg/retention"
	"logstore/pkg/ring"
)

// bucketOnlyLimit is the usage from which on flushes are in danger, on a volume without the write-ahead log.
var bucketOnlyLimit = diskbudget.Limit{Share: 0.99, Spare: 1 << 30}

// ChunkDisks returns the volumes of the directories with chunks, for retention by size. logBytes returns the size of
// the write-ahead log.
func (s *Settings) ChunkDisks(budget *diskbudget.Budget, logBytes func() int64) ([]retention.Disk, error) {
	var disks []retention.Disk
	for i, p := range s.Periods {
		dir := s.Buckets[p.ObjectStore].Directory
		if dir == "" {
			continue
		}
		at := slices.IndexFunc(disks, func(d retention.Disk) bool { return budget.SameVolume(d.Name, dir) })
		if at < 0 {
			d, err := s.chunkDisk(budget, dir, logBytes)
			if err != nil {
				return nil, err
			}
			at, disks = len(disks), append(disks, d)
		}
		disks[at].Periods = append(disks[at].Periods, i)
	}
	return disks, nil
}

// chunkDisk returns the usage of the volume of a directory. Caches and the write-ahead log shrink by themselves when
// the volume fills, so no line is deleted for their sake.
func (s *Settings) chunkDisk(budget *diskbudget.Budget, dir string, logBytes func() int64) (retention.Disk, error) {
	d, limit := retention.Disk{Name: dir}, bucketOnlyLimit
	wal := s.Ingester.WALDir
	hasLog := wal != "" && s.Ring.Roles.Has(ring.Write) && budget.SameVolume(dir, wal)
	if hasLog {
		d.Log, limit = logBytes(), s.Ingester.DiskLimit()
	}
	used, cached, size, err := budget.Space(dir)
	if hasLog {
		d.Log = max(d.Log, logBytes()) // The log may have grown during the call.
	}
	d.Used, d.Size, d.Limit = used-cached, size, limit.Bytes(size)
	return d, err
}
