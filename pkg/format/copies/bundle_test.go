package copies

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/model"
)

// objectOf returns a chunk with three entries of one timestamp. Odd numbers have metadata, and later numbers are older.
func objectOf(t testing.TB, number, padding int) ([]byte, model.ChunkRef) {
	t.Helper()
	b := chunk.NewBuilder(chunk.Version4)
	for i := range 3 {
		pairs := []model.Pair{{Name: "run.id", Value: fmt.Sprint("r", number)}}[:number%2]
		line := fmt.Appendf(nil, "step %d of run %d%s", i, number, strings.Repeat(".", padding))
		require.NoError(t, b.Append(1768089600_000000007-int64(number)*1e9, line, pairs))
	}
	c := b.Chunk()
	c.Labels, c.Tenant, c.Fingerprint, c.Sequence = labels.FromStrings("app", "job"), "acme", 7, uint64(number)
	encoding := []compress.Encoding{compress.Snappy, compress.Zstd, compress.None}[number%3]
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: encoding})
	require.NoError(t, err)
	return object, ref
}

// contentOf prints all that queries read of a chunk.
func contentOf(c *chunk.Chunk) string {
	b := &c.Blocks[0]
	text := fmt.Sprintln(c.From, c.Through, c.Sequence, c.Texts(), b.MinTime, b.MaxTime, b.Entries, b.Size)
	for it := chunk.Iterate(c); it.Next(); {
		text += fmt.Sprintln(it.Timestamp(), string(it.Line()), it.Metadata())
	}
	return text
}

// refusedRow is the row that encode gives no copy.
const refusedRow = 2

func encode(t *testing.T, chunks, padding int) (data []byte, directory int) {
	t.Helper()
	w := Writer{Tenant: "acme"}
	for i := range chunks {
		object, ref := objectOf(t, i, padding)
		if i == refusedRow {
			object = object[1:]
		}
		w.Add(ref, Of(object, nil))
	}
	data, directory, err := w.Bytes()
	require.NoError(t, err)
	return data, directory
}

func requireChunks(t *testing.T, d *Directory, data []byte, chunks, padding int) {
	t.Helper()
	seen := 0
	for frame := range d.Frames() {
		require.NoError(t, d.ReadFrame(data, frame, new([]byte), func(i int, c Copy) {
			seen++
			row, foundIn := d.Find(d.Rows[i].ChunkRef)
			require.Same(t, &d.Rows[i], row)
			require.Equal(t, frame, foundIn)
			if i == refusedRow {
				require.Empty(t, c)
				return
			}
			object, ref := objectOf(t, i, padding)
			want, err := chunk.OpenRef(object, ref)
			require.NoError(t, err)
			got, err := c.Open(row.ChunkRef)
			require.NoError(t, err)
			require.Equal(t, contentOf(want), contentOf(got))
		}))
	}
	require.Equal(t, chunks, seen)
}

func TestCopiesEqualTheirChunks(t *testing.T) {
	data, size := encode(t, 30, 4000)
	d, err := Open(data[:size], "acme")
	require.NoError(t, err)
	require.Equal(t, 3, d.Frames())
	requireChunks(t, d, data, 30, 4000)
	_, err = Open(data[:size], "other")
	require.ErrorIs(t, err, ErrCorrupt)

	object, ref := objectOf(t, 1, 0)
	row, _ := d.Find(ref)
	require.Nil(t, row, "the checksum differs")
	want, err := chunk.Open(object)
	require.NoError(t, err)
	got, err := Of(object, nil).Open(ref)
	require.NoError(t, err)
	require.Equal(t, fmt.Sprint(want.Blocks[0].Stored()), fmt.Sprint(got.Blocks[0].Stored()))

	object, _ = objectOf(t, 0, maxCopy/3)
	require.Nil(t, Of(object, nil))
}

// fixture returns a stored bundle of four chunks. The file has a line for the directory, and one for the frames.
func fixture(t testing.TB) (data []byte, directory int) {
	t.Helper()
	text, err := os.ReadFile("testdata/version1.hex")
	require.NoError(t, err)
	lines := strings.Fields(string(text))
	data, err = hex.DecodeString(lines[0] + lines[1])
	require.NoError(t, err)
	return data, len(lines[0]) / 2
}

func TestVersion1(t *testing.T) {
	data, size := fixture(t)
	d, err := Open(data[:size], "acme")
	require.NoError(t, err)
	requireChunks(t, d, data, 4, 0)
}

func TestDamageIsDetected(t *testing.T) {
	data, size := encode(t, 4, 0)
	for i := range data {
		flipped := slices.Clone(data)
		flipped[i] ^= 1
		for _, damaged := range [][]byte{flipped, data[:i]} {
			d, err := Open(damaged[:min(size, len(damaged))], "acme")
			if err == nil {
				err = d.ReadAll(damaged, func(int, Copy) {})
			}
			require.ErrorIs(t, err, ErrCorrupt, "byte %d", i)
		}
	}
}

func FuzzOpen(f *testing.F) {
	data, size := fixture(f)
	object, ref := objectOf(f, 1, 0)
	f.Add(data[:size-4], data[size:], []byte(Of(object, nil)))
	f.Fuzz(func(t *testing.T, directory, frames, single []byte) {
		read := func(_ int, c Copy) {
			if len(c) == 0 {
				return
			}
			if opened, err := c.Open(ref); err == nil {
				contentOf(opened)
			}
		}
		read(0, single)
		directory = binary.BigEndian.AppendUint32(slices.Clip(directory), chunk.Checksum(directory))
		d, err := Open(directory, "acme")
		if err != nil {
			return
		}
		_ = d.ReadAll(slices.Concat(directory, frames), read)
		for _, ref := range d.Refs() {
			row, frame := d.Find(ref)
			require.NotNil(t, row)
			require.Less(t, frame, d.Frames())
		}
	})
}
