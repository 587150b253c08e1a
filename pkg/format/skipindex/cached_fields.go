package skipindex

// The fields in a record are the u32 sum that identifies them, a u64 bitmap of the groups that are not empty, and the
// groups that were read: each has its u8 number, its u32 length and its bytes. noGroup follows the last one.
const (
	fieldsHead = 4 + 8
	noGroup    = 0xff
)

// EmptyGroups returns the groups of fields that need not be read. o may be nil.
func (o *ChunkIndex) EmptyGroups() Parts {
	if o == nil || o.fields == nil {
		return Fields
	}
	return Fields &^ o.fields.filled
}

func (s *storedFields) appendCached(dst []byte) []byte {
	dst = le.AppendUint64(le.AppendUint32(dst, s.sum), uint64(s.filled))
	for g, part := range s.parts {
		if len(part) > 0 {
			dst = append(le.AppendUint32(append(dst, byte(g)), uint32(len(part))), part...)
		}
	}
	return append(dst, noGroup)
}

// readCached adds the fields at the beginning of b. The groups point into b.
func (s *storedFields) readCached(b []byte) {
	s.sum, s.filled = le.Uint32(b), Parts(le.Uint64(b[4:]))
	for b = b[fieldsHead:]; b[0] != noGroup; {
		g, size := int(b[0]), le.Uint32(b[1:])
		s.parts.set(g, b[5:][:size:size])
		s.sizes[g] = size + 4
		b = b[5+size:]
	}
}

// fields returns the record from its fields on, nil if the chunk has none.
func (r Cached) fields() []byte {
	if at := le.Uint32(r.b[atFields:]); at > 0 {
		return r.b[at:]
	}
	return nil
}

// firstGroup returns group 0 of the fields, nil if the record lacks it.
func (r Cached) firstGroup() []byte {
	b := r.fields()
	if len(b) <= fieldsHead || b[fieldsHead] != 0 {
		return nil
	}
	return b[fieldsHead+5:][:le.Uint32(b[fieldsHead+1:])]
}

// Unparsed reports whether the skip index was written without fields.
func (r Cached) Unparsed() bool {
	at, count := r.rows()
	if count == 0 {
		return false
	}
	var b Block
	b.setFlags(r.b[at+36])
	return b.coverage[JSON] == Unparsed
}
