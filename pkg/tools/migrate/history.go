package migrate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/format/snapshot"
	"logstore/pkg/store/fsck"
)

// recordKey is the key of the record, in the bucket of the newest period's index. The store does not read it.
const recordKey = "__logstore__/migrations.json"

// record is what a destination remembers of its sources (FORMAT.md).
type record struct {
	Version int      `json:"version"`
	Sources []source `json:"sources"`
}

// source is an entry of the record.
type source struct {
	// Place is the uploader in the names of the index files that the last run wrote.
	Place string `json:"place"`
	// Store is the ID of the source's state, or that of the store whose snapshot it is. A bucket of Loki has none.
	Store string `json:"store,omitempty"`
	// State is set if the destination has taken the state of this store, or of one of its snapshots.
	State bool `json:"state,omitempty"`
	// Snapshot is the snapshot in that place whose state the destination has taken.
	Snapshot string `json:"snapshot,omitempty"`
	// Verdicts has the parts of the destination's requests whose verdict is not skipLines.
	Verdicts map[string]verdict `json:"verdicts,omitempty"`
	// Skipped has the parts for which the operator has chosen skipLines, sorted. It is not a value in Verdicts, because
	// release 0.12.0 copies the lines of a verdict that it does not know.
	Skipped []string `json:"skipped,omitempty"`
}

// is reports whether two entries describe one source. The IDs tell more than the places: a bucket can move, and another
// store can take its place.
func (s *source) is(other source) bool {
	if s.Store != "" && other.Store != "" {
		return s.Store == other.Store
	}
	return s.Place == other.Place
}

// history is the relation of the destination to the source.
type history struct {
	record
	// recorded is the source's entry before this run, and now is that after it.
	recorded source
	now      source
	// isOwnSnapshot is set if the verdicts follow from the IDs, and need no record.
	isOwnSnapshot bool
	// isShared has partFacts.isShared by the names of the parts.
	isShared map[string]bool
}

// migratedFiles is a part of the name of each index file that a migration uploads.
const migratedFiles = "migrated"

// uploaderOf returns the name under which the index of a source is uploaded. A destination may have several sources.
func uploaderOf(from *fsck.Bucket) string {
	first := &from.Periods[0]
	place := from.Index[0].Name() + first.TableKey(first.Table(0))
	return fmt.Sprintf("%s-%016x", migratedFiles, xxhash.Sum64String(place))
}

// readHistory finds out whether the destination has had the source's lines, and decides on each of its requests.
func (r *run) readHistory(ctx context.Context) error {
	facts, err := r.readPast(ctx)
	if err != nil {
		return err
	}
	h, past := &r.history, decidePast(facts)
	h.isOwnSnapshot, h.now.Verdicts = facts.isOwnSnapshot, map[string]verdict{}
	h.isShared = map[string]bool{}
	for _, tenant := range tenantsOf(r.To) {
		ofSource := r.From.Requests.Requests(tenant)
		for _, f := range r.partsOfDestination(tenant) {
			part := partFacts{
				past:        past,
				recorded:    h.recorded.Verdicts[f.Part.Name()],
				wasSkipped:  slices.Contains(h.recorded.Skipped, f.Part.Name()),
				isProcessed: isProcessed(f),
				isInSource:  r.inSource(f),
				hasTwin:     hasTwin(ofSource, f),
				choice:      r.Deleted,
			}
			h.isShared[f.Part.Name()] = part.isShared()
			if v := decidePart(part); v != skipLines {
				h.now.Verdicts[f.Part.Name()] = v
			} else if !part.isShared() || part.wasSkipped {
				h.now.Skipped = append(h.now.Skipped, f.Part.Name())
			}
		}
	}
	slices.Sort(h.now.Skipped)
	return nil
}

func (r *run) readPast(ctx context.Context) (f pastFacts, err error) {
	h := &r.history
	h.now.Place = uploaderOf(r.From.Bucket)
	if h.now.Store, err = r.From.ID(ctx); err != nil {
		return f, err
	}
	// A migration may be the way to settle the state of the destination.
	destination, err := r.To.ID(ctx)
	if err != nil && r.To.Home(fsck.RetentionKind).Unsettled() == nil {
		return f, err
	}
	if r.restored != nil {
		other, err := r.To.Restored(ctx)
		if err != nil {
			return f, err
		}
		hasSameBackup := other != nil && other.Backup != "" && other.Backup == r.restored.Backup
		h.now.Store = r.restored.Store
		f.isOwnSnapshot = hasSameBackup || (destination != "" && destination == r.restored.Store)
		hasOutgrown, err := r.From.HasOutgrown(ctx, r.restored)
		if err != nil {
			return f, err
		}
		if hasOutgrown && !f.isOwnSnapshot {
			r.restored, r.selection = nil, snapshot.Selection{}
		}
	}
	f.isSnapshot = r.restored != nil

	found, err := fsck.FindRecord[record](ctx, r.To.Bucket, recordKey)
	if err != nil {
		return f, fmt.Errorf("%w; that object records earlier migrations: if you remove it, migrate will ask what to "+
			"do with lines that the new store has deleted", err)
	}
	if found != nil {
		h.record = *found
	}
	f.hasTraces = r.copiedBefore != nil || r.chunks.hasFilesOfSource
	for _, s := range h.Sources {
		switch {
		case s.is(h.now):
			f.isRecorded, h.recorded = true, s
		case s.Place == h.now.Place:
			f.hasTraces = false // Another store has left them.
		case s.Store == "" || h.now.Store == "":
			f.isAlike = true
		}
	}
	h.now.State = h.recorded.State
	if h.recorded.Place == h.now.Place {
		h.now.Snapshot = h.recorded.Snapshot
	}

	for _, request := range r.To.Requests.Requests("") {
		_, inSource := r.requests[request.Tenant+":"+request.ID]
		f.isAlike = f.isAlike || inSource
	}
	hasSameID := destination != "" && destination == h.now.Store
	f.isAlike = f.isAlike || hasSameID || r.chunks.hasCommonChunks()
	return f, nil
}

// writeHistory updates the destination's record. That comes before all other writes, so that a repeated run decides as
// the interrupted one has.
func (r *run) writeHistory(ctx context.Context) error {
	h := &r.history
	if h.isOwnSnapshot {
		if h.now.Snapshot == "" {
			return nil
		}
		h.now.Verdicts, h.now.Skipped = h.recorded.Verdicts, h.recorded.Skipped
	}
	isSame := h.now.Place == h.recorded.Place && h.now.Store == h.recorded.Store && h.now.State == h.recorded.State
	decidesSame := maps.Equal(h.now.Verdicts, h.recorded.Verdicts) && slices.Equal(h.now.Skipped, h.recorded.Skipped)
	if isSame && decidesSame && h.now.Snapshot == h.recorded.Snapshot {
		return nil
	}
	updated := record{Version: snapshot.Version, Sources: append(slices.DeleteFunc(h.Sources, h.now.is), h.now)}
	return fsck.WriteRecord(ctx, r.To.NewestIndex(), recordKey, updated)
}
