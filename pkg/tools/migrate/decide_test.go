package migrate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/store/fsck"
)

func TestDecidePast(t *testing.T) {
	for name, c := range map[string]struct {
		facts pastFacts
		want  past
	}{
		"strangers":                  {pastFacts{}, firstRun},
		"a plain copy":               {pastFacts{isAlike: true}, unknownPast},
		"a recorded run":             {pastFacts{isRecorded: true, hasTraces: true, isAlike: true}, recordedRun},
		"a run of release 0.11.0":    {pastFacts{hasTraces: true, isAlike: true}, unknownPast},
		"the store's own snapshot":   {pastFacts{isSnapshot: true, isOwnSnapshot: true, isRecorded: true}, ownSnapshot},
		"a snapshot of a source":     {pastFacts{isSnapshot: true, isRecorded: true}, recordedRun},
		"another snapshot":           {pastFacts{isSnapshot: true}, unknownPast},
		"a spare place that is used": {pastFacts{isSnapshot: true, hasTraces: true}, unknownPast},
	} {
		require.Equal(t, c.want, decidePast(c.facts), name)
	}
}

func TestDecidePart(t *testing.T) {
	for name, c := range map[string]struct {
		facts              partFacts
		processed, pending verdict
	}{
		"first run":          {partFacts{past: firstRun}, copyLines, warnOperator},
		"unknown past":       {partFacts{past: unknownPast}, askOperator, warnOperator},
		"own snapshot":       {partFacts{past: ownSnapshot, recorded: copyLines}, skipLines, skipLines},
		"a later request":    {partFacts{past: recordedRun}, askOperator, warnOperator},
		"an earlier choice":  {partFacts{past: recordedRun, wasSkipped: true}, skipLines, skipLines},
		"another choice":     {partFacts{wasSkipped: true, choice: CopyDeleted}, copyLines, warnOperator},
		"an older request":   {partFacts{past: recordedRun, recorded: copyLines}, copyLines, warnOperator},
		"an open question":   {partFacts{past: recordedRun, recorded: askOperator}, askOperator, warnOperator},
		"pending at first":   {partFacts{past: recordedRun, recorded: warnOperator}, askOperator, warnOperator},
		"the source has it":  {partFacts{past: unknownPast, isInSource: true}, skipLines, skipLines},
		"a twin":             {partFacts{past: recordedRun, hasTwin: true}, skipLines, skipLines},
		"a twin at first":    {partFacts{past: firstRun, hasTwin: true}, copyLines, warnOperator},
		"the choice to copy": {partFacts{past: ownSnapshot, choice: CopyDeleted}, copyLines, skipLines},
		"no choice for both": {partFacts{isInSource: true, choice: CopyDeleted}, skipLines, skipLines},
		"the choice to skip": {partFacts{past: firstRun, choice: SkipDeleted}, skipLines, warnOperator},
	} {
		require.Equal(t, c.pending, decidePart(c.facts), name)
		c.facts.isProcessed = true
		require.Equal(t, c.processed, decidePart(c.facts), name)
	}
}

func TestDecideSourceChunk(t *testing.T) {
	type lines = map[verdict]int
	for name, c := range map[string]struct {
		facts sourceChunk
		want  Action
	}{
		"new":                 {sourceChunk{}, Copy},
		"there":               {sourceChunk{isThere: true, lines: lines{skipLines: 1}}, Keep},
		"older requests":      {sourceChunk{lines: lines{copyLines: 1, warnOperator: 1}}, Copy},
		"some lines deleted":  {sourceChunk{lines: lines{skipLines: 1}, unmatched: 1}, Clean},
		"the rest is spared":  {sourceChunk{lines: lines{skipLines: 1, copyLines: 1}}, Clean},
		"the rest is pending": {sourceChunk{lines: lines{skipLines: 1, warnOperator: 1}}, Clean},
		"the rest is exposed": {sourceChunk{lines: lines{skipLines: 1, exposeLines: 1}}, Clean},
		"all lines deleted":   {sourceChunk{lines: lines{skipLines: 2}}, Drop},
		"a line in doubt":     {sourceChunk{lines: lines{skipLines: 1, askOperator: 1}}, Refuse},
	} {
		require.Equal(t, c.want, decideSourceChunk(c.facts), name)
	}
}

func TestDecideExtraChunk(t *testing.T) {
	for name, c := range map[string]struct {
		facts extraChunk
		want  Action
	}{
		"own lines":            {extraChunk{unmatched: 1}, Keep},
		"own copy of lines":    {extraChunk{}, Keep},
		"merged in the source": {extraChunk{byMigration: true}, Drop},
		"expired there":        {extraChunk{byMigration: true, bySource: true, unmatched: 1}, Keep},
		"deleted there":        {extraChunk{bySource: true, matched: 1}, Drop},
		"partly deleted there": {extraChunk{bySource: true, matched: 1, unmatched: 1}, Clean},
		"known by its object":  {extraChunk{sourceHasObject: true, matched: 1, hasNewRequest: true}, Drop},
		"of another source":    {extraChunk{byMigration: true, matched: 1}, Keep},
		"unknown origin":       {extraChunk{matched: 1, hasNewRequest: true}, Refuse},
		"the choice to keep":   {extraChunk{matched: 1, hasNewRequest: true, keepMatching: true}, Keep},
		"damaged":              {extraChunk{fault: fsck.Corrupt, byMigration: true, bySource: true, matched: 1}, Keep},
		"missing":              {extraChunk{fault: fsck.Missing, byMigration: true, bySource: true}, Keep},
		"swept by the source":  {extraChunk{fault: fsck.Missing, bySource: true, isSharedObject: true}, Drop},
		"archived and shared":  {extraChunk{fault: fsck.Withheld, bySource: true, isSharedObject: true}, Keep},
	} {
		require.Equal(t, c.want, decideExtraChunk(c.facts), name)
	}
}

func TestDecideState(t *testing.T) {
	used := stateFacts{hasHome: true, isSnapshot: true, isUsed: true}
	taken, continued := used, used
	taken.takeState, continued.hasTakenSnapshot = true, true
	for name, c := range map[string]struct {
		facts  stateFacts
		action Action
		reason Reason
	}{
		"a store":                     {stateFacts{hasHome: true, isUsed: true}, Copy, ""},
		"a snapshot, an unused store": {stateFacts{hasHome: true, isSnapshot: true}, Copy, ""},
		"a snapshot, a used store":    {used, Keep, NewerState},
		"the choice to take it":       {taken, Copy, ""},
		"a repeated run":              {continued, Copy, ""},
		"rules from files":            {stateFacts{}, Keep, NoHome},
		"deletion is off":             {stateFacts{hasHome: true, losesRequests: true}, Refuse, DeletesDisabled},
	} {
		action, reason := decideState(c.facts)
		require.Equal(t, c.action, action, name)
		require.Equal(t, c.reason, reason, name)
	}
}

func TestAreRelated(t *testing.T) {
	set := func(stream uint64, bounds ...int64) fsck.ChunkSet {
		var chunks []schema.ChunkName
		for i := 0; i < len(bounds); i += 2 {
			ref := model.ChunkRef{Fingerprint: stream, From: bounds[i], Through: bounds[i+1]}
			chunks = append(chunks, schema.ChunkName{ChunkRef: ref})
		}
		return fsck.NewChunkSet(nil, chunks)
	}
	before := set(1, 0, 5, 10, 20, 30, 40)
	require.True(t, areRelated(before, set(1, 10, 40)), "merged")
	require.True(t, areRelated(before, set(1, 6, 7, 31, 39)), "rewritten")
	require.False(t, areRelated(before, set(1, 35, 50)), "continued by another replica")
	require.False(t, areRelated(before, set(2, 10, 20)), "another stream")
}
