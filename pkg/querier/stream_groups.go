package querier

import (
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
)

// isReplaceable reports whether structured metadata can change the value of a stream's label. Metadata that is named
// like a label of its stream gets this suffix, and then replaces a label with the suffix.
func isReplaceable(name string) bool { return strings.HasSuffix(name, "_extracted") }

// ambiguousNames returns the sorted names in which streams may differ and yet share a series, if lines have these names
// as metadata. Streams that have different values of one label share none.
func ambiguousNames(streams []labels.Labels) []string {
	if len(streams) < 2 {
		return nil
	}
	counts := map[string]int{}
	for _, stream := range streams {
		stream.Range(func(l labels.Label) { counts[l.Name]++ })
	}
	var common, others []string
	for name, count := range counts {
		if count == len(streams) && !isReplaceable(name) {
			common = append(common, name)
		} else {
			others = append(others, name)
		}
	}
	if len(others) == 0 {
		return nil
	}
	slices.Sort(common)
	if groups := groupStreams(streams, labels.Labels.BytesWithLabels, common); len(groups) > 1 {
		others = nil
		for _, group := range groups {
			others = append(others, ambiguousNames(group)...)
		}
	}
	slices.Sort(others)
	return slices.Compact(others)
}

// groupStreams groups streams by a key that has, or lacks, some sorted names.
func groupStreams(
	streams []labels.Labels, keyOf func(labels.Labels, []byte, ...string) []byte, names []string,
) (groups [][]labels.Labels) {
	numbers := map[string]int{}
	var key []byte
	for _, stream := range streams {
		key = keyOf(stream, key, names...)
		n, known := numbers[string(key)]
		if !known {
			n = len(groups)
			numbers[string(key)], groups = n, append(groups, nil)
		}
		groups[n] = append(groups[n], stream)
	}
	return groups
}

// maySeparate reports whether the streams of a group may lie in several parts.
func (d division) maySeparate(group []labels.Labels) bool {
	hasAll := func(share logql.Share) bool {
		return !slices.ContainsFunc(group, func(s labels.Labels) bool { return !share.Has(labels.StableHash(s)) })
	}
	return len(group) > 1 && !slices.ContainsFunc(d.listed, hasAll)
}

// divideGroups divides all streams into n shares, so that each group is in one share. The first share also has the
// streams that are in no group.
func divideGroups(groups [][]labels.Labels, n int) []logql.Share {
	// Shares cannot tell streams of equal hashes apart, so the groups of such streams stay in the first share.
	groupOf, colliding := map[uint32]int{}, map[int]bool{}
	for group, streams := range groups {
		for _, stream := range streams {
			hash := logql.StreamHash(stream)
			if other, known := groupOf[hash]; known && other != group {
				colliding[group], colliding[other] = true, true
			}
			groupOf[hash] = group
		}
	}

	list := make([]logql.Share, n)
	list[0].Rest = true
	for hash, group := range groupOf {
		if k := group % n; k > 0 && !colliding[group] {
			list[k].Hashes = append(list[k].Hashes, hash)
			list[0].Hashes = append(list[0].Hashes, hash)
		}
	}
	for i := range list {
		slices.Sort(list[i].Hashes)
	}
	return list
}
