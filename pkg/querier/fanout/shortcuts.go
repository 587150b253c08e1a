package fanout

import "logstore/internal/shortcut"

var (
	equalSlices        = shortcut.New("members: equal slices read once")
	fetchedSlices      = shortcut.New("members: only differing slices fetched")
	cachedDifferences  = shortcut.New("members: cached difference of a slice")
	cachedDescriptions = shortcut.New("members: cached description of a block")
	sharedQueries      = shortcut.New("members: query evaluated in shares")
	reusedShares       = shortcut.New("members: shares of a recent query")
	skippedMembers     = shortcut.New("members: skipped after a survey")
)

var (
	recentSharesSwitch = shortcut.NewSwitch("recent-shares")
	descriptionsSwitch = shortcut.NewSwitch("descriptions")
)
