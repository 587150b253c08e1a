package skipindex

// Stats are statistics of a chunk, or of some of its blocks.
type Stats struct {
	// First and Last are the first and the last timestamp in nanoseconds.
	First, Last int64
	// Blocks is the number of blocks with entries, and Entries that of entries.
	Blocks, Entries int
	// LineBytes and MetaBytes are as in Block.
	LineBytes, MetaBytes int64
}

// StatsOf returns the sum over blocks. ok is false if there are no entries or if there may be duplicates: in a block
// that is not unique, or in blocks that overlap or are not in the order of time.
func StatsOf(blocks []Block) (t Stats, ok bool) {
	for i := range blocks {
		b := &blocks[i]
		if b.Entries == 0 {
			continue
		}
		if !b.Unique || t.Blocks > 0 && b.MinTime <= t.Last {
			return Stats{}, false
		}
		if t.Blocks == 0 {
			t.First = b.MinTime
		}
		t.Last = b.MaxTime
		t.Blocks++
		t.Entries += b.Entries
		t.LineBytes += b.LineBytes
		t.MetaBytes += b.MetaBytes
	}
	return t, t.Blocks > 0
}
