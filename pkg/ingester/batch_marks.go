package ingester

import "iter"

// markDistance is the least number of bytes between two marks.
const markDistance = 1 << 10

// batchMarks let a query of the last minutes pass over the older batches of a small chunk. The slice is only appended
// to, so a snapshot of it stays valid.
type batchMarks []batchMark

// batchMark says that no entry before an offset is newer than newest. A batch begins at the offset.
type batchMark struct {
	offset int
	newest int64
}

// with adds a mark, unless the last one is near.
func (m batchMarks) with(offset int, newest int64) batchMarks {
	last := 0
	if len(m) > 0 {
		last = m[len(m)-1].offset
	}
	if offset-last < markDistance {
		return m
	}
	return append(m, batchMark{offset: offset, newest: newest})
}

// olderThan returns the number of leading bytes whose entries are all older than a time.
func (m batchMarks) olderThan(first int64) (bytes int) {
	for _, mark := range m {
		if mark.newest >= first {
			break
		}
		bytes = mark.offset
	}
	return bytes
}

// since yields the ranges between the marks of so many bytes, without the leading ones that are older than a time.
func (m batchMarks) since(first int64, size int) iter.Seq2[int, int] {
	return func(yield func(from, to int) bool) {
		from := 0
		for _, mark := range m {
			if mark.newest >= first && !yield(from, mark.offset) {
				return
			}
			from = mark.offset
		}
		yield(from, size)
	}
}
