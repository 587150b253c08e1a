package distributor

import (
	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

const detectedLevel = logline.DetectedLevel

// levelMetadata is the metadata of an entry that has nothing but its level, shared by all such entries.
var levelMetadata = func() (m [logline.Levels][]model.Pair) {
	for level := range logline.Levels {
		m[level] = []model.Pair{{Name: detectedLevel, Value: level.String()}}
	}
	return m
}()
