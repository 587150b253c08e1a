package bundler

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/store/skipstore"
)

const (
	// fullBundle is the size from which a bundle of generation 0 is not merged with others. Members write smaller ones,
	// and earlier releases merged them into larger ones.
	fullBundle = maxBundle * 3 / 4
	// tierRatio bounds the write amplification: a bundle is merged with smaller ones only if it is at most this many
	// times as large as they are together.
	tierRatio = 4
)

// plan is what a job has to do.
type plan struct {
	// refs are the tenant's chunks, sorted, and surveyed has the directories of the job's bundles.
	refs     []model.ChunkRef
	surveyed []skipstore.Surveyed
	// unbuilt are the readable chunks that no bundle of the current version has.
	unbuilt []model.ChunkRef
	tasks   []Task
	// replaced has the bundles that own nothing, by ID, with the time from which they may be removed.
	replaced map[string]time.Time
	// onlyIndexed has the IDs of the bundles whose chunks are all in the index.
	onlyIndexed map[string]bool
	// erases is set if the tasks drop the skip indexes of removed chunks.
	erases bool
	// obsolete are the replaced bundles that have such skip indexes, except for sections of shared objects.
	obsolete []*candidate
	// purgeAt is when a bundle that stays is due to be rewritten without its removed chunks; zero if none has any.
	purgeAt time.Time
}

// candidate is a bundle with the use that a job has for its rows.
type candidate struct {
	Source
	generation int
	// owned counts the rows that the bundle keeps, shadowed those that another bundle owns, and dead those of chunks
	// that the index does not have.
	owned    int
	shadowed int
	dead     int
	// shadowedAt is the time since which other bundles have had all its shadowed rows.
	shadowedAt time.Time
}

// isSmall reports whether the bundle may be merged for its size. Two merged bundles that are small always fit into one,
// so merging comes to an end.
func (c *candidate) isSmall() bool {
	return c.Size < maxBundle/2 || c.generation == 0 && c.Size < fullBundle
}

// newPlan returns the plan for the tenant's chunks, which are sorted. directories are those of j.bundles.
func (j *job) newPlan(refs []model.ChunkRef, directories []skipstore.Surveyed) *plan {
	p := &plan{refs: refs, surveyed: directories, replaced: map[string]time.Time{}, onlyIndexed: map[string]bool{}}
	var candidates, rewritten, small []*candidate
	candidates, p.unbuilt = assignOwners(refs, j.bundles, directories)
	p.unbuilt = slices.DeleteFunc(p.unbuilt, func(ref model.ChunkRef) bool {
		_, unreadable := j.unreadable.Load(ref)
		return unreadable
	})
	generation := 0
	for _, c := range candidates {
		generation = max(generation, c.generation)
		p.onlyIndexed[c.ID()] = c.Keep != nil && c.dead == 0
		// Queries do not find a bundle under another table, and find a section only with further requests.
		misplaced := c.Table != j.t.Name || c.Shared != ""
		purgeAt := later(j.changed.Add(quiet), c.ModTime.Add(unnamed))
		switch {
		case c.Keep == nil: // The bundle is damaged, or of another version that a peer may read.
			p.replaced[c.ID()] = j.began.Add(skipstore.BundleGrace)
		case c.owned == 0:
			p.replaced[c.ID()] = later(c.shadowedAt, c.ModTime).Add(skipstore.BundleGrace)
		case misplaced || c.shadowed > 0 || c.dead > 0 && j.began.After(purgeAt):
			rewritten = append(rewritten, c)
		case c.isSmall():
			small = append(small, c)
		}
	}
	rewritten = j.addTiers(rewritten, small)
	p.tasks = j.tasksOf(rewritten, generation+1)
	merged := make(map[*candidate]bool, len(rewritten))
	for _, c := range rewritten {
		merged[c] = true
		p.erases = p.erases || c.dead > 0
	}
	for _, c := range candidates {
		if c.owned == 0 && c.dead > 0 && c.Shared == "" {
			p.obsolete = append(p.obsolete, c)
		}
		if c.owned > 0 && c.dead > 0 && !merged[c] {
			p.purgeAt = later(p.purgeAt, later(j.changed.Add(quiet), c.ModTime.Add(unnamed)))
		}
	}
	return p
}

// assignOwners gives each chunk to the bundle of the highest generation that has it, and of those to the largest. It
// also returns the chunks that no bundle has.
func assignOwners(
	refs []model.ChunkRef, bundles []skipstore.ListedBundle, directories []skipstore.Surveyed,
) (candidates []*candidate, missing []model.ChunkRef) {
	directoryOf := make(map[*candidate]*skipindex.Bundle, len(bundles))
	for i := range bundles {
		c := &candidate{Source: Source{ListedBundle: bundles[i]}, generation: bundles[i].Generation()}
		candidates, directoryOf[c] = append(candidates, c), directories[i].Directory
	}
	slices.SortFunc(candidates, func(x, y *candidate) int {
		return cmp.Or(y.generation-x.generation, cmp.Compare(y.Size, x.Size), strings.Compare(x.State, y.State))
	})
	owners := make([]*candidate, len(refs))
	// oldest has the oldest bundle so far with each chunk. Counting from the owner would restart the grace period of a
	// replaced bundle whenever its replacement is merged.
	oldest := make([]*candidate, len(refs))
	for _, c := range candidates {
		if directoryOf[c] == nil {
			continue
		}
		c.Keep = make([]byte, (directoryOf[c].Len()+7)/8)
		for row, ref := range directoryOf[c].Refs() {
			switch i, live := slices.BinarySearchFunc(refs, ref, skipindex.CompareBundled); {
			case !live:
				c.dead++
			case owners[i] != nil:
				c.shadowed++
				c.shadowedAt = later(c.shadowedAt, oldest[i].ModTime)
				if c.ModTime.Before(oldest[i].ModTime) {
					oldest[i] = c
				}
			default:
				owners[i], oldest[i] = c, c
				c.owned++
				c.Keep[row/8] |= 1 << (row % 8)
			}
		}
	}
	for i, owner := range owners {
		if owner == nil {
			missing = append(missing, refs[i])
		}
	}
	return candidates, missing
}

// addTiers adds to the bundles that must be rewritten the smallest of the small ones, up to the largest one for which
// the job's ratio holds.
func (j *job) addTiers(rewritten, small []*candidate) []*candidate {
	sum, take := int64(0), 0
	for _, c := range rewritten {
		sum += c.Size
	}
	slices.SortStableFunc(small, func(x, y *candidate) int { return cmp.Compare(x.Size, y.Size) })
	for i, c := range small {
		if c.Size <= j.ratio*sum {
			take = i + 1
		}
		sum += c.Size
	}
	return append(rewritten, small[:take]...)
}

// tasksOf divides bundles into tasks that fit into the memory budget. A task gets neighbours in time, so that the new
// bundles overlap little. The end of a bundle tells its time best: one slow stream moves its beginning back by hours.
func (j *job) tasksOf(sources []*candidate, generation int) (tasks []Task) {
	slices.SortStableFunc(sources, func(x, y *candidate) int { return cmp.Compare(x.Last, y.Last) })
	size := int64(0)
	for _, c := range sources {
		if size += c.Size; len(tasks) == 0 || memoryFor(size) > j.Memory {
			tasks = append(tasks, Task{Store: j.t.store, Tenant: j.tenant, Table: j.t.Name, Generation: generation})
			size = c.Size
		}
		last := &tasks[len(tasks)-1]
		last.Sources = append(last.Sources, c.Source)
	}
	return tasks
}
