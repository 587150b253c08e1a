package pipeline

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
)

// storedOutlines returns lines and their column, as skip indexes of a version store it.
func storedOutlines(t *testing.T, version string) (*chunk.Batch, []byte) {
	data, err := os.ReadFile("testdata/outlines-" + version + ".json")
	require.NoError(t, err)
	var fixture struct {
		Lines  []string
		Column []byte
	}
	require.NoError(t, json.Unmarshal(data, &fixture))
	return batchOfLines(fixture.Lines...), fixture.Column
}

func batchOfLines(lines ...string) *chunk.Batch {
	b := &chunk.Batch{Ts: make([]int64, len(lines))}
	for _, line := range lines {
		b.Start = append(b.Start, uint32(len(b.Buf)))
		b.Buf = append(b.Buf, line...)
		b.End = append(b.End, uint32(len(b.Buf)))
	}
	return b
}

func blockWithOutlines(b *chunk.Batch, version string, column []byte) *skipindex.Block {
	in := skipindex.Input{Buf: b.Buf, Ts: b.Ts, Start: b.Start, End: b.End}
	in.Catalogue = Catalogue(nil, b, 0, b.Len(), 1<<20)
	in.Catalogue.Fields = append(in.Catalogue.Fields,
		skipindex.Field{FieldName: skipindex.OutlinesName(version), Lines: b.Len(), Values: 1, Column: column})
	block := skipindex.Build(in, skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20})
	return &block
}

// If TestStoredOutlines fails, stored outlines no longer agree with the lines: change the version, and add its fixture.
func TestStoredOutlines(t *testing.T) {
	b, column := storedOutlines(t, outlineVersion)
	require.Equal(t, column, Outlines(b).Column)
}

func TestUnmarkedOutlines(t *testing.T) {
	for version, line := range map[string]string{"1": "user=ann,took=5", "2": "user=ann，took=5"} {
		t.Run("they give formats and statuses", func(t *testing.T) {
			b, encoded := storedOutlines(t, version)
			require.Equal(t, encoded, outlineOf(blockWithOutlines(b, version, encoded)).column)
		})

		t.Run("they do not vouch for the columns of logfmt", func(t *testing.T) {
			block := blockWithOutlines(batchOfLines(line), version, column.AppendConstant(nil, "l", 1))
			_, ok := storedAnswer(block, question{valueOfKey, "took"})
			require.False(t, ok)
			require.True(t, mayJoinValues(block))
		})
	}
}
