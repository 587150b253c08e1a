package series

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
)

// TSDBStreams holds those streams of one tenant in a TSDB file that wide lookups have returned. Decoding the labels of
// a stream and hashing them to its id is most of the work of such a lookup. A TSDBStreams is immutable. The nil value
// is empty.
type TSDBStreams struct {
	// refs ascend; streams are parallel to them.
	refs    []uint32
	streams []tsdbStream
}

type tsdbStream struct {
	id     schema.SeriesID
	labels labels.Labels
}

// Len returns the number of streams.
func (s *TSDBStreams) Len() int {
	if s == nil {
		return 0
	}
	return len(s.refs)
}

// find returns the stream of a series reference, or nil.
func (s *TSDBStreams) find(ref uint32) *tsdbStream {
	if s == nil {
		return nil
	}
	if i, ok := slices.BinarySearch(s.refs, ref); ok {
		return &s.streams[i]
	}
	return nil
}

// add appends a stream, whose reference must be greater than all others. It is for values that are not shared yet.
func (s *TSDBStreams) add(ref uint32, stream tsdbStream) {
	s.refs, s.streams = append(s.refs, ref), append(s.streams, stream)
}

// Union returns the streams of both values.
func (s *TSDBStreams) Union(other *TSDBStreams) *TSDBStreams {
	n := s.Len() + other.Len()
	all := &TSDBStreams{refs: make([]uint32, 0, n), streams: make([]tsdbStream, 0, n)}
	for i, j := 0, 0; i < s.Len() || j < other.Len(); {
		if j == other.Len() || i < s.Len() && s.refs[i] < other.refs[j] {
			all.add(s.refs[i], s.streams[i])
			i++
			continue
		}
		if i < s.Len() && s.refs[i] == other.refs[j] {
			i++
		}
		all.add(other.refs[j], other.streams[j])
		j++
	}
	return all
}

// Bytes estimates the memory of the streams.
func (s *TSDBStreams) Bytes() int64 {
	n := int64(cap(s.refs)) * int64(4+len(schema.SeriesID{})+24)
	var buf []byte
	for i := range s.streams {
		buf = s.streams[i].labels.Bytes(buf[:0])
		n += int64(len(buf))
	}
	return n
}
