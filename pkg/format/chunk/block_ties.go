package chunk

import "logstore/internal/shortcut"

// Two blocks that share a timestamp may hold the same entry, so every query reads and merges them, even a count that
// their skip indexes could answer. If blocks were cut by size alone, that would apply to nearly all blocks of a busy
// stream with coarse timestamps. So a full block still takes its ties: the entries that have its newest timestamp.
//
// No reader relies on that. The rule depends only on the entries of the chunk, so replicas agree on it.

var blockTiesSwitch = shortcut.NewSwitch("block-ties")

// tieBlocks is the room for ties, in blocks. It lets a block of DefaultBlockSize reach MaxGrownBlock.
const tieBlocks = 3

// TakesTie reports whether an entry with this timestamp belongs in the head block even if that is due to be cut.
// configured is the argument of BlockSize.
func (b *Builder) TakesTie(ts int64, configured int) bool {
	overlapsAnyway := ts <= b.max
	if ts != b.head.max || overlapsAnyway || blockTiesSwitch.Off() {
		return false
	}
	return b.head.size < b.BlockSize(configured)+tieBlocks*min(configured, DefaultBlockSize)
}

// ShouldCutBefore reports whether the head block is to be cut before an entry with this timestamp.
func (b *Builder) ShouldCutBefore(ts int64, configured int) bool {
	return b.head.size >= b.BlockSize(configured) && !b.TakesTie(ts, configured)
}

// ShouldCut reports whether the head block is to be cut while the next entry is unknown. A full block waits for that
// entry only if it has had a tie before, so streams with distinct timestamps are compressed without delay.
func (b *Builder) ShouldCut(configured int) bool {
	if b.head.tied {
		return b.ShouldCutBefore(b.head.max, configured)
	}
	return b.head.size >= b.BlockSize(configured)
}
