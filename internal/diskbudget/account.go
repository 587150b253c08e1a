package diskbudget

import (
	"math"
	"sync/atomic"
)

// Kind is the kind of a cache. A cache of an earlier kind gives way to a cache of a later kind.
type Kind int

// The kinds of caches, by what a miss costs.
const (
	// Blocks are decoded blocks for the next pages of log queries.
	Blocks Kind = iota
	// Columns are fields that parsers extracted from lines.
	Columns
	// SkipIndexes are the skip indexes of chunks.
	SkipIndexes
	// IndexCopies are copies of the index files in the bucket.
	IndexCopies

	lastKind = IndexCopies
)

// String returns the name of the kind in metrics and reports.
func (k Kind) String() string {
	return [...]string{"blocks", "columns", "skip_indexes", "index_copies"}[k]
}

// Account has the bytes that one cache holds on its volume. It is safe for concurrent use.
type Account struct {
	volume *volume
	kind   Kind
	dir    string
	shrink func(bytes int64)

	bytes     atomic.Int64
	reclaimed atomic.Int64
	denied    atomic.Int64
}

// Cache returns the account of a cache in a directory. shrink has to free at least the given bytes, as far as the cache
// can, and to Return them before it returns. It is called concurrently, and must not call Take.
func (b *Budget) Cache(kind Kind, dir string, shrink func(bytes int64)) *Account {
	if b == nil {
		return nil
	}
	a := &Account{volume: b.volumeOf(dir), kind: kind, dir: absolute(dir), shrink: shrink}
	a.volume.add(a)
	return a
}

// Take adds bytes to the account if the allowance has room for them, or if caches of earlier kinds can make room. The
// caller must not hold a lock that its shrink function needs.
func (a *Account) Take(bytes int64) bool {
	if a == nil {
		return true
	}
	lacking := a.take(bytes)
	if lacking > 0 && a.volume.shrink(lacking, a.kind-1) > 0 {
		lacking = a.take(bytes)
	}
	if lacking > 0 {
		a.denied.Add(1)
	}
	return lacking <= 0
}

// take adds bytes to the account, or returns how many bytes the allowance lacks for them.
func (a *Account) take(bytes int64) (lacking int64) {
	v := a.volume
	v.taking.Lock()
	defer v.taking.Unlock()
	allowance := v.allowanceLocked()
	if lacking = v.cached() + bytes - allowance; lacking <= 0 {
		a.bytes.Add(bytes)
	}
	return lacking
}

// Add adds bytes that are on the volume already, whatever the allowance. The next trim may ask for them.
func (a *Account) Add(bytes int64) {
	if a != nil {
		a.bytes.Add(bytes)
	}
}

// Return subtracts bytes that the cache has freed on the volume, or has not written after all.
func (a *Account) Return(bytes int64) { a.Add(-bytes) }

// MemoryBound returns the most bytes that the caches of the volume may hold because their files are in memory. It is
// math.MaxInt64 on a disk.
func (a *Account) MemoryBound() int64 {
	if a == nil {
		return math.MaxInt64
	}
	return a.volume.memoryBound()
}

// VolumeSize returns the size of the cache's volume, 0 if it is unknown.
func (a *Account) VolumeSize() int64 {
	if a == nil {
		return 0
	}
	if _, _, size, err := a.volume.usage(); err == nil {
		return size
	}
	return 0
}
