package pipeline

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
)

// TestStoredOutlines has lines and their column, as skip indexes of the current outlineVersion store it. If it fails,
// stored outlines no longer agree with the lines: change the version, and add its fixture.
func TestStoredOutlines(t *testing.T) {
	data, err := os.ReadFile("testdata/outlines-" + outlineVersion + ".json")
	require.NoError(t, err)
	var fixture struct {
		Lines  []string
		Column []byte
	}
	require.NoError(t, json.Unmarshal(data, &fixture))

	b := &chunk.Batch{Ts: make([]int64, len(fixture.Lines))}
	for _, line := range fixture.Lines {
		b.Start = append(b.Start, uint32(len(b.Buf)))
		b.Buf = append(b.Buf, line...)
		b.End = append(b.End, uint32(len(b.Buf)))
	}
	require.Equal(t, fixture.Column, Outlines(b).Column)
}
