package chunk

// IndexSize returns the size of a chunk in units of 1024 bytes, rounded to the nearest, and the number of its entries,
// as in the tsdb index: the lines, 8 bytes for each pair of metadata, and each name and value of metadata once. The
// size is 0 for chunks of versions 1 and 2, which do not have it.
func (c *Chunk) IndexSize() (kb, entries uint32) {
	size := 0
	for i := range c.Blocks {
		size += c.Blocks[i].Size
	}
	size += c.Texts()
	return uint32((size + 512) / 1024), uint32(c.Entries())
}

// Texts returns the length of all names and values of metadata, each counted once. A corrupt table is empty.
func (c *Chunk) Texts() int {
	n := 0
	var last *Symbols
	for i := range c.Blocks {
		s := c.Blocks[i].Symbols
		if s == nil || s == last || s.Len() == 0 {
			continue
		}
		n += s.texts
		if last != nil && s.continues(last) {
			n -= last.texts
		}
		last = s
	}
	return n
}

// continues reports whether the table is a later view of the same growing table.
func (s *Symbols) continues(earlier *Symbols) bool {
	n := len(earlier.strings)
	return n <= len(s.strings) && s.strings[0] == earlier.strings[0] && s.strings[n-1] == earlier.strings[n-1]
}
