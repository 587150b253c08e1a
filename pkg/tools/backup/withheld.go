package backup

import (
	"fmt"
	"slices"

	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/model"
	"logstore/pkg/store/fsck"
)

// The compactor cannot rewrite a chunk that is lost or damaged. It processes a delete request all the same, and the
// index keeps naming that chunk. The backup may still have an intact copy, with the deleted lines. So a chunk that a
// processed request may concern enters a snapshot only if the store had it intact after the request was processed.

// processedParts are processed parts of delete requests, by tenant.
type processedParts map[string][]*deletes.Filter

// processedIn returns the processed parts of a snapshot.
func processedIn(snap *snapshot.Snapshot) (processedParts, error) {
	requests, err := deletes.RequestsIn(itemsOf(snap, fsck.DeletesKind))
	if err != nil {
		return nil, err
	}
	parts := processedParts{}
	for _, request := range requests {
		for _, part := range request.Parts {
			if part.State != deletes.Processed {
				continue
			}
			filter, err := deletes.NewFilter(part)
			if err != nil {
				return nil, fmt.Errorf("cannot read delete request %s: %w", part.Name(), err)
			}
			parts[part.Tenant] = append(parts[part.Tenant], filter)
		}
	}
	return parts, nil
}

// since returns the parts that earlier lacks.
func (p processedParts) since(earlier processedParts) processedParts {
	newer := processedParts{}
	for tenant, filters := range p {
		known := map[deletes.Part]bool{}
		for _, f := range earlier[tenant] {
			known[f.Part] = true
		}
		newer[tenant] = slices.DeleteFunc(slices.Clone(filters), func(f *deletes.Filter) bool { return known[f.Part] })
	}
	return newer
}

// mayConcern reports whether a part matches a line of a chunk. If opened is nil, the time of the chunk decides.
func (p processedParts) mayConcern(ref model.ChunkRef, opened *chunk.Chunk) bool {
	var filters []*deletes.Filter
	for _, f := range p[ref.Tenant] {
		if f.Overlaps(ref.Bounds()) && (opened == nil || f.MatchStream(opened.Labels)) {
			filters = append(filters, f)
		}
	}
	if opened == nil || len(filters) == 0 {
		return len(filters) > 0
	}
	// A copy without a matching line may be the only one that is left of a lost chunk.
	return deletes.NewMatcher(filters, opened.Labels).MayMatchIn(opened)
}
