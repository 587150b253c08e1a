package lokiwal

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/encoding/protowire"

	"logstore/internal/decbuf"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
)

// replayed returns the entries of segments as sorted texts, and the error of each segment followed by that of Finish.
func replayed(t *testing.T, segments ...[]byte) (lines []string, errs []error) {
	t.Helper()
	r := NewReplay(func(c *chunk.Chunk) {
		require.LessOrEqual(t, c.Through-c.From, (2 * time.Hour).Milliseconds())
		entries := chunk.Iterate(c)
		for entries.Next() {
			line := fmt.Sprintf("%s %s %d %s", c.Tenant, c.Labels, entries.Timestamp(), entries.Line())
			for _, p := range entries.Metadata() {
				line += " " + p.Name + "=" + p.Value
			}
			lines = append(lines, line)
		}
		require.NoError(t, entries.Err())
	})
	for _, segment := range segments {
		errs = append(errs, r.ReadSegment(bytes.NewReader(segment)))
	}
	errs = append(errs, r.Finish())
	slices.Sort(lines)
	return lines, errs
}

// segmentOf frames records as Loki does, without the padding of the last page.
func segmentOf(records ...[]byte) (segment []byte) {
	for _, record := range records {
		for isFirst := true; len(record) > 0; isFirst = false {
			if room := pageSize - len(segment)%pageSize; room <= fragmentHeader {
				segment = append(segment, make([]byte, room)...)
			}
			part := record[:min(len(record), pageSize-len(segment)%pageSize-fragmentHeader)]
			record = record[len(part):]
			kind := map[[2]bool]byte{
				{true, true}:   wholeRecord,
				{true, false}:  firstPart,
				{false, false}: middlePart,
				{false, true}:  lastPart,
			}[[2]bool{isFirst, len(record) == 0}]
			segment = binary.BigEndian.AppendUint16(append(segment, kind), uint16(len(part)))
			segment = append(binary.BigEndian.AppendUint32(segment, crc32.Checksum(part, castagnoli)), part...)
		}
	}
	return segment
}

// labelsRecord defines the stream with the fingerprint 7.
func labelsRecord(tenant, name, value string) []byte {
	b := append(decbuf.AppendString([]byte{recordLabels}, tenant), 1)
	b = append(binary.BigEndian.AppendUint64(b, 7), 1)
	return decbuf.AppendString(decbuf.AppendString(b, name), value)
}

// entryRecord has one entry of that stream.
func entryRecord(timestamp int64, line string) []byte {
	b := binary.BigEndian.AppendUint64(decbuf.AppendString([]byte{recordEntries}, "t"), uint64(timestamp))
	b = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(b, 7), 1)
	return append(decbuf.AppendString(append(b, 1, 0), line), 0)
}

func TestReplayOfRecordedFiles(t *testing.T) {
	lines, errs := replayed(t, golden(t, "checkpoint"), golden(t, "segment"))
	require.Equal(t, []error{nil, nil, nil}, errs)
	require.Len(t, lines, 6)
	const stream, level = `fake {app="a0", service_name="a0"} `, " detected_level=unknown"
	require.Regexp(t, `^fake {app="a0", service_name="a0"} 1798561163\d{9} line 0`+level+`$`, lines[0])
	require.Equal(t, stream+"1798561163928069755 line 1"+level, lines[1])
	require.Equal(t, stream+fmt.Sprint(0x18f5c5db50c9ce5e)+" line 2"+level, lines[2])

	lines, errs = replayed(t, golden(t, "segment"))
	require.Empty(t, lines)
	require.ErrorIs(t, errs[1], ErrUnreadable, "only the checkpoint has the labels")
}

func TestReplayKeepsLabelsThatFollowTheirEntries(t *testing.T) {
	later := int64(5 * time.Hour)
	lines, errs := replayed(t, segmentOf(
		entryRecord(1, "a"), labelsRecord("t", "__stream_shard__", "2"), entryRecord(later, "b"), entryRecord(1, "a"),
	))
	require.Equal(t, []error{nil, nil}, errs)
	require.Equal(t, []string{`t {__stream_shard__="2"} 1 a`, `t {__stream_shard__="2"} 18000000000000 b`}, lines)
}

func TestRecordOfLoki28(t *testing.T) {
	record := entryRecord(5, "one")
	record = append([]byte{recordCounted}, record[1:len(record)-1]...) // It lacks the number of pairs.
	segment := segmentOf(labelsRecord("t", "app", "a"), record)
	lines, errs := replayed(t, segment)
	require.Equal(t, []error{nil, nil}, errs)
	require.Equal(t, []string{`t {app="a"} 5 one`}, lines)

	var log Log
	require.NoError(t, log.ReadSegment(bytes.NewReader(segment)))
	require.EqualValues(t, 5, log.Streams[StreamID{"t", 7}].Newest)
}

func TestReplayRefusesAnInvalidTenant(t *testing.T) {
	_, errs := replayed(t, segmentOf(labelsRecord("../t", "a", "b")))
	require.ErrorIs(t, errs[0], ErrUnreadable)
}

func TestTornRecord(t *testing.T) {
	intact := [][]byte{labelsRecord("t", "a", "b"), entryRecord(1, "first")}
	begin := len(segmentOf(intact...))
	whole := segmentOf(append(intact, entryRecord(2, strings.Repeat("x", 2*pageSize)))...)
	for _, end := range []int{begin + 1, begin + 5, begin + 100, pageSize, pageSize + 3, len(whole) - 2} {
		for _, zeros := range []int{0, 2 * pageSize} {
			lines, errs := replayed(t, slices.Concat(whole[:end], make([]byte, zeros)))
			require.ErrorIs(t, errs[0], ErrTorn, "%d bytes and %d zeros", end, zeros)
			require.Equal(t, []string{`t {a="b"} 1 first`}, lines)
		}
	}
}

func TestReplayGoesOnAfterDamage(t *testing.T) {
	whole := segmentOf(labelsRecord("t", "a", "b"), entryRecord(1, "first"),
		entryRecord(2, strings.Repeat("x", 2*pageSize)), entryRecord(3, "last"))
	changed, zeroed := slices.Clone(whole), slices.Clone(whole)
	changed[200]++
	clear(zeroed[pageSize : 2*pageSize])
	unknown := segmentOf(labelsRecord("t", "a", "b"), entryRecord(1, "first"), []byte{9}, entryRecord(3, "last"))
	for name, segment := range map[string][]byte{"changed": changed, "zeroed": zeroed, "unknown type": unknown} {
		lines, errs := replayed(t, segment)
		require.ErrorIs(t, errs[0], ErrUnreadable, name)
		require.NotErrorIs(t, errs[0], ErrTorn, name)
		require.Equal(t, []string{`t {a="b"} 1 first`, `t {a="b"} 3 last`}, lines, name)
	}
}

// The recorded checkpoint has neither a compressed block nor a chunk without metadata. This one is made for the test.
func TestCheckpointWithBlocks(t *testing.T) {
	b := chunk.NewBuilder(chunk.Version3)
	require.NoError(t, b.Append(1, []byte("in a block"), nil))
	object, _, err := chunk.Marshal(b.Chunk(), chunk.Options{Encoding: compress.Gzip})
	require.NoError(t, err)
	payload := object[binary.BigEndian.Uint32(object)+4:]

	field := func(number protowire.Number, value []byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), value)
	}
	nanos := func(n byte) []byte { return []byte{2 << 3, n} }
	checkpoint := func(head []byte) []byte {
		label := slices.Concat(field(1, []byte("a")), field(2, []byte("b")))
		c := slices.Concat(field(1, nanos(1)), field(2, nanos(2)), field(7, payload), field(8, head))
		return segmentOf(slices.Concat([]byte{recordCheckpoint}, field(1, []byte("t")), field(3, label), field(4, c)))
	}
	lines, errs := replayed(t, checkpoint(chunk.AppendEntry([]byte{0, 1}, 2, []byte("in the head"))))
	require.Equal(t, []error{nil, nil}, errs)
	require.Equal(t, []string{`t {a="b"} 1 in a block`, `t {a="b"} 2 in the head`}, lines)

	for name, head := range map[string][]byte{
		"bytes left over":   append(chunk.AppendEntry([]byte{0, 1}, 2, []byte("x")), 0),
		"outside the chunk": chunk.AppendEntry([]byte{0, 1}, 3, []byte("x")),
	} {
		lines, errs = replayed(t, checkpoint(head))
		require.ErrorIs(t, errs[0], ErrUnreadable, name)
		require.Equal(t, []string{`t {a="b"} 1 in a block`}, lines, name)
	}
}

func TestReplayBoundsItsChunks(t *testing.T) {
	chunks, entries := 0, 0
	r := NewReplay(func(c *chunk.Chunk) { chunks, entries = chunks+1, entries+c.Entries() })
	require.NoError(t, r.readRecord(labelsRecord("t", "a", "b")))
	for i := range 7 {
		require.NoError(t, r.readRecord(entryRecord(int64(i), strings.Repeat("x", 1<<20))))
	}
	require.Equal(t, 1, chunks)
	require.NoError(t, r.Finish())
	require.Equal(t, []int{2, 7}, []int{chunks, entries})
}

func FuzzReplay(f *testing.F) {
	for _, name := range []string{"checkpoint", "segment", "segment-2.2"} {
		b := golden(f, name)
		f.Add(b)
		f.Add(b[fragmentHeader:][:binary.BigEndian.Uint16(b[1:])])
	}
	f.Add(labelsRecord("t", "a", "b"))
	f.Fuzz(func(t *testing.T, b []byte) {
		// Random bytes hardly pass the checksum of a fragment, so they are also framed as a record.
		r := NewReplay(func(c *chunk.Chunk) {
			_, _, err := chunk.Marshal(c, chunk.Options{})
			require.NoError(t, err)
		})
		_ = r.ReadSegment(bytes.NewReader(b))
		_ = r.ReadSegment(bytes.NewReader(segmentOf(b)))
		_ = r.Finish()
	})
}
