package schema

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/unicode15"
)

// metricLabel is the label with which Loki indexes every stream as "logs". Streams in memory do not have it.
const metricLabel = "__name__"

// seriesIDLen is the length of base64 over 32 bytes without padding.
const seriesIDLen = 43

// SeriesID identifies the rows of a stream. It is the SHA-256 of the stream's labels in base64.
type SeriesID [seriesIDLen]byte

// String returns the text.
func (id SeriesID) String() string { return string(id[:]) }

// Shard returns the row shard of the series.
func (id SeriesID) Shard(shards uint32) uint32 {
	n := uint32(id[0])<<24 | uint32(id[1])<<16 | uint32(id[2])<<8 | uint32(id[3])
	return n % shards
}

// ParseSeriesID parses the text.
func ParseSeriesID(text []byte) (id SeriesID, ok bool) {
	if len(text) != seriesIDLen {
		return id, false
	}
	copy(id[:], text)
	return id, true
}

// SeriesIDOf returns the id of a label set.
func SeriesIDOf(lbls labels.Labels) SeriesID {
	var scratch [512]byte
	return hashText(appendMetric(scratch[:0], lbls, unicode15.Quote))
}

// SeriesIDsOf returns the ids under which an index may have a label set, that of SeriesIDOf first. Loki and release
// 0.15.0 quote values by the Unicode of the Go that they were built with.
func SeriesIDsOf(lbls labels.Labels) []SeriesID {
	if hasOneID(lbls) {
		return []SeriesID{SeriesIDOf(lbls)}
	}
	return slices.Compact([]SeriesID{SeriesIDOf(lbls), hashText(appendMetric(nil, lbls, unicode15.Quote17))})
}

// hasOneID reports whether all versions of Go quote the values of a label set alike.
func hasOneID(lbls labels.Labels) bool {
	// Lookups ask this of each stream, and most labels are ASCII, which is tested eight bytes at a time.
	var scratch [512]byte
	text, bits := append(lbls.Bytes(scratch[:0]), 0, 0, 0, 0, 0, 0, 0), uint64(0)
	for ; len(text) >= 8; text = text[8:] {
		bits |= binary.LittleEndian.Uint64(text)
	}
	if bits&0x8080808080808080 == 0 {
		return true
	}
	isAlike := true
	lbls.Range(func(l labels.Label) { isAlike = isAlike && unicode15.HasAll(l.Value) })
	return isAlike
}

// JoinIDs gives each series of a list the id of SeriesIDOf, and merges those that an index has under several ids. The
// list is like those of MergeSeries.
func JoinIDs(list []Series) []Series {
	var lists [][]Series
	list = slices.DeleteFunc(list, func(s Series) bool {
		if hasOneID(s.Labels) {
			return false
		}
		s.ID = SeriesIDOf(s.Labels)
		lists = append(lists, []Series{s})
		return true
	})
	if len(lists) == 0 {
		return list
	}
	return MergeSeries(append(lists, list)...)
}

// appendMetric appends the labels in the form that is hashed: logs{a="1", b="2"}.
func appendMetric(dst []byte, lbls labels.Labels, quote func(string) string) []byte {
	dst = append(dst, metricName...)
	n := 0
	lbls.Range(func(l labels.Label) {
		if l.Name == metricLabel {
			return
		}
		if n == 0 {
			dst = append(dst, '{')
		} else {
			dst = append(dst, ',', ' ')
		}
		n++
		dst = append(dst, l.Name...)
		dst = append(dst, '=')
		dst = appendQuoted(dst, l.Value, quote)
	})
	if n > 0 {
		dst = append(dst, '}')
	}
	return dst
}

// appendQuoted appends the result of quote, but copies a value that needs no escaping in one piece.
func appendQuoted(dst []byte, value string, quote func(string) string) []byte {
	for i := range len(value) {
		if c := value[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return append(dst, quote(value)...)
		}
	}
	return append(append(append(dst, '"'), value...), '"')
}

func hashText(text []byte) (id SeriesID) {
	sum := sha256.Sum256(text)
	base64.RawStdEncoding.Encode(id[:], sum[:])
	return id
}

// Fingerprint returns the hash that identifies a stream in a chunk's key. A reader must take it from the key instead:
// if streams of a tenant collide, their fingerprints are numbered from 1.
func Fingerprint(lbls labels.Labels) uint64 {
	var scratch [512]byte
	buf := scratch[:0]
	lbls.Range(func(l labels.Label) {
		if l.Name == metricLabel {
			return
		}
		buf = append(buf, l.Name...)
		buf = append(buf, 0xff)
		buf = append(buf, l.Value...)
		buf = append(buf, 0xff)
	})
	return xxhash.Sum64(buf)
}
