package lokiwal

import (
	"bytes"
	"os"
	"testing"

	"github.com/cespare/xxhash/v2"
	"github.com/stretchr/testify/require"
)

// golden returns a file that Loki has written, without most of its padding. The checkpoint has two streams with
// "line 0" and "line 1", and the segment adds "line 2" to both.
func golden(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile("testdata/" + name)
	require.NoError(t, err)
	return b
}

func TestReadSegment(t *testing.T) {
	first := StreamID{Tenant: "fake", Fingerprint: 0xf3ac71170177e24a}
	var log Log
	require.NoError(t, log.ReadSegment(bytes.NewReader(golden(t, "checkpoint"))))
	require.Len(t, log.Streams, 2)
	const checkpointed = 1798561163_928069755
	want := End{Newest: checkpointed, Last: checkpointed, LastLine: xxhash.Sum64String("line 1"), Order: 1}
	require.Equal(t, want, log.Streams[first])

	require.NoError(t, log.ReadSegment(bytes.NewReader(golden(t, "segment"))))
	require.Len(t, log.Streams, 2)
	const pushed = 0x18f5c5db50c9ce5e
	want = End{Newest: pushed, Last: pushed, LastLine: xxhash.Sum64String("line 2"), Order: 3}
	require.Equal(t, want, log.Streams[first])
}

func TestSegmentOfLoki22(t *testing.T) {
	var log Log
	require.NoError(t, log.ReadSegment(bytes.NewReader(golden(t, "segment-2.2"))))
	require.Len(t, log.Streams, 2)
	const pushed = 0x18f5c87081d229ad
	want := End{Newest: pushed, Last: pushed, LastLine: xxhash.Sum64String("line"), Order: 1}
	require.Equal(t, want, log.Streams[StreamID{Tenant: "fake", Fingerprint: 0xd099b0bbce6ed87f}])
}

func TestUnreadable(t *testing.T) {
	segment := golden(t, "segment")
	for name, b := range map[string][]byte{
		"cut":               segment[:50],
		"changed":           bytes.Replace(segment, []byte("line"), []byte("lime"), 1),
		"only a first part": append([]byte{firstPart}, segment[1:]...),
		"compressed":        append([]byte{wholeRecord | 8}, segment[1:]...),
	} {
		require.ErrorIs(t, new(Log).ReadSegment(bytes.NewReader(b)), ErrUnreadable, name)
	}
	require.ErrorIs(t, new(Log).readRecord([]byte{9}), ErrUnreadable, "another type of record")
}

func FuzzReadSegment(f *testing.F) {
	const header = 7
	for _, name := range []string{"checkpoint", "segment"} {
		f.Add(golden(f, name))
		f.Add(golden(f, name)[header:])
	}
	f.Fuzz(func(_ *testing.T, b []byte) {
		_ = new(Log).ReadSegment(bytes.NewReader(b))
		_ = new(Log).readRecord(b) // Random bytes hardly pass the checksum of a fragment.
	})
}
