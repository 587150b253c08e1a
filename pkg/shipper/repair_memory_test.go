package shipper

import (
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

func TestEntriesForARepairAreBoundedInBytes(t *testing.T) {
	w := newWorld(t)
	s := w.open(w.config())
	before := s.local.roomToRemember()
	long := labels.FromStrings("a", strings.Repeat("x", 2000))
	put(t, s, chunkOf("acme", 1, long))
	require.Less(t, s.local.roomToRemember(), before-2000)

	for _, table := range s.uploader.active {
		table.file.rememberLocked(table.file.entries, 2000)
		require.Empty(t, table.file.entries)
	}
	require.Equal(t, before, s.local.roomToRemember())
}
