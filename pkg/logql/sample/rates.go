package sample

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

// rates returns for each group the n of "one in n lines", for a sample of at most size lines.
//
// Errors and warnings share half of the sample equally. The other groups share half of the rest equally. What remains,
// at least a quarter, goes to all lines in proportion, which bounds the error in a large group.
func rates(lines Counts, size int64) Counts {
	wrong, ordinary := Counts{}, Counts{}
	for g, n := range lines {
		if level := logline.ReadStoredLevel([]byte(g.Level)).Named; level == logline.Warn || level.IsError() {
			wrong[g] = n
		} else {
			ordinary[g] = n
		}
	}

	quotas := equalShares(wrong, size/2)
	maps.Copy(quotas, equalShares(ordinary, (size-quotas.Total())/2))
	given := quotas.Total()
	share := min(1, float64(size-given)/float64(max(1, lines.Total()-given)))

	oneIn := Counts{}
	for g, n := range lines {
		oneIn[g] = int64(math.Ceil(float64(n) / (float64(quotas[g]) + share*float64(n-quotas[g]))))
	}
	return oneIn
}

// equalShares divides a budget equally. What a small group does not need goes to the others.
func equalShares(lines Counts, budget int64) Counts {
	most := budget
	for i, n := range slices.Sorted(maps.Values(lines)) {
		most = budget / int64(len(lines)-i)
		if n > most {
			break
		}
		budget -= n
	}

	shares := Counts{}
	for g, n := range lines {
		shares[g] = min(n, most)
	}
	return shares
}

// thinning has the rates of one query. It implements engine.Thinning.
type thinning struct {
	entries Counts
	// least has the lowest rate of each service.
	least map[string]int64
	// others is the rate of the groups that were not counted.
	others int64
	// blocks has the groups of which blocks are left out. The query is then restricted to one level.
	blocks Counts
	level  string
	// isOneLevel is set if all lines of the query count at that level, whatever their stored level is.
	isOneLevel bool
}

// Block implements engine.Thinning.
func (t thinning) Block(stream labels.Labels, lot uint64) bool {
	return lot <= math.MaxUint64/uint64(t.blockRate(stream))
}

// blockRate returns n if one in n blocks of a stream is read.
func (t thinning) blockRate(stream labels.Labels) int64 {
	return max(1, t.blocks[Group{stream.Get(serviceLabel), t.level}])
}

// Entries implements engine.Thinning.
func (t thinning) Entries(stream labels.Labels) (func([]model.Pair) int64, int64) {
	ofStream := Group{stream.Get(serviceLabel), stream.Get(levelLabel)}
	if t.isOneLevel {
		ofStream.Level = t.level
	}
	blocks := t.blockRate(stream)
	least := int64(1)
	if ofStream.Service != "" {
		least = divideUp(cmp.Or(t.least[ofStream.Service], t.others), blocks)
	}
	var last Group
	var oneIn int64

	return func(metadata []model.Pair) int64 {
		g := ofStream
		for _, p := range metadata {
			switch p.Name {
			case serviceLabel:
				g.Service = cmp.Or(g.Service, p.Value)
			case levelLabel:
				g.Level = cmp.Or(g.Level, p.Value)
			}
		}

		if oneIn == 0 || g != last {
			last = g
			oneIn = divideUp(cmp.Or(t.entries[g], t.others), blocks)
		}
		return oneIn
	}, least
}

func divideUp(a, b int64) int64 { return (a + b - 1) / b }
