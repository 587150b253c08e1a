package chunk

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"hash/maphash"
	"strings"
	"sync"
	"unsafe"

	"logstore/pkg/format/compress"
)

// Symbols is the table of a chunk's metadata names and values: immutable and safe for concurrent use. The table of a
// chunk from the bucket is decompressed on first use.
type Symbols struct {
	once    sync.Once
	section []byte
	sum     uint32
	enc     compress.Encoding
	err     error

	strings []string
	// texts is the length of the strings together.
	texts int
	// textSum is the checksum of the strings, once a BlockID has needed it.
	summed  sync.Once
	textSum uint32
	// names caches the sanitized names of symbols that are not valid label names.
	names sync.Map
}

// Len returns the number of symbols; it is 0 if the table is corrupt.
func (s *Symbols) Len() int {
	if s.load() != nil {
		return 0
	}
	return len(s.strings)
}

// MayHave reports whether accept may hold for a name or a value in the table, which may be nil. A large table is not
// searched, since all blocks of a chunk share it.
func (s *Symbols) MayHave(accept func(string) bool) bool {
	const large = 512
	if s == nil {
		return false
	}
	if s.load() != nil || len(s.strings) > large {
		return true
	}

	for i, symbol := range s.strings {
		if accept(symbol) || accept(s.name(uint64(i))) {
			return true
		}
	}
	return false
}

// load decodes the table on first use.
func (s *Symbols) load() error {
	s.once.Do(func() {
		if s.section != nil {
			if s.strings, s.err = readSymbols(s.section, s.sum, s.enc); s.err != nil {
				s.err = fmt.Errorf("cannot read symbols: %w", s.err)
			}
			s.section = nil
			s.texts = lengthOf(s.strings)
		}
	})
	return s.err
}

func lengthOf(list []string) int {
	n := 0
	for _, s := range list {
		n += len(s)
	}
	return n
}

// readSymbols decodes a symbol section: the number of symbols, and compressed lengths and bytes.
func readSymbols(section []byte, sum uint32, enc compress.Encoding) ([]string, error) {
	if crc32.Checksum(section, castagnoli) != sum {
		return nil, ErrChecksum
	}
	count, n := binary.Uvarint(section)
	if n <= 0 {
		return nil, fmt.Errorf("%w: bad number of symbols in the chunk's symbol table", ErrCorrupt)
	}
	if count == 0 {
		return nil, nil
	}
	buf, err := enc.AppendDecompress(nil, section[n:], 0, MaxBlockBytes)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCorrupt, err)
	}
	// Each symbol takes at least one byte, so the size of the data bounds the allocation.
	if count > uint64(len(buf)) {
		return nil, fmt.Errorf("%w: %d symbols do not fit in %d bytes", ErrCorrupt, count, len(buf))
	}
	all := unsafe.String(unsafe.SliceData(buf), len(buf))
	list := make([]string, count)
	for i := range list {
		l, n := binary.Uvarint(buf)
		if n <= 0 || l > uint64(len(buf)-n) {
			return nil, fmt.Errorf("%w: bad length of symbol %d", ErrCorrupt, i)
		}
		at := len(all) - len(buf) + n
		list[i] = all[at : at+int(l)]
		buf = buf[n+int(l):]
	}
	if len(buf) > 0 {
		return nil, fmt.Errorf("%w: unexpected bytes after the last symbol", ErrCorrupt)
	}
	return list, nil
}

// appendSymbols encodes a symbol section.
func appendSymbols(dst []byte, list []string, enc compress.Encoding) ([]byte, error) {
	var raw []byte
	for _, s := range list {
		raw = binary.AppendUvarint(raw, uint64(len(s)))
		raw = append(raw, s...)
	}
	dst = binary.AppendUvarint(dst, uint64(len(list)))
	return enc.AppendCompress(dst, raw)
}

// name returns symbol i sanitized to a label name. The caller has loaded the table and checked the bounds.
func (s *Symbols) name(i uint64) string {
	raw := s.strings[i]
	if validName(raw) {
		return raw
	}
	if v, ok := s.names.Load(raw); ok {
		return v.(string)
	}
	clean := cleanName(raw)
	s.names.Store(raw, clean)
	return clean
}

func validName(s string) bool {
	for i := range len(s) {
		c := s[i]
		if c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_' || c >= '0' && c <= '9' && i > 0 {
			continue
		}
		return false
	}
	return s != ""
}

// cleanName sanitizes a metadata name to a label name, as is done at ingest: an underscore for each sequence of invalid
// characters and underscores, key_ before a leading digit.
func cleanName(s string) string {
	if s == "" {
		return "_"
	}
	var b strings.Builder
	if s[0] >= '0' && s[0] <= '9' {
		b.WriteString("key_")
	}
	under := false
	for i := range len(s) {
		c := s[i]
		if c|0x20 >= 'a' && c|0x20 <= 'z' || c >= '0' && c <= '9' {
			b.WriteByte(c)
			under = false
		} else if !under {
			b.WriteByte('_')
			under = true
		}
	}
	return b.String()
}

// symbolTable interns the symbols of a chunk that is being built. It is append-only, so that a view of the first n strings
// stays valid while it grows. It is not safe for concurrent use, its views are.
type symbolTable struct {
	strings []string
	// slots is a hash table of indexes into strings plus one, at most three quarters full.
	slots []uint32
	// arena is the buffer that new strings are copied to. A full one is replaced, never moved.
	arena []byte
	bytes int
	// texts is the length of the strings together.
	texts int
	view  *Symbols
}

var tableSeed = maphash.MakeSeed()

// intern returns the symbol of s, which is copied if it is new.
func (t *symbolTable) intern(s string) uint32 {
	if 4*len(t.strings) >= 3*len(t.slots) {
		t.rehash()
	}
	at := t.slotOf(s)
	if t.slots[at] != 0 {
		return t.slots[at] - 1
	}
	t.strings = append(t.strings, t.copy(s))
	t.texts += len(s)
	t.slots[at] = uint32(len(t.strings))
	return uint32(len(t.strings) - 1)
}

// slotOf returns the slot that has the symbol of s, or that is free for it.
func (t *symbolTable) slotOf(s string) uint64 {
	mask := uint64(len(t.slots) - 1)
	at := maphash.String(tableSeed, s) & mask
	for t.slots[at] != 0 && t.strings[t.slots[at]-1] != s {
		at = (at + 1) & mask
	}
	return at
}

func (t *symbolTable) rehash() {
	t.slots = make([]uint32, max(16, 2*len(t.slots)))
	mask := uint64(len(t.slots) - 1)
	for i, s := range t.strings {
		at := maphash.String(tableSeed, s) & mask
		for t.slots[at] != 0 {
			at = (at + 1) & mask
		}
		t.slots[at] = uint32(i + 1)
	}
}

func (t *symbolTable) copy(s string) string {
	if s == "" {
		return ""
	}
	if cap(t.arena)-len(t.arena) < len(s) {
		size := max(min(max(128, t.bytes), 16<<10), len(s))
		t.arena = make([]byte, 0, size)
		t.bytes += size
	}
	begin := len(t.arena)
	t.arena = append(t.arena, s...)
	return unsafe.String(&t.arena[begin], len(s))
}

// symbols returns an immutable view of the table as it is now; nil if it is empty.
func (t *symbolTable) symbols() *Symbols {
	if t == nil || len(t.strings) == 0 {
		return nil
	}
	if t.view == nil || len(t.view.strings) != len(t.strings) {
		t.view = &Symbols{strings: t.strings[:len(t.strings):len(t.strings)], texts: t.texts}
	}
	return t.view
}

// memory returns how many bytes the table holds.
func (t *symbolTable) memory() int {
	if t == nil {
		return 0
	}
	return t.bytes + 16*cap(t.strings) + 4*cap(t.slots)
}
