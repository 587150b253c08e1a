package shipper

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
)

// decodedStreams is a value of the cache of series: a *seriesSet of a bbolt file, or the *tsdbStreams of a TSDB file.
type decodedStreams interface{ bytes() int64 }

// tsdbStreams holds those streams of one tenant in a TSDB file that wide lookups have returned. Decoding the labels of
// a stream and hashing them to its id is most of the work of such a lookup. A tsdbStreams is immutable. The nil value
// is empty.
type tsdbStreams struct {
	// refs ascend; streams are parallel to them.
	refs    []uint32
	streams []tsdbStream
}

type tsdbStream struct {
	id     schema.SeriesID
	labels labels.Labels
}

// A lookup adds the streams that it decoded to the cache if they are at least minNewStreams, and at least one in
// newStreamsShare of those that are cached. Fewer streams are not worth a copy of the cached ones.
const (
	minNewStreams   = 64
	newStreamsShare = 32
)

func (s *tsdbStreams) len() int {
	if s == nil {
		return 0
	}
	return len(s.refs)
}

// find returns the stream of a series reference, or nil.
func (s *tsdbStreams) find(ref uint32) *tsdbStream {
	if s == nil {
		return nil
	}
	if i, ok := slices.BinarySearch(s.refs, ref); ok {
		return &s.streams[i]
	}
	return nil
}

// add appends a stream, whose reference must be greater than all others. It is for values that are not shared yet.
func (s *tsdbStreams) add(ref uint32, stream tsdbStream) {
	s.refs, s.streams = append(s.refs, ref), append(s.streams, stream)
}

// union returns the streams of both values.
func (s *tsdbStreams) union(other *tsdbStreams) *tsdbStreams {
	n := s.len() + other.len()
	all := &tsdbStreams{refs: make([]uint32, 0, n), streams: make([]tsdbStream, 0, n)}
	for i, j := 0, 0; i < s.len() || j < other.len(); {
		if j == other.len() || i < s.len() && s.refs[i] < other.refs[j] {
			all.add(s.refs[i], s.streams[i])
			i++
			continue
		}
		if i < s.len() && s.refs[i] == other.refs[j] {
			i++
		}
		all.add(other.refs[j], other.streams[j])
		j++
	}
	return all
}

// bytes estimates the memory of the streams.
func (s *tsdbStreams) bytes() int64 {
	n := int64(cap(s.refs)) * int64(4+len(schema.SeriesID{})+24)
	var buf []byte
	for i := range s.streams {
		buf = s.streams[i].labels.Bytes(buf[:0])
		n += int64(len(buf))
	}
	return n
}

// cachedStreams returns the cached streams of a tenant in a TSDB file.
func (s *Shipper) cachedStreams(key fileKey) *tsdbStreams {
	value, _ := s.decoded.sets.find(key)
	streams, _ := value.(*tsdbStreams)
	return streams
}

// keepStreams adds the streams that a lookup has decoded to the cache. If two lookups do so at the same time, the
// streams of one may be lost, and a later lookup adds them.
func (s *Shipper) keepStreams(key fileKey, decoded *tsdbStreams) {
	if decoded.len() < minNewStreams {
		return
	}
	s.metrics.decodes.Inc()
	if cached := s.cachedStreams(key); decoded.len() >= cached.len()/newStreamsShare {
		s.decoded.sets.put(key, cached.union(decoded))
	}
}
