package compress

import (
	"bytes"
	"math/rand/v2"
	"os/exec"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

// composed generates text from a program: each three bytes add noise, letters, a run of one byte, or a copy of earlier text.
func composed(program []byte) (src []byte) {
	r := rand.New(rand.NewPCG(7, uint64(len(program))))
	for ; len(program) >= 3 && len(src) < 2*maxFrameBlock; program = program[3:] {
		a, b := int(program[1]), int(program[2])
		switch program[0] % 8 {
		case 0:
			for range a * (1 + b%32) {
				src = append(src, byte(r.Uint32()))
			}
		case 1:
			for range a + b {
				src = append(src, "etaoin shrdlu=0123"[r.IntN(18)])
			}
		case 2:
			src = append(src, bytes.Repeat([]byte{byte(b)}, a*a)...)
		default:
			// Lines repeat earlier ones with a few other bytes.
			from := max(0, len(src)-1-a*(1+b))
			for k := range min(len(src)-from, 1+a*(1+b%16)) {
				c := src[from+k]
				if b > 64 && k%b == 0 {
					c++
				}
				src = append(src, c)
			}
		}
	}
	return src
}

// requireFrame compresses src, and requires that an independent decoder restores it.
func requireFrame(t *testing.T, src []byte) []byte {
	t.Helper()
	frame := appendZstd([]byte("before"), src)
	require.Equal(t, "before", string(frame[:6]))
	d, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1))
	require.NoError(t, err)
	defer d.Close()
	back, err := d.DecodeAll(frame[6:], nil)
	require.NoError(t, err, "%d bytes", len(src))
	require.True(t, bytes.Equal(src, back), "%d bytes", len(src))
	// Blocks that would not get smaller are stored uncompressed.
	require.LessOrEqual(t, len(frame)-6, len(src)+13+3*(1+len(src)/maxFrameBlock))
	require.True(t, bytes.Equal(frame[6:], appendZstd(nil, src)), "frames of the same bytes differ")
	return frame[6:]
}

func TestFrames(t *testing.T) {
	logs, odd := text(3*maxFrameBlock+77), noise(2*maxFrameBlock)
	for _, src := range [][]byte{
		logs[:leastFrame], logs[:maxFrameBlock-1], logs[:maxFrameBlock], logs[:maxFrameBlock+1], logs,
		make([]byte, leastFrame), make([]byte, 3*maxFrameBlock), bytes.Repeat([]byte("ab"), maxFrameBlock),
		odd,
		// Uncompressed blocks between others: the next block must not refer to their offsets or tables.
		bytes.Join([][]byte{logs[:maxFrameBlock], odd[:maxFrameBlock], logs[:maxFrameBlock], odd, logs[:maxFrameBlock]}, nil),
		// Long literals and long matches.
		bytes.Join([][]byte{odd[:70_000], odd[:70_000], logs[:1000], odd[:100_000]}, nil),
	} {
		requireFrame(t, src)
	}
	require.Less(t, 3*len(requireFrame(t, logs)), len(logs))
}

// TestOffsetOfPlainBlock has a match in a block that is stored uncompressed, since it would not get smaller. The next block
// has a match at the same distance, which is no repeated offset for the decoder.
func TestOffsetOfPlainBlock(t *testing.T) {
	const distance = 20
	src := noise(2 * maxFrameBlock)
	copy(src[30:38], src[30-distance:])
	for i := maxFrameBlock + 10; i < maxFrameBlock+500; i++ {
		src[i] = src[i-distance]
	}
	frame := requireFrame(t, src)
	require.Equal(t, src[:maxFrameBlock], frame[12:12+maxFrameBlock], "the first block is plain")
	require.Less(t, len(frame), len(src)-400)
}

func TestComposedFrames(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	r := rand.New(rand.NewPCG(5, 6))
	for range 60 {
		program := make([]byte, 3*(1+r.IntN(200)))
		for i := range program {
			program[i] = byte(r.Uint32())
		}
		if src := composed(program); len(src) >= leastFrame {
			requireFrame(t, src)
		}
	}
}

// TestReferenceReadsFrames checks that the reference implementation can read what this package writes: Loki or other readers
// of the chunks may use it.
func TestReferenceReadsFrames(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	r := rand.New(rand.NewPCG(8, 9))
	want := text(3*maxFrameBlock + 77)
	frames := appendZstd(nil, want)
	for range 300 {
		program := make([]byte, 3*(1+r.IntN(200)))
		for i := range program {
			program[i] = byte(r.Uint32())
		}
		if src := composed(program); len(src) >= leastFrame {
			frames, want = appendZstd(frames, src), append(want, src...)
		}
	}
	cmd := exec.CommandContext(t.Context(), "zstd", "-dc")
	cmd.Stdin = bytes.NewReader(frames)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	got, err := cmd.Output()
	require.NoError(t, err, "%s (scripts/install-test-tools.sh installs zstd)", &stderr)
	require.True(t, bytes.Equal(want, got))
}

func FuzzFrames(f *testing.F) {
	f.Add([]byte("\x01\xff\xff\x03\xff\x20\x00\x20\x20\x03\xff\x80\x02\x40\x40"))
	f.Fuzz(func(t *testing.T, program []byte) {
		if src := composed(program); len(src) >= leastFrame {
			requireFrame(t, src)
		}
	})
}
