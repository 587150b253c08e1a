package meaning

import (
	"hash/maphash"
	"sync/atomic"
)

// maxName is the length above which a name has no role. With the number of slots it bounds the cache.
const maxName = 128

// knownName is a name with what it says.
type knownName struct {
	name string
	naming
}

var (
	nameSeed = maphash.MakeSeed()
	// nameCache is a two-way set-associative cache. Logs repeat a few names, and judging one takes microseconds.
	nameCache [2048][2]atomic.Pointer[knownName]
)

// known returns a copy of a name, with what it says.
func known(name []byte) *knownName {
	if len(name) > maxName {
		return &knownName{name: string(name)}
	}
	set := &nameCache[maphash.Bytes(nameSeed, name)%uint64(len(nameCache))]
	for i := range set {
		if k := set[i].Load(); k != nil && k.name == string(name) {
			return k
		}
	}
	k := &knownName{name: string(name)}
	k.naming = namingOf(k.name)
	set[1].Store(set[0].Swap(k))
	return k
}
