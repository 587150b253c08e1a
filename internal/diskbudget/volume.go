package diskbudget

import (
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Limit is the usage of a volume at which pushes are refused.
type Limit struct {
	// Share is the used share of the volume, 0 to 1. With 0, the limit is the whole volume.
	Share float64
	// Spare raises the limit of a large volume, so that it leaves this many bytes free. With 0, Share alone counts.
	Spare int64
}

// DefaultLimit is the limit of a volume for which none is set.
var DefaultLimit = Limit{Share: 0.9, Spare: 2 << 30}

// Bytes returns the limit for a volume of a size.
func (l Limit) Bytes(size int64) int64 {
	if l.Share == 0 {
		return size
	}
	limit := int64(l.Share * float64(size))
	if l.Spare > 0 {
		limit = max(limit, size-l.Spare)
	}
	return limit
}

const (
	// The headroom between the caches and the limit takes what is written between two trims. It is headroomShare of the
	// volume, and at most maxHeadroom.
	headroomShare = 0.15
	maxHeadroom   = 4 << 30
	// floorShare is the share of a volume that caches may have within the headroom, and although retention by size
	// holds the volume at its bound. Without it each query would download its index files again.
	floorShare = 0.02
	// memoryShare is the share of the memory for caches whose files are in memory. Unflushed lines, requests and the
	// caches on the heap have about a quarter each, and the garbage collector needs the rest.
	memoryShare = 0.125
)

// volume is one file system.
type volume struct {
	budget *Budget
	device uint64
	// dir is a directory on the volume, and mount is the name of the volume in reports.
	dir   string
	mount string
	// inMemory is set for a tmpfs.
	inMemory bool
	// accounts is replaced, never changed. Its caches are in the order in which they give space back.
	accounts atomic.Pointer[[]*Account]

	// trimming is held while caches shrink for a writer, so that concurrent writers wait for the space.
	trimming sync.Mutex

	// taking makes the check of the allowance and the growth of an account one step. It guards the fields below.
	taking    sync.Mutex
	limit     Limit
	retention float64
	// pausedUntil is the end of the pause after an evacuation.
	pausedUntil time.Time
}

func (v *volume) caches() []*Account {
	if accounts := v.accounts.Load(); accounts != nil {
		return *accounts
	}
	return nil
}

// add adds a cache.
func (v *volume) add(a *Account) {
	v.taking.Lock()
	defer v.taking.Unlock()
	accounts := append(slices.Clone(v.caches()), a)
	slices.SortStableFunc(accounts, func(a, b *Account) int { return int(a.kind - b.kind) })
	v.accounts.Store(&accounts)
}

// cached returns the bytes that the caches hold.
func (v *volume) cached() (bytes int64) {
	for _, a := range v.caches() {
		bytes += a.bytes.Load()
	}
	return bytes
}

// usage returns the used bytes, the part of them that caches hold, and the size. If caches change during the call, the
// larger figure counts: bytes of a cache are never taken for data.
func (v *volume) usage() (used, cached, size int64, err error) {
	cached = v.cached()
	used, size, err = v.budget.space(nearestExisting(v.dir))
	if err == nil && size <= 0 {
		err = errors.New("the file system reports no size")
	}
	return used, min(max(cached, v.cached()), used), size, err
}

// allowanceLocked returns the bytes that the caches may hold together.
func (v *volume) allowanceLocked() int64 {
	if time.Now().Before(v.pausedUntil) {
		return 0
	}
	used, cached, size, err := v.usage()
	if err != nil {
		return v.memoryBound()
	}
	others, floor := used-cached, int64(floorShare*float64(size))
	room := v.limit.Bytes(size) - others
	allowance := room - min(int64(headroomShare*float64(size)), maxHeadroom)
	if v.retention > 0 {
		// The compactor subtracts only the caches of its own member, and other members may share the volume.
		allowance = min(allowance, int64(v.retention*float64(size))-floor-others)
	}
	return min(max(allowance, min(floor, room/2), 0), v.memoryBound())
}

// memoryBound returns the bytes that the memory of the process allows the caches of the volume. The volumes in memory
// that have caches get equal parts.
func (v *volume) memoryBound() int64 {
	if !v.inMemory {
		return math.MaxInt64
	}
	sharing := int64(1)
	for _, other := range v.budget.allVolumes() {
		if other != v && other.inMemory && len(other.caches()) > 0 {
			sharing++
		}
	}
	return int64(memoryShare*float64(v.budget.memory)) / sharing
}

func (v *volume) allowance() int64 {
	v.taking.Lock()
	defer v.taking.Unlock()
	return v.allowanceLocked()
}

// trim shrinks the caches to the allowance.
func (v *volume) trim() {
	if v.cached() == 0 {
		return
	}
	v.trimming.Lock()
	defer v.trimming.Unlock()
	allowance := v.allowance()
	v.shrink(v.cached()-allowance, lastKind)
}

// shrink asks the caches up to a kind for bytes, the least valuable cache first, and returns the bytes that they freed.
func (v *volume) shrink(bytes int64, upTo Kind) (freed int64) {
	for _, a := range v.caches() {
		before := a.bytes.Load()
		if freed >= bytes || a.kind > upTo || before == 0 {
			continue
		}
		a.shrink(bytes - freed)
		gone := max(before-a.bytes.Load(), 0)
		a.reclaimed.Add(gone)
		freed += gone
	}
	return freed
}

// pause keeps the caches from growing for a time.
func (v *volume) pause(d time.Duration) {
	v.taking.Lock()
	defer v.taking.Unlock()
	v.pausedUntil = time.Now().Add(d)
}

// evacuate empties the caches and pauses them. It reports whether they held anything.
func (v *volume) evacuate() bool {
	held := v.cached()
	v.pause(evacuationPause)
	if held == 0 {
		return false
	}
	v.trimming.Lock()
	defer v.trimming.Unlock()
	if freed := v.shrink(math.MaxInt64, lastKind); freed > 0 {
		v.budget.logger.Warn("disk full, caches emptied to free space; queries may be slower until the caches refill",
			"volume", v.mount, "bytes", freed)
	}
	return true
}
