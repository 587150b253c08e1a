package boltindex

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"

	"github.com/prometheus/prometheus/tsdb/fileutil"
)

const (
	minPageSize = 1 << 10
	maxPageSize = 16 << 20
	// maxDepth is far above the depth of a file of any size.
	maxDepth = 24
)

// Check walks all pages of a table file and returns the first fault on which bbolt would panic or loop: bad meta pages,
// page numbers beyond the end, loops, elements outside of their page, keys out of order.
func Check(path string) (err error) {
	defer Guard(path, &err)()
	info, err := os.Stat(path)
	if err != nil {
		return fmt.Errorf("cannot check index file %s: %w", path, err)
	}
	if info.Size() == 0 {
		return fmt.Errorf("cannot check index file %s: %w: it is empty", path, ErrCorrupt) // nothing to map
	}
	f, err := fileutil.OpenMmapFile(path)
	if err != nil {
		return fmt.Errorf("cannot check index file %s: %w", path, err)
	}
	defer func() { _ = f.Close() }() // nothing was written
	if err := check(f.Bytes()); err != nil {
		return fmt.Errorf("cannot check index file %s: %w", path, err)
	}
	return nil
}

// check is Check for the bytes of a file.
func check(b []byte) error {
	m, err := findMeta(b)
	if err != nil {
		return err
	}
	if m.pages > uint64(len(b))/uint64(m.pageSize) {
		return fmt.Errorf("%w: the file has only %d bytes, but its header declares %d pages of %d bytes",
			ErrCorrupt, len(b), m.pages, m.pageSize)
	}
	if err := checkSum(b, m); err != nil {
		return err
	}
	c := &checker{b: b, pageSize: uint64(m.pageSize), pages: m.pages, seen: make([]uint64, m.pages/64+1)}
	return c.tree(m.root, 0, keyRange{}, true)
}

// findMeta returns the valid meta page with the greater transaction ID.
func findMeta(b []byte) (meta, error) {
	first, err := metaAt(b, 0)
	if err == nil {
		second, err := metaAt(b, int(first.pageSize))
		switch {
		case err != nil || second.tx <= first.tx:
			return first, nil
		case second.pageSize != first.pageSize:
			return meta{}, fmt.Errorf("%w: the two meta pages disagree on the page size: %d and %d",
				ErrCorrupt, first.pageSize, second.pageSize)
		}
		return second, nil
	}
	for at := minPageSize; at <= maxPageSize; at *= 2 {
		if m, err := metaAt(b, at); err == nil && int(m.pageSize) == at {
			return m, nil
		}
	}
	return meta{}, err
}

func metaAt(b []byte, at int) (meta, error) {
	m, err := readMeta(b[min(at, len(b)):])
	if err != nil {
		return meta{}, err
	}
	switch {
	case m.pageSize < minPageSize || m.pageSize > maxPageSize || m.pageSize&(m.pageSize-1) != 0:
		return meta{}, fmt.Errorf("%w: invalid page size %d", ErrCorrupt, m.pageSize)
	case m.pages < 3:
		return meta{}, fmt.Errorf("%w: invalid page count %d", ErrCorrupt, m.pages)
	}
	return m, nil
}

// checkSum compares the pages of a file that a Builder wrote with their checksum. Files written by bbolt have none.
func checkSum(b []byte, m meta) error {
	if m.tx > lastBuilt || m.pageSize != buildPageSize || m.pages < firstPage {
		return nil
	}
	if want, ok := readSum(b[2*buildPageSize:]); ok && crc32.Checksum(b[firstPage*buildPageSize:m.pages*buildPageSize], castagnoli) != want {
		return fmt.Errorf("%w: bad checksum", ErrCorrupt)
	}
	return nil
}

// checker walks a file once.
type checker struct {
	b               []byte
	pageSize, pages uint64
	seen            []uint64
}

// keyRange bounds the keys of a subtree: at least low, and less than high unless that is nil.
type keyRange struct{ low, high []byte }

// tree checks a root page and all pages below it. buckets is set in the tree of the buckets' names.
func (c *checker) tree(id uint64, depth int, within keyRange, buckets bool) error {
	if depth >= maxDepth {
		return fmt.Errorf("%w: the tree is deeper than %d pages", ErrCorrupt, maxDepth)
	}
	page, h, err := c.page(id)
	if err != nil {
		return err
	}
	leaf := h.flags == flagLeaf
	if !leaf && h.flags != flagBranch {
		return fmt.Errorf("%w: page %d has flags %#x, neither leaf nor branch", ErrCorrupt, id, h.flags)
	}
	if !leaf && h.count == 0 {
		return fmt.Errorf("%w: branch page %d is empty", ErrCorrupt, id)
	}
	if err := checkElements(page, leaf, int(h.count), within); err != nil {
		return fmt.Errorf("page %d: %w", id, err)
	}
	switch {
	case !leaf:
		return c.children(page, int(h.count), depth, within, buckets)
	case buckets:
		return c.buckets(page, int(h.count), depth)
	}
	return nil
}

// page returns a page with its overflow.
func (c *checker) page(id uint64) ([]byte, pageHeader, error) {
	if id < 2 || id >= c.pages {
		return nil, pageHeader{}, fmt.Errorf("%w: page %d is out of range (the file has %d pages)",
			ErrCorrupt, id, c.pages)
	}
	buf := c.b[id*c.pageSize : c.pages*c.pageSize]
	h := readPageHeader(buf)
	end := id + uint64(h.overflow) + 1
	switch {
	case h.id != id:
		return nil, pageHeader{}, fmt.Errorf("%w: the header of page %d contains the wrong page ID, %d",
			ErrCorrupt, id, h.id)
	case end > c.pages:
		return nil, pageHeader{}, fmt.Errorf("%w: page %d and its overflow (length %d) extend past the last page",
			ErrCorrupt, id, h.overflow)
	}
	for p := id; p < end; p++ {
		if c.seen[p/64]&(1<<(p%64)) != 0 {
			return nil, pageHeader{}, fmt.Errorf("%w: page %d is used twice", ErrCorrupt, p)
		}
		c.seen[p/64] |= 1 << (p % 64)
	}
	return buf[:(end-id)*c.pageSize], h, nil
}

// checkElements checks the bounds and the order of a page's keys.
func checkElements(page []byte, leaf bool, count int, within keyRange) error {
	var last []byte
	for i := range count {
		var e element
		if err := e.read(page, leaf, i); err != nil {
			return err
		}
		switch {
		case i > 0 && bytes.Compare(last, e.key) >= 0:
			return fmt.Errorf("%w: key %d is out of order", ErrCorrupt, i)
		case i == 0 && leaf && bytes.Compare(e.key, within.low) < 0:
			return fmt.Errorf("%w: the page's first key is below the key range that its parent page allows", ErrCorrupt)
		}
		last = e.key
	}
	if within.high != nil && bytes.Compare(last, within.high) >= 0 {
		return fmt.Errorf("%w: the page's last key is above the key range that its parent page allows", ErrCorrupt)
	}
	return nil
}

func (c *checker) children(page []byte, count, depth int, within keyRange, buckets bool) error {
	for i := range count {
		var e element
		if err := e.read(page, false, i); err != nil {
			return err
		}
		below := keyRange{low: e.key, high: within.high}
		if i == 0 {
			below.low = within.low
		}
		if i+1 < count {
			var next element
			if err := next.read(page, false, i+1); err != nil {
				return err
			}
			below.high = next.key
		}
		if err := c.tree(e.child, depth+1, below, buckets); err != nil {
			return err
		}
	}
	return nil
}

// buckets checks the trees of the buckets that a page names.
func (c *checker) buckets(page []byte, count, depth int) error {
	for i := range count {
		var e element
		if err := e.read(page, true, i); err != nil {
			return err
		}
		if !e.bucket {
			return fmt.Errorf("%w: the top-level key %q is not a BoltDB bucket", ErrCorrupt, e.key)
		}
		if len(e.value) < bucketSize {
			return fmt.Errorf("%w: the header of bucket %q is truncated", ErrCorrupt, e.key)
		}
		var err error
		if root := binary.LittleEndian.Uint64(e.value); root != 0 {
			err = c.tree(root, depth+1, keyRange{}, false)
		} else {
			err = checkInline(e.value[bucketSize:])
		}
		if err != nil {
			return fmt.Errorf("bucket %q: %w", e.key, err)
		}
	}
	return nil
}

// checkInline checks an inline bucket, whose only page is in the value.
func checkInline(page []byte) error {
	if len(page) < pageHeaderSize {
		return fmt.Errorf("%w: inline page is truncated", ErrCorrupt)
	}
	h := readPageHeader(page)
	if h.flags != flagLeaf {
		return fmt.Errorf("%w: an inline page is not a leaf page (its flags are %#x)", ErrCorrupt, h.flags)
	}
	return checkElements(page, true, int(h.count), keyRange{})
}
