package rendezvous

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// Sort orders nodes by their rank for a key, the first choice first.
func Sort[T any](key string, nodes []T, name func(T) string) {
	type ranked struct {
		node   T
		weight uint64
	}
	all := make([]ranked, len(nodes))
	for i, n := range nodes {
		all[i] = ranked{node: n, weight: xxhash.Sum64String(key + "\x00" + name(n))}
	}
	slices.SortStableFunc(all, func(a, b ranked) int { return cmp.Compare(a.weight, b.weight) })
	for i := range all {
		nodes[i] = all[i].node
	}
}
