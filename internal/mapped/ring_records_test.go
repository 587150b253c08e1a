package mapped

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestRingBoundsItsRecords appends many tiny records, which are far from filling the ring's bytes.
func TestRingBoundsItsRecords(t *testing.T) {
	positions := map[uint64]bool{}
	r := NewRing(Config{MemoryBytes: 128 << 10}, func(_ uint32, hashes []uint64) {
		for _, hash := range hashes {
			delete(positions, hash)
		}
	})
	r.maxRecords = 2000
	const records = 10_000
	for hash := range uint64(records) {
		placed := func(uint32, int) { positions[hash] = true }
		require.NoError(t, r.Append(make([]byte, 8), []uint64{hash}, placed))
		require.LessOrEqual(t, len(positions), r.maxRecords)
	}
	require.Greater(t, len(positions), r.maxRecords/2, "only whole segments of old records go")
	require.True(t, positions[records-1])
}
