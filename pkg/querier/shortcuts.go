package querier

import "logstore/internal/shortcut"

var (
	joinedAggregations = shortcut.New("members: aggregation joined from parts")
	joinedLogs         = shortcut.New("members: lines joined from parts")
)
