package skipindex

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
)

// The ID table of a bundle has the ID sets of its chunks (id_set.go). The range of all hashes is cut into pages of
// equal width, and each page has its part of every set, in Elias-Fano coding. All pages are padded to one size, so the
// key of the bundle says where the page of a hash is, and a search reads that page together with the directory.

const (
	// minPageBytes is the size below which pages are not halved. Smaller pages would need more padding.
	minPageBytes = 8 << 10
	// minPageBytesPerRow is the same for each chunk, whose set takes at least one bit of every page.
	minPageBytesPerRow = 2
	// maxPageBits bounds the logarithm of the number of pages.
	maxPageBits = 12
)

// IDLayout describes the ID table, with which a bundle ends. It is zero if there is no table.
type IDLayout struct {
	// Directory is the size of the bundle's directory, with which its middle begins.
	Directory int
	// PageBits is the logarithm of the number of pages. PageSize includes the checksum.
	PageBits int
	PageSize int
}

// Valid reports whether the numbers are within their bounds. Each page has at least its checksum.
func (l IDLayout) Valid() bool {
	if l == (IDLayout{}) {
		return true
	}
	return l.Directory >= 0 && l.PageBits >= 0 && l.PageBits <= maxPageBits &&
		l.PageSize >= 4 && l.PageSize <= math.MaxInt32>>l.PageBits
}

// Size returns the size of the table.
func (l IDLayout) Size() int { return l.PageSize << l.PageBits }

// Page returns the position of the page with a hash in a bundle of a size.
func (l IDLayout) Page(size int, hash uint32) ByteRange {
	from := size - l.Size() + int(hash>>l.widthBits())*l.PageSize
	return ByteRange{from, from + l.PageSize}
}

// widthBits returns the logarithm of the number of possible hashes in a page.
func (l IDLayout) widthBits() int { return idHashBits - l.PageBits }

// lowBits returns how many of the lower bits of each hash a set of count hashes stores as they are.
func (l IDLayout) lowBits(count int) int {
	return min(bits.Len(uint(1<<idHashBits/count))-1, l.widthBits())
}

// idRow is what the directory of a bundle says about the ID set of a chunk.
type idRow struct {
	idFacts
	// present is false if the chunk has no ID set.
	present bool
	count   int32
	blocks  int32
}

func (row *idRow) appendTo(dst []byte) []byte {
	if !row.present {
		return append(dst, 0)
	}
	dst = binary.AppendUvarint(dst, uint64(row.count)+1)
	return binary.AppendUvarint(append(dst, row.longest, row.flags), uint64(row.blocks))
}

func (r *reader) idRow() (row idRow) {
	if n := r.size(1<<idHashBits + 1); n > 0 {
		row.present, row.count = true, int32(n-1)
		row.longest, row.flags = r.Byte(), r.Byte()
		row.blocks = int32(r.size(math.MaxInt32))
	}
	return row
}

// encodeIDTable returns the pages for the hashes of each row, without padding and checksums. It consumes sets.
func encodeIDTable(sets [][]uint32) (pages [][]byte, l IDLayout) {
	size, counts := 0, make([]int, len(sets))
	for i, hashes := range sets {
		if counts[i] = len(hashes); counts[i] > 0 {
			size += counts[i] * (l.lowBits(counts[i]) + 2) / 8
		}
	}
	for l.PageBits < maxPageBits && size>>(l.PageBits+1) >= max(minPageBytes, minPageBytesPerRow*len(sets)) {
		l.PageBits++
	}

	pages = make([][]byte, 1<<l.PageBits)
	for page := range pages {
		var w bitWriter
		for i, hashes := range sets {
			if counts[i] == 0 {
				continue
			}
			low := l.lowBits(counts[i])
			buckets := uint32(1) << (l.widthBits() - low)
			for bucket := uint32(page) * buckets; bucket < uint32(page+1)*buckets; bucket++ {
				for ; len(hashes) > 0 && hashes[0]>>low == bucket; hashes = hashes[1:] {
					w.write(uint64(hashes[0]&(1<<low-1))<<1|1, low+1)
				}
				w.write(0, 1)
			}
			sets[i] = hashes
		}
		pages[page] = w.finish()
		l.PageSize = max(l.PageSize, len(pages[page])+4)
	}
	return pages, l
}

// appendPages appends the pages with their padding and their checksums.
func (l IDLayout) appendPages(dst []byte, pages [][]byte) []byte {
	for number, page := range pages {
		from := len(dst)
		dst = append(append(dst, page...), make([]byte, l.PageSize-4-len(page))...)
		dst = binary.BigEndian.AppendUint32(dst, sumOf(dst[from:])^uint32(number))
	}
	return dst
}

// eachInPage calls fn with the hashes of a page, ascending for each row.
func (p *Bundle) eachInPage(number int, page []byte, fn func(row int, hash uint32)) error {
	l, end := p.idLayout, len(page)-4
	if len(page) != l.PageSize || end < 0 || sumOf(page[:end])^uint32(number) != binary.BigEndian.Uint32(page[end:]) {
		return fmt.Errorf("%w: checksum mismatch in page %d of the ID lookup table", ErrCorrupt, number)
	}

	at := 0 // in bits
	for i := range p.rows {
		count := int(p.rows[i].ids.count)
		if count == 0 {
			continue
		}
		low := l.lowBits(count)
		buckets := uint32(1) << (l.widthBits() - low)
		bucket, last := uint32(number)*buckets, uint32(number+1)*buckets
		// Each turn takes the zeros that end buckets, and the hash behind them. A branch for each bit would be
		// mispredicted. The checksum follows the page, so four bytes can be read: at least 25 bits, of which a hash
		// takes 22.
		for bucket < last && at < 8*end {
			const window = 24
			zeros := min(uint32(bits.TrailingZeros32(le.Uint32(page[at>>3:])>>(at&7)|1<<window)), last-bucket)
			at, bucket = at+int(zeros), bucket+zeros
			if zeros < window && bucket < last && at < 8*end {
				fn(i, bucket<<low|le.Uint32(page[at>>3:])>>(at&7+1)&(1<<low-1))
				at += low + 1
			}
		}
		if bucket < last || at > 8*end {
			return fmt.Errorf("%w: page %d of the ID lookup table is truncated", ErrCorrupt, number)
		}
	}
	return nil
}

// RowsWith returns the rows whose ID sets have a hash, ascending. page has the bytes at IDLayout.Page.
func (p *Bundle) RowsWith(hash uint32, page []byte) (rows []int, err error) {
	err = p.eachInPage(int(hash>>p.idLayout.widthBits()), page, func(row int, found uint32) {
		if found == hash {
			rows = append(rows, row)
		}
	})
	return rows, err
}

// decodeIDTable returns the encoded ID set of each row, or nil if the table is damaged.
func (p *Bundle) decodeIDTable(table []byte) [][]byte {
	encoders := make([]idSetEncoder, len(p.rows))
	for i := range encoders {
		encoders[i].begin(p.rows[i].ids.idFacts)
	}
	for number, size := 0, p.idLayout.PageSize; len(table) > 0; number, table = number+1, table[size:] {
		if p.eachInPage(number, table[:size], func(row int, hash uint32) { encoders[row].add(hash) }) != nil {
			return nil
		}
	}

	sets := make([][]byte, len(p.rows))
	for i := range sets {
		if p.rows[i].ids.present {
			sets[i] = encoders[i].finish()
		}
	}
	return sets
}

// bitWriter appends bits to bytes, the lowest bit first.
type bitWriter struct {
	out     []byte
	pending uint64
	count   int
}

// write appends the n lowest bits of a value, which has no others. n is at most 32.
func (w *bitWriter) write(value uint64, n int) {
	w.pending |= value << w.count
	w.count += n
	if w.count >= 32 {
		w.out = le.AppendUint32(w.out, uint32(w.pending))
		w.pending, w.count = w.pending>>32, w.count-32
	}
}

func (w *bitWriter) finish() []byte {
	size := len(w.out) + (w.count+7)/8
	return le.AppendUint32(w.out, uint32(w.pending))[:size]
}
