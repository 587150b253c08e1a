package skipindex

import "logstore/pkg/format/logline"

// The writers of the versions up to 5 took two copies of an entry for different entries if their levels differed. So a
// block with metadata that they call unique is Unique only once its columns show that it has no such copies.

// tiesHaveOneLevel reports whether the columns show that all entries with the same timestamp have the same level.
func (b *Block) tiesHaveOneLevel() bool {
	t := scratchTimes.Get().(*Times)
	defer scratchTimes.Put(t)
	if !b.Times(t) {
		return false
	}
	levels, known := b.Columns(nil, func(name string) bool { return name == logline.DetectedLevel })
	if known && len(levels) == 0 {
		return true
	}
	for i := 1; i < len(t.Ticks); i++ {
		isTie := t.Ticks[i] == t.Ticks[i-1]
		if isTie && (!known || levels[0].Index[i] != levels[0].Index[i-1]) {
			return false
		}
	}
	return true
}
