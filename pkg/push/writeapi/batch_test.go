package writeapi

import (
	"bytes"
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

func entry(ts int64, line string, meta ...model.Pair) wire.PushEntry {
	return wire.PushEntry{Timestamp: ts, Line: []byte(line), Metadata: meta}
}

// TestRuns encodes streams in the format of the WAL and of messages between members, and decodes them again.
func TestRuns(t *testing.T) {
	big := bytes.Repeat([]byte("x"), BatchSize)
	streams := []Stream{
		{Entries: []wire.PushEntry{entry(2, "b"), entry(1, "a"), entry(3, "c", model.Pair{Name: "k", Value: "v"}), entry(4, "d")}},
		{Entries: []wire.PushEntry{{Timestamp: 1, Line: big}, entry(2, "next")}},
	}
	var m Memory
	m.Encode(streams)
	var got []string
	for _, r := range streams[0].Batches {
		got = append(got, hex.EncodeToString(r.Data))
	}
	require.Equal(t, []string{"0401620201" + "61", "060163" + "01" + "016b" + "0176", "080164"}, got)
	first := streams[0].Batches[0]
	first.Data = nil
	require.Equal(t, Batch{Entries: 2, Size: 2, Oldest: 1, Newest: 2}, first)
	require.Len(t, streams[1].Batches, 2, "a run ends when it has its size")

	for _, s := range streams {
		var read []wire.PushEntry
		for _, r := range s.Batches {
			scanned := Batch{WithMetadata: r.WithMetadata}
			require.NoError(t, scanned.Scan(r.Data))
			scanned.Data = r.Data
			require.Equal(t, r, scanned)
			for rest := r.Data; len(rest) > 0; {
				var e wire.PushEntry
				var err error
				e, _, rest, err = ReadEntry(rest, r.WithMetadata, nil)
				require.NoError(t, err)
				read = append(read, e)
			}
		}
		require.Equal(t, s.Entries, read)
	}
	require.ErrorIs(t, (&Batch{}).Scan(nil), errEmpty)
	require.Error(t, (&Batch{}).Scan([]byte{1}))
}
