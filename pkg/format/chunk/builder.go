package chunk

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unsafe"

	"logstore/pkg/model"
)

// Builder is the growing chunk of one stream: closed blocks, and a head block that new entries are appended to.
//
// It is not safe for concurrent use: the stream's lock guards it. What Chunk and Cut return may be read without that
// lock, because appended bytes never change: the head block only writes behind the part that readers have, and a buffer
// that readers may have is never reused.
//
// The life of a block: Append fills the head block; Cut closes it and returns it uncompressed; Seal compresses it, in
// any goroutine and without the lock; Replace stores the result.
type Builder struct {
	head   head
	blocks []Block
	table  *symbolTable
	// refs are the symbols of the last entry with metadata, name and value in turn.
	refs []uint32
	// min, max, entries, size and bytes are sums over the closed blocks.
	min, max             int64
	entries, size, bytes int
}

// The limits of one append. A block accepts entries only while it is below a half of MaxBlockBytes, so it never exceeds
// that.
const (
	maxBatch = MaxBlockBytes / 8
	maxPairs = MaxBlockBytes / 128
)

// NewBuilder returns an empty builder. With Version4 every block has the layout with metadata, with Version3 those from
// the first entry with metadata on. Marshal chooses the version for the whole chunk.
func NewBuilder(version byte) *Builder {
	return &Builder{head: newHead(version >= Version4), min: math.MaxInt64, max: math.MinInt64}
}

// Append adds an entry, in any order of timestamps. Line and metadata are copied. The metadata is stored sorted by
// name.
func (b *Builder) Append(ts int64, line []byte, metadata []model.Pair) error {
	if len(line) > maxBatch || len(metadata) > maxPairs {
		return fmt.Errorf("%w: line of %d bytes with %d metadata pairs", ErrTooLarge, len(line), len(metadata))
	}
	if len(b.head.buf) > MaxBlockBytes/2 {
		b.Cut()
	}
	if len(metadata) == 0 {
		b.head.append(ts, line, nil)
		return nil
	}
	if b.table == nil {
		b.table = new(symbolTable)
	}
	if !b.head.pairs {
		b.Cut()
		b.head.recycle()
		b.head = newHead(true)
	}
	if !b.hasLastNames(metadata) && !slices.IsSortedFunc(metadata, byName) {
		metadata = slices.Clone(metadata)
		slices.SortStableFunc(metadata, byName)
	}
	b.intern(metadata)
	b.head.append(ts, line, b.refs)
	return nil
}

func byName(x, y model.Pair) int { return strings.Compare(x.Name, y.Name) }

// hasLastNames reports whether metadata has the names of the last entry, which are sorted.
func (b *Builder) hasLastNames(metadata []model.Pair) bool {
	if len(b.refs) != 2*len(metadata) {
		return false
	}
	for i := range metadata {
		if metadata[i].Name != b.table.strings[b.refs[2*i]] {
			return false
		}
	}
	return true
}

// intern sets refs to the symbols of sorted metadata. Most texts are those of the last entry, and need no hash.
func (b *Builder) intern(metadata []model.Pair) {
	last, t := b.refs, b.table
	b.refs = slices.Grow(last[:0], 2*len(metadata))[:2*len(metadata)]
	for i := range metadata {
		for k, text := range [...]string{metadata[i].Name, metadata[i].Value} {
			if at := 2*i + k; at < len(last) && t.strings[last[at]] == text {
				b.refs[at] = last[at]
			} else {
				b.refs[at] = t.intern(text)
			}
		}
	}
}

// AppendEncoded adds a batch of entries that AppendEntry encoded; the bytes are copied. If one of them is invalid, none
// is added.
func (b *Builder) AppendEncoded(batch []byte) error {
	if len(batch) > maxBatch {
		return fmt.Errorf("%w: batch of %d bytes", ErrTooLarge, len(batch))
	}
	if len(b.head.buf) > MaxBlockBytes/2 {
		b.Cut()
	}
	return b.head.appendEncoded(batch)
}

// HeadEntries returns the number of entries in the head block.
func (b *Builder) HeadEntries() int { return b.head.entries }

// HeadSize returns the size of the head block, as Block.Size counts it. The caller cuts the block when it reaches its
// block size.
func (b *Builder) HeadSize() int { return b.head.size }

// HeadBytes returns the encoded entries of the head block. They are valid until the builder is changed.
func (b *Builder) HeadBytes() []byte { return b.head.buf }

// HasSymbol reports whether a test holds for some name or value of the chunk's metadata. The test must not change it.
func (b *Builder) HasSymbol(test func(symbol []byte) bool) bool {
	return b.table != nil && slices.ContainsFunc(b.table.strings, func(s string) bool {
		return test(unsafe.Slice(unsafe.StringData(s), len(s)))
	})
}

// HasText reports whether a text is a name or a value of the chunk's metadata.
func (b *Builder) HasText(text string) bool {
	return b.table != nil && b.table.slots[b.table.slotOf(text)] != 0
}

// HeadBounds returns the time range of the head block, both inclusive. If it is empty, first is after last.
func (b *Builder) HeadBounds() (first, last int64) { return b.head.min, b.head.max }

// Entries returns the number of entries in the chunk.
func (b *Builder) Entries() int { return b.entries + b.head.entries }

// Size returns the number of uncompressed bytes in the chunk.
func (b *Builder) Size() int { return b.size + b.head.size }

// Memory returns the number of bytes that the builder holds.
func (b *Builder) Memory() int {
	const block, self = 160, 256
	return self + cap(b.head.buf) + b.bytes + block*cap(b.blocks) + 4*cap(b.refs) + b.table.memory()
}

// Blocks returns the number of closed blocks.
func (b *Builder) Blocks() int { return len(b.blocks) }

// Sealed returns the compressed and the uncompressed size of those of the first n blocks that are compressed.
func (b *Builder) Sealed(n int) (stored, plain int) {
	for i := range b.blocks[:min(max(n, 0), len(b.blocks))] {
		if k := &b.blocks[i]; !k.raw {
			stored, plain = stored+len(k.data), plain+k.Size
		}
	}
	return stored, plain
}

// Bounds returns the time range of the entries in nanoseconds, both inclusive. ok is false if there is none.
func (b *Builder) Bounds() (first, last int64, ok bool) {
	return min(b.min, b.head.min), max(b.max, b.head.max), b.Entries() > 0
}

// Cut closes the head block. It returns its index among the closed blocks, and the block, for Seal. ok is false if the
// head block is empty.
func (b *Builder) Cut() (index int, raw Block, ok bool) {
	if b.head.entries == 0 {
		return 0, Block{}, false
	}
	raw = b.head.block(b.symbolsOf(b.head.pairs))
	raw.shared = b.head.shared
	b.blocks = append(b.blocks, raw)
	b.min, b.max = min(b.min, raw.MinTime), max(b.max, raw.MaxTime)
	b.entries, b.size, b.bytes = b.entries+raw.Entries, b.size+raw.Size, b.bytes+len(raw.data)
	b.head = newHead(b.head.pairs)
	return len(b.blocks) - 1, raw, true
}

// Reserve makes room for n bytes in the head block, which avoids repeated growth.
func (b *Builder) Reserve(n int) { b.head.reserve(n) }

func (b *Builder) symbolsOf(pairs bool) *Symbols {
	if !pairs {
		return nil
	}
	return b.table.symbols()
}

// Replace replaces a closed block by its sealed version. It reuses the memory of the old one unless a reader may hold
// it, so the caller must not use the block that Cut returned any more.
func (b *Builder) Replace(index int, sealed Block) {
	old := b.blocks[index]
	b.blocks[index] = sealed
	b.bytes += len(sealed.data) - len(old.data)
	b.size += sealed.Size - old.Size
	b.entries += sealed.Entries - old.Entries
	if old.raw && !old.shared {
		buffers.Put(old.data)
	}
}

// Chunk returns a snapshot of the chunk, with the head block. It may be read while the builder is being appended to.
// The caller sets Tenant and Fingerprint.
func (b *Builder) Chunk() *Chunk {
	c := &Chunk{Blocks: make([]Block, 0, len(b.blocks)+1)}
	for i := range b.blocks {
		b.blocks[i].shared = true
		// One view for all, so that the shorter tables of earlier blocks can be freed.
		b.blocks[i].Symbols = b.symbolsOf(b.blocks[i].pairs)
	}
	c.Blocks = append(c.Blocks, b.blocks...)
	if b.head.entries > 0 {
		b.head.shared = true
		c.Blocks = append(c.Blocks, b.head.block(b.symbolsOf(b.head.pairs)))
	}
	if first, last, ok := b.Bounds(); ok {
		c.From, c.Through = roundBounds(first, last)
	}
	return c
}

// roundBounds converts nanoseconds to milliseconds, the first rounded down, the last up.
func roundBounds(first, last int64) (from, through int64) {
	const ms = 1_000_000
	from, through = first/ms, last/ms
	if first%ms < 0 {
		from--
	}
	if last%ms > 0 {
		through++
	}
	return from, through
}
