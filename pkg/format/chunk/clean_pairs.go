package chunk

import (
	"cmp"
	"slices"

	"logstore/pkg/model"
)

// CleanPairs returns the metadata of a pushed entry as Batch.Metadata returns it once the entry is in a block: with
// names sanitized to label names, sorted by name, and each name once. It may change pairs.
func CleanPairs(pairs []model.Pair) []model.Pair {
	clean := true
	for i := range pairs {
		clean = clean && validName(pairs[i].Name) && (i == 0 || pairs[i-1].Name < pairs[i].Name)
	}
	if clean {
		return pairs
	}

	byName := func(a, b model.Pair) int { return cmp.Compare(a.Name, b.Name) }
	slices.SortStableFunc(pairs, byName) // the order in a block
	for i := range pairs {
		if !validName(pairs[i].Name) {
			pairs[i].Name = cleanName(pairs[i].Name)
		}
	}
	// The last pair of a name wins.
	slices.Reverse(pairs)
	slices.SortStableFunc(pairs, byName)
	return slices.CompactFunc(pairs, func(a, b model.Pair) bool { return a.Name == b.Name })
}
