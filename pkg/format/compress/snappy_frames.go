package compress

import (
	"encoding/binary"
	"fmt"

	"github.com/klauspost/compress/s2"
)

// The frames of a Snappy stream are compressed independently, and each frame has a checksum. So a part of the data can
// be read without the rest of the stream.

// The bytes before the data of a frame.
const (
	frameHeader   = 4
	frameChecksum = 4
)

// SnappyFrame is the place of a frame with data.
type SnappyFrame struct {
	// From and To bound the frame in the stream.
	From int
	To   int
	// Size is the number of bytes after decompression.
	Size int
}

// SnappyFrames returns the frames with data of one or several concatenated streams. It verifies no checksum.
func SnappyFrames(stream []byte) ([]SnappyFrame, error) {
	var frames []SnappyFrame
	for at := 0; at < len(stream); {
		if len(stream)-at < frameHeader {
			return nil, fmt.Errorf("%w: truncated frame header", ErrCorrupt)
		}
		h := binary.LittleEndian.Uint32(stream[at:])
		kind, frame := byte(h), SnappyFrame{From: at, To: at + frameHeader + int(h>>8)}
		if frame.To > len(stream) {
			return nil, fmt.Errorf("%w: truncated frame", ErrCorrupt)
		}
		at = frame.To
		if kind != snappyCompressed && kind != snappyUncompressed {
			continue
		}

		if frame.Size = frame.To - frame.From - frameHeader - frameChecksum; frame.Size < 0 {
			return nil, fmt.Errorf("%w: frame without checksum", ErrCorrupt)
		}
		if kind == snappyCompressed {
			size, err := s2.DecodedLen(stream[frame.To-frame.Size : frame.To])
			if err != nil {
				return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
			}
			frame.Size = size
		}
		frames = append(frames, frame)
	}
	return frames, nil
}

// AppendSnappyFrames decompresses consecutive frames from anywhere in a stream, and appends at most maxSize bytes.
func AppendSnappyFrames(dst, part []byte, maxSize int) ([]byte, error) {
	frames, err := SnappyFrames(part)
	if err != nil {
		return dst, err
	}
	end := len(dst) + maxSize
	for _, f := range frames {
		if dst, err = appendFrame(dst, part[f.From+frameHeader:f.To], part[f.From], end-len(dst)); err != nil {
			return dst, fmt.Errorf("%w: %w", ErrCorrupt, err)
		}
	}
	return dst, nil
}
