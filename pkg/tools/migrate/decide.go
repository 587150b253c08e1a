package migrate

import "logstore/pkg/store/fsck"

// Action is what a run does with a chunk, or with a kind of state.
type Action string

// The actions.
const (
	// Copy brings the source's chunk or state to the destination.
	Copy Action = "copy"
	// Keep leaves the destination's chunk or state as it is. Only the object of a chunk is replaced, if it is damaged.
	Keep Action = "keep"
	// Clean gives the destination a chunk without its deleted lines.
	Clean Action = "clean"
	// Drop leaves a chunk out of the destination's index.
	Drop Action = "drop"
	// Refuse ends the run before it writes.
	Refuse Action = "refuse"
)

// past says whether the destination has had lines of the source before.
type past int

const (
	unknownPast past = iota
	// firstRun: the destination never had them, so none of its requests was meant for them.
	firstRun
	// recordedRun: the destination's record says which of its requests are older than the first run.
	recordedRun
	// ownSnapshot: the lines of the source are the destination's own, so each of its requests was meant for them.
	ownSnapshot
)

// pastFacts are the facts about the relation of two stores.
type pastFacts struct {
	// isSnapshot is set if the source was restored from a backup. isOwnSnapshot is set if that is the backup of the
	// destination, or the one from which the destination was restored.
	isSnapshot    bool
	isOwnSnapshot bool
	// isRecorded is set if the destination has a record of the source. hasTraces is set if it has index files or state
	// from a source in the same place, which is all that earlier releases have left.
	isRecorded bool
	hasTraces  bool
	// isAlike is set if the stores have an ID, a request or chunks in common, as after a plain copy of a bucket. It is
	// also set if an earlier source cannot be told from this one.
	isAlike bool
}

func decidePast(f pastFacts) past {
	switch {
	case f.isOwnSnapshot:
		return ownSnapshot
	case f.isRecorded:
		return recordedRun
	case f.isSnapshot:
		// A store can get a new ID when it moves, and all snapshots tend to be restored into the same spare place.
		return unknownPast
	case f.hasTraces, f.isAlike:
		return unknownPast
	}
	return firstRun
}

// verdict says what happens to the source's lines that a part of a delete request matches.
type verdict string

const (
	// skipLines leaves them out, once the part is processed.
	skipLines verdict = ""
	copyLines verdict = "copy"
	// askOperator refuses the run.
	askOperator verdict = "ask"
	// warnOperator copies them, although the part is pending and may not be meant for them.
	warnOperator verdict = "warn"
	// exposeLines copies them without the pending part of a snapshot that hides them. It is never recorded.
	exposeLines verdict = "expose"
)

// partFacts are the facts about a part that the source has not processed.
type partFacts struct {
	past past
	// recorded is the verdict in the destination's record. wasSkipped is set if an earlier run had SkipDeleted for it.
	recorded    verdict
	wasSkipped  bool
	isProcessed bool
	// isInSource is set if the source has the same request, and hasTwin if it has an equal one under any ID.
	isInSource bool
	hasTwin    bool
	choice     Choice
}

// isShared reports whether both stores want the source's lines gone. A twin does not change the verdict on a request
// that is known to be meant for other lines.
func (f partFacts) isShared() bool {
	return f.isInSource || (f.hasTwin && f.past != firstRun && f.recorded != copyLines)
}

func decidePart(f partFacts) verdict {
	isSkipChosen := f.choice == SkipDeleted || (f.wasSkipped && f.choice == NoChoice)
	switch {
	case f.isShared():
		return skipLines // Both stores want the lines gone, whatever the choice is.
	case f.isProcessed && f.choice == CopyDeleted:
		return copyLines
	case f.past == ownSnapshot, isSkipChosen && (f.isProcessed || f.past != firstRun):
		return skipLines
	case !f.isProcessed:
		return warnOperator
	case f.past == firstRun, f.recorded == copyLines:
		return copyLines
	}
	// An earlier run proves nothing: it may have been a trial, which the request was to clear.
	return askOperator
}

// sourceChunk has the facts about a chunk of the source.
type sourceChunk struct {
	// isThere is set if the destination's index names the chunk. If a request may concern the chunk, its object must be
	// intact, too: the destination could not take deleted lines out of any other.
	isThere bool
	// lines counts its lines by their verdicts, and unmatched those that no request matches. A chunk is read for that
	// only if a request may concern it.
	lines     map[verdict]int
	unmatched int
}

func decideSourceChunk(f sourceChunk) Action {
	switch {
	case f.isThere:
		return Keep
	case f.lines[askOperator] > 0:
		return Refuse
	case f.lines[skipLines] == 0:
		return Copy
	case f.unmatched+f.lines[copyLines]+f.lines[warnOperator]+f.lines[exposeLines] > 0:
		return Clean
	}
	return Drop
}

// extraChunk has the facts about a chunk of the destination that the source does not name, or has lost.
type extraChunk struct {
	fault fsck.Fault
	// matched and unmatched count the lines that the source lacks, by whether it has processed a request for them.
	matched   int
	unmatched int
	// byMigration is set if an index file of any migration names the chunk, and bySource if one from this source does.
	byMigration bool
	bySource    bool
	// isSharedObject is set if both stores look for the object in one bucket. Otherwise sourceHasObject is set if the
	// source still has an object with that key.
	isSharedObject  bool
	sourceHasObject bool
	// hasNewRequest is set if a repeated run would copy a matching request as processed.
	hasNewRequest bool
	keepMatching  bool
}

func decideExtraChunk(f extraChunk) Action {
	switch {
	case f.fault == fsck.Missing && f.bySource && f.isSharedObject:
		return Drop // The source's compactor has removed the object.
	case f.fault != fsck.NoFault:
		return Keep
	case f.matched == 0 && f.unmatched == 0 && f.byMigration:
		return Drop // The source has merged it.
	case f.matched == 0:
		return Keep
	}
	cameFromSource := f.bySource || f.sourceHasObject
	switch {
	case cameFromSource && f.unmatched > 0:
		return Clean
	case cameFromSource:
		return Drop
	case f.hasNewRequest && !f.keepMatching:
		return Refuse
	}
	return Keep
}

// Reason says why a kind of state is not copied.
type Reason string

// The reasons.
const (
	// NoHome means that the destination only reads rules from files.
	NoHome Reason = "no-home"
	// NewerState means that the source is a snapshot, which would undo what the destination has since cancelled,
	// changed or removed.
	NewerState Reason = "newer-state"
	// DeletesDisabled means that the destination would not carry out the delete requests.
	DeletesDisabled Reason = "deletes-disabled"
)

// stateFacts are the facts about a kind of state.
type stateFacts struct {
	hasHome    bool
	isSnapshot bool
	// hasTakenSnapshot is set if an earlier run has begun to copy the state of this very snapshot.
	hasTakenSnapshot bool
	// isUsed is set if the destination has delete requests, rules or saved queries, or chunks of the snapshot.
	isUsed    bool
	takeState bool
	// losesRequests is set for delete requests that the source carries out, and the destination would not.
	losesRequests bool
}

func decideState(f stateFacts) (Action, Reason) {
	switch {
	case f.isSnapshot && f.isUsed && !f.hasTakenSnapshot && !f.takeState:
		return Keep, NewerState
	case !f.hasHome:
		return Keep, NoHome
	case f.losesRequests:
		return Refuse, DeletesDisabled
	}
	return Copy, ""
}
