package skipstore

import (
	"slices"
	"sync"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// On a day with copies, a search for an ID reads ID tables in place of Bloom filters. When the search is repeated, its
// lookups are cached, and rule out chunks as early as cached filters would: before the query sorts and queues them.

// knownIDs has the cached lookups for the first search of a batch.
type knownIDs struct {
	mu     sync.Mutex
	search skipindex.IDSearch
	tenant string
	byDay  map[int64][]lookedUpBundle
}

// lookedUpBundle is a bundle with the rows that have each hash of a search.
type lookedUpBundle struct {
	*bundleInfo
	directory *skipindex.Bundle
	rows      map[uint32][]int
}

// knownToLack reports whether cached lookups rule a chunk out, and how many blocks it then has.
func (s *Store) knownToLack(ref *model.ChunkRef, search skipindex.IDSearch, known *knownIDs) (blocks int, ok bool) {
	known.mu.Lock()
	defer known.mu.Unlock()
	if known.byDay == nil {
		known.search, known.tenant, known.byDay = search, ref.Tenant, map[int64][]lookedUpBundle{}
	}
	if known.tenant != ref.Tenant || !slices.Equal(known.search, search) {
		return 0, false
	}
	day := schema.Day(ref.From)
	bundles, seen := known.byDay[day]
	if !seen {
		bundles = s.bundles.lookedUpIn(s.groupOf(*ref), search.Hashes())
		known.byDay[day] = bundles
	}
	for _, b := range bundles {
		if ref.From < b.First || ref.From > b.Last {
			continue
		}
		if verdict := b.directory.Judge(*ref, search, b.rows); verdict.Bundled {
			return int(verdict.Blocks), verdict.RuledOut
		}
	}
	return 0, false
}

// lookedUpIn returns the bundles of a group with copies for which the directory and all hashes are cached.
func (p *bundleCache) lookedUpIn(g bundleGroup, hashes []uint32) (out []lookedUpBundle) {
	var bundles []*bundleInfo
	p.mu.Lock()
	if l := p.lists[g]; l != nil && len(l.copies) > 0 {
		bundles = l.bundles
	}
	p.mu.Unlock()
	for _, b := range bundles {
		directory, rows := p.directory(b.key), p.rowsWith(b.key, hashes)
		if directory != nil && len(rows) == len(hashes) && !b.damaged.Load() {
			out = append(out, lookedUpBundle{bundleInfo: b, directory: directory, rows: rows})
		}
	}
	return out
}
