package querier

import "logstore/internal/shortcut"

var (
	joinedAggregations = shortcut.New("members: aggregation joined from parts")
	sharesOfIngesters  = shortcut.New("members: share of a reader's query run by an ingester")
	joinedQuantiles    = shortcut.New("members: quantile joined from samples")
	joinedLogs         = shortcut.New("members: lines joined from parts")
	totalledVolumes    = shortcut.New("volume: stream counted by the totals of its chunks")
)

var (
	chunkTotalsSwitch = shortcut.NewSwitch("chunk-totals")
	sharesSwitch      = shortcut.NewSwitch("shares")
)
