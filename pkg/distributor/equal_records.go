package distributor

import (
	"cmp"
	"slices"

	"logstore/pkg/format/chunk"
	"logstore/pkg/push/wire"
)

// separateRecords gives equal OTLP records of one scope different timestamps, because the store keeps only one of equal
// entries. They are separate events: many SDKs count in milliseconds. The first keeps its time, and the others get the
// next nanoseconds that no equal record has.
//
// The result depends on the scope alone. So an export that is sent again adds nothing, even if it reaches another
// member, or a collector has put it into a batch with others or with its own first attempt.
func (c *validator) separateRecords(entries []wire.PushEntry) {
	for len(entries) > 0 {
		n, ascending := 1, true
		for ; n < len(entries) && entries[n].Record.Scope == entries[0].Record.Scope; n++ {
			ascending = ascending && entries[n-1].Timestamp < entries[n].Timestamp
		}
		if !ascending {
			c.separateScope(entries[:n])
		}
		entries = entries[n:]
	}
}

// timedRecord is the index of an entry, and its timestamp before any move.
type timedRecord struct {
	timestamp int64
	index     int
}

func compareTimes(a, b timedRecord) int {
	return cmp.Or(cmp.Compare(a.timestamp, b.timestamp), a.index-b.index)
}

func (c *validator) separateScope(entries []wire.PushEntry) {
	records := c.records[:0]
	for i := range entries {
		if ts := entries[i].Timestamp; ts <= c.newest { // Later ones are refused, and a move might overflow.
			records = append(records, timedRecord{timestamp: ts, index: i})
		}
	}
	c.records = records
	slices.SortFunc(records, compareTimes)

	// Comparing contents is slow. So it is done only within a burst: records so close that moves can make them meet.
	for len(records) > 0 {
		n := 1
		for n < len(records) && records[n].timestamp < records[0].timestamp+int64(n) {
			n++
		}
		if n > 1 {
			separateBurst(entries, records[:n])
		}
		records = records[n:]
	}
}

func separateBurst(entries []wire.PushEntry, burst []timedRecord) {
	compareContents := func(a, b timedRecord) int {
		x, y := &entries[a.index], &entries[b.index]
		return chunk.CompareIdentity(x.Line, x.Metadata, y.Line, y.Metadata)
	}
	slices.SortFunc(burst, func(a, b timedRecord) int { return cmp.Or(compareContents(a, b), compareTimes(a, b)) })
	for len(burst) > 0 {
		n := 1
		for n < len(burst) && compareContents(burst[0], burst[n]) == 0 {
			n++
		}
		moveTies(entries, burst[:n])
		burst = burst[n:]
	}
}

// moveTies makes the timestamps of equal records unique. The records are sorted by time.
func moveTies(entries []wire.PushEntry, equal []timedRecord) {
	free, ahead := equal[0].timestamp, equal
	for i := 1; i < len(equal); i++ {
		if equal[i].timestamp != equal[i-1].timestamp {
			continue
		}
		free = max(free, equal[i].timestamp)
		for ; len(ahead) > 0 && ahead[0].timestamp <= free; ahead = ahead[1:] {
			free = max(free, ahead[0].timestamp+1)
		}
		entries[equal[i].index].Timestamp = free
		free++
	}
}

// otlpEntries validates the records of an export as entries does, and sees that each stays an entry of its own.
func (c *validator) otlpEntries(info *streamInfo, entries []wire.PushEntry) []wire.PushEntry {
	lim := c.limits
	if !lim.UnorderedWrites {
		return c.separateInOrder(c.entries(info, entries))
	}
	if !lim.IncrementDuplicateTimestamp { // moveDuplicates needs the times as they were sent.
		c.separateRecords(entries) // Samples and masks must see separate events.
	}
	kept := c.entries(info, entries)
	if lim.IncrementDuplicateTimestamp || lim.MaxLineSizeTruncate || c.streamRules.Masked() {
		c.separateRecords(kept) // Each of the three can make records equal.
	}
	return kept
}

// separateInOrder is separateRecords for a stream that refuses late entries. No record moves past the newest one,
// because the next export may begin at that time. So equal records of that time stay duplicates. The records keep their
// places, by which keepLabelled knows them, until keep sorts them.
func (c *validator) separateInOrder(entries []wire.PushEntry) []wire.PushEntry {
	if len(entries) == 0 {
		return entries
	}
	newest := slices.MaxFunc(entries, compareTimestamps).Timestamp
	c.separateRecords(entries)
	for i := range entries {
		entries[i].Timestamp = min(entries[i].Timestamp, newest)
	}
	return entries
}

func compareTimestamps(a, b wire.PushEntry) int { return cmp.Compare(a.Timestamp, b.Timestamp) }
