package skipindex

import "runtime"

// The fields in a record are the u32 sum that identifies them, and for each group the u32 size that it has in the skip
// index, the u32 length of what was read of it, and these bytes. Empty groups are left out; a u8 number precedes each
// other group, and noGroup follows the last one.
const noGroup = 0xff

// EmptyGroups returns the groups of fields that need not be read. o may be nil.
func (o *ChunkIndex) EmptyGroups() Parts {
	if o == nil || o.fields == nil {
		return Fields
	}
	return Fields &^ o.fields.sizes.filled()
}

func (s *storedFields) appendCached(dst []byte) []byte {
	dst = le.AppendUint32(dst, s.sum)
	for g, size := range s.sizes {
		if size > 0 {
			dst = le.AppendUint32(append(dst, byte(g)), size)
			dst = append(le.AppendUint32(dst, uint32(len(s.parts.get(g)))), s.parts.get(g)...)
		}
	}
	return append(dst, noGroup)
}

// cachedFields returns the fields at the beginning of b. They point into b.
func cachedFields(b []byte) *storedFields {
	s := &storedFields{sum: le.Uint32(b)}
	for b = b[4:]; b[0] != noGroup; {
		g, end := b[0], 9+le.Uint32(b[5:])
		if s.sizes[g] = le.Uint32(b[1:]); end > 9 {
			s.parts.set(int(g), b[9:end:end])
		}
		b = b[end:]
	}
	return s
}

// Unparsed reports whether the skip index was written without fields.
func (r Cached) Unparsed() bool {
	defer runtime.KeepAlive(r.owner)
	at, count := r.rows()
	if count == 0 {
		return false
	}
	var b Block
	b.setFlags(r.b[at+36])
	return b.coverage[JSON] == Unparsed
}
