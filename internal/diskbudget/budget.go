package diskbudget

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

const (
	// trimPeriod is the time between two comparisons of the caches with their allowance.
	trimPeriod = time.Second
	// evacuationPause is the time after an evacuation during which the caches of the volume get nothing.
	evacuationPause = time.Minute
)

// Deps are the dependencies of a Budget.
type Deps struct {
	// Space returns the used bytes and the size of the file system of an existing directory. If it fails, caches have
	// only their own bounds.
	Space func(dir string) (used, size int64, err error)
	// InMemory reports whether the files of an existing directory are in memory; nil: none are. Memory is the memory of
	// the process in bytes.
	InMemory   func(dir string) bool
	Memory     int64
	Registerer prometheus.Registerer
	Logger     *slog.Logger
}

// Budget has the volumes of one member. It is safe for concurrent use.
type Budget struct {
	space    func(dir string) (used, size int64, err error)
	inMemory func(dir string) bool
	memory   int64
	logger   *slog.Logger
	running  atomic.Bool

	mu      sync.Mutex
	volumes []*volume
	owners  []*owner
}

// New returns a budget without volumes. The other methods add the volumes of the directories that they are given.
func New(deps Deps) *Budget {
	b := &Budget{space: deps.Space, inMemory: deps.InMemory, memory: deps.Memory, logger: deps.Logger}
	if b.logger == nil {
		b.logger = slog.New(slog.DiscardHandler)
	}
	if deps.Registerer != nil {
		deps.Registerer.MustRegister(newCollector(b))
	}
	return b
}

// volumeOf returns the volume of a directory, which need not exist yet.
func (b *Budget) volumeOf(dir string) *volume {
	dir = nearestExisting(dir)
	device := deviceOf(dir)
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, v := range b.volumes {
		if v.device == device {
			return v
		}
	}
	v := &volume{budget: b, device: device, dir: dir, mount: mountPoint(dir, device), limit: DefaultLimit}
	v.inMemory = b.inMemory != nil && b.inMemory(dir)
	b.volumes = append(b.volumes, v)
	return v
}

func (b *Budget) allVolumes() []*volume {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.volumes)
}

// SetLimit sets the usage at which pushes are refused, for the volume of a directory.
func (b *Budget) SetLimit(dir string, limit Limit) {
	if b == nil {
		return
	}
	v := b.volumeOf(dir)
	v.taking.Lock()
	defer v.taking.Unlock()
	v.limit = limit
}

// SetRetention sets the used share, 0 to 1, above which retention deletes lines on the volume of a directory.
func (b *Budget) SetRetention(dir string, share float64) {
	if b == nil {
		return
	}
	v := b.volumeOf(dir)
	v.taking.Lock()
	defer v.taking.Unlock()
	v.retention = share
}

// Space returns the bytes that are used on the volume of a directory, the part of them that caches hold, and the size
// of the volume. Whoever refuses pushes or deletes lines for lack of space subtracts the caches.
func (b *Budget) Space(dir string) (used, cached, size int64, err error) {
	if b == nil {
		return 0, 0, 0, errors.ErrUnsupported
	}
	return b.volumeOf(dir).usage()
}

// SameVolume reports whether two directories are on one volume.
func (b *Budget) SameVolume(dir, other string) bool {
	return b != nil && b.volumeOf(dir) == b.volumeOf(other)
}

// Bound returns limit, or the share of the volume of a directory if that is less. It bounds a log that no flush
// empties, so that the log alone cannot fill a small volume. A limit of 0 is none.
func (b *Budget) Bound(dir string, share float64, limit int64) int64 {
	_, _, size, err := b.Space(dir)
	part := int64(share * float64(size))
	if err != nil || part == 0 || limit > 0 && limit < part {
		return limit
	}
	return part
}

// MemoryBound returns the most bytes that caches may hold in files that are in memory. It is 0 if all are on disks.
func (b *Budget) MemoryBound() (bytes int64) {
	for _, v := range b.allVolumes() {
		if v.inMemory && len(v.caches()) > 0 {
			bytes += v.memoryBound()
		}
	}
	return bytes
}

// Trim shrinks the caches of all volumes to their allowances.
func (b *Budget) Trim() {
	for _, v := range b.allVolumes() {
		v.trim()
	}
}

// Evacuate empties the caches on the volume of a directory after a write there has failed for lack of space. It reports
// whether the write is worth another attempt: caches held space when Evacuate was called.
func (b *Budget) Evacuate(dir string) bool {
	if b == nil {
		return false
	}
	return b.volumeOf(dir).evacuate()
}

// IsFull reports whether an error was caused by a full volume or quota.
func IsFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// Run trims the caches and measures the owners until ctx ends. Owners have to be added before. At its end it empties
// the caches whose files have no names, since no later run can use them.
func (b *Budget) Run(ctx context.Context) error {
	var meters sync.WaitGroup
	defer meters.Wait()
	for _, o := range b.allOwners() {
		meters.Go(func() { o.run(ctx) })
	}
	b.running.Store(true)
	defer b.running.Store(false)
	ticker := time.NewTicker(trimPeriod)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			b.Trim()
		case <-ctx.Done():
			for _, v := range b.allVolumes() {
				v.pause(math.MaxInt64)
				v.shrink(math.MaxInt64, SkipIndexes)
			}
			return nil
		}
	}
}
