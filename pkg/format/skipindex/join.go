package skipindex

// Join adds the parts in a record to a skip index that a Decoder has returned, before it is shared. It reports false,
// having added nothing, if the record is of another skip index.
func (o *ChunkIndex) Join(r Cached) bool {
	if !o.matches(r) {
		return false
	}

	r.strips(o.filter.strips)
	at, _ := r.rows()
	for i := range o.Blocks {
		b := &o.Blocks[i]
		if len(b.columns) == 0 {
			b.columns = r.columns(r.b[at+i*recordRow:])
		}
	}
	if o.fields != nil {
		o.fields.readCached(r.fields())
	}
	return true
}

// matches reports whether a record has the same directory. The compactor may have replaced a skip index with one of
// another version or of other settings.
func (o *ChunkIndex) matches(r Cached) bool {
	at, count := r.rows()
	whole := r.filter()
	if !r.Is(&o.Ref) || count != len(o.Blocks) || int(le.Uint32(r.b[atChunk:])) != o.Size || !o.filter.like(&whole) {
		return false
	}
	if fields := r.fields(); (o.fields == nil) != (fields == nil) || fields != nil && le.Uint32(fields) != o.fields.sum {
		return false
	}

	strip := o.filter.size
	for i := range o.Blocks {
		cached := [recordRow]byte(r.b[at+i*recordRow:])
		row := cached // putRow leaves the position of the columns as it is.
		putRow(row[:], &o.Metas[i], &o.Blocks[i], strip)
		if row != cached {
			return false
		}
		strip += o.Blocks[i].filter.size
	}
	return true
}

// like reports whether two filters of the same lines have the same bits.
func (f *filter) like(other *filter) bool { return f.size == other.size && f.profile == other.profile }
