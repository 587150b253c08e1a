package remotequery

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/decbuf"
	"logstore/pkg/format/digest"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

const minuteBytes = 10 << 10

// slicedChunk has a slice for each minute.
type slicedChunk struct {
	logql.ReplicaChunk
	slices digest.Slices
}

func minutes(first, end int64) []logql.LazyChunk {
	c := &slicedChunk{}
	for at := first * int64(time.Minute); at < end*int64(time.Minute); at += int64(time.Minute) {
		c.slices = append(c.slices, digest.Slice{First: at, Last: at, Bytes: minuteBytes})
	}
	return []logql.LazyChunk{c}
}

func (c *slicedChunk) Bounds() (first, last int64) {
	return c.slices[0].First, c.slices[len(c.slices)-1].Last
}

func (c *slicedChunk) Slices(_, _ int64) digest.Slices { return c.slices }

func (c *slicedChunk) Replica() logql.ReplicaChunk { return c }

func (c *slicedChunk) Digest() logql.Digest {
	return logql.Digest{Group: 1, Bytes: len(c.slices) * minuteBytes}
}

func TestSlicesAreOfferedOnlyForLittleThatIsLacking(t *testing.T) {
	for name, test := range map[string]struct {
		held []logql.LazyChunk
		// streams is how many of five such streams are sent as slices.
		streams int
	}{
		"nothing":                 {nil, 0},
		"a small part":            {minutes(10, 12), 0},
		"as much of another time": {minutes(20, 30), 1},
		"most":                    {minutes(14, 20), 2},
		"more":                    {minutes(0, 30), 5},
	} {
		sent := DigestsOf([]logql.Stream{{Chunks: test.held}})
		e := &selectEncoder{
			held:        newDecoder(decbuf.AppendString([]byte{formatVersion}, []byte(sent))).digests(),
			interval:    model.Interval{End: math.MaxInt64},
			lackingRoom: 10 * minuteBytes,
		}
		streams := 0
		for range 5 {
			e.findMostlyHeld(minutes(10, 20))
			streams += len(e.mostlyHeld)
		}
		require.Equal(t, test.streams, streams, name)
	}
}
