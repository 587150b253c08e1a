package compress

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSnappyFrames reads each frame of two concatenated streams alone, and finds damage in it.
func TestSnappyFrames(t *testing.T) {
	long := bytes.Repeat([]byte("a line of a log "), 10_000)
	stream := appendSnappy(appendSnappy(nil, long), []byte("short"))
	frames, err := SnappyFrames(stream)
	require.NoError(t, err)
	require.Len(t, frames, 4)

	var all []byte
	for _, f := range frames {
		part := stream[f.From:f.To]
		all, err = AppendSnappyFrames(all, part, f.Size)
		require.NoError(t, err)

		_, err = AppendSnappyFrames(nil, part, f.Size-1)
		require.ErrorIs(t, err, ErrTooLarge)
		_, err = AppendSnappyFrames(nil, part[:len(part)-1], f.Size)
		require.ErrorIs(t, err, ErrCorrupt)
		part[frameHeader] ^= 1
		_, err = AppendSnappyFrames(nil, part, f.Size)
		require.ErrorIs(t, err, ErrCorrupt)
	}
	require.Equal(t, append(long, "short"...), all)
}

func FuzzSnappyFrames(f *testing.F) {
	f.Add(appendSnappy(nil, bytes.Repeat([]byte("line "), 100)))
	f.Fuzz(func(t *testing.T, stream []byte) {
		const most = 1 << 20
		if data, err := AppendSnappyFrames(nil, stream, most); err == nil {
			require.LessOrEqual(t, len(data), most)
		}
	})
}
