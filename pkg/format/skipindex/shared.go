package skipindex

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"logstore/internal/decbuf"
)

// sharedFront is the magic number and the version of a shared object.
const sharedFront = "LSSH\x03"

// sectionRowSize is the minimum size of a row in a table of contents: a tenant, two times and three lengths.
const sectionRowSize = 6

// Section describes the bundle of one tenant in a shared object.
type Section struct {
	Tenant string
	// First and Last are the starts of the first and the last chunk of the bundle in ms.
	First int64
	Last  int64
	// Bytes is the position of the bundle in the shared object.
	Bytes ByteRange
	BundleLayout
}

// EncodeShared returns a shared object: a table of contents, followed by the bundles. It also returns the size of the
// table of contents. The bundles must belong to different tenants, and none may be empty.
func EncodeShared(bundles []*BundleWriter) (data []byte, contentsSize int) {
	bundles = slices.SortedFunc(slices.Values(bundles), func(x, y *BundleWriter) int {
		return strings.Compare(x.Tenant, y.Tenant)
	})
	data = binary.AppendUvarint([]byte(sharedFront), uint64(len(bundles)))
	parts := make([][]byte, 1, len(bundles)+1)
	for _, w := range bundles {
		bundle, l := w.Bytes()
		parts = append(parts, bundle)
		data = decbuf.AppendString(data, w.Tenant)
		data = binary.AppendVarint(data, w.First())
		data = binary.AppendVarint(data, w.Last()-w.First())
		for _, n := range []int{
			l.Middle.From, l.Middle.Len(), len(bundle) - l.Middle.To, l.Fields,
			l.IDs.Directory, l.IDs.PageBits, l.IDs.PageSize,
		} {
			data = binary.AppendUvarint(data, uint64(n))
		}
	}
	parts[0] = binary.BigEndian.AppendUint32(data, sumOf(data))
	return slices.Concat(parts...), len(parts[0])
}

// OpenShared decodes the table of contents of a shared object of the given size. The sections are sorted by tenant.
func OpenShared(contents []byte, size int64) ([]Section, error) {
	end := len(contents) - 4
	front := string(contents[:min(len(sharedFront), max(end, 0))])
	if front != sharedFront || sumOf(contents[:end]) != binary.BigEndian.Uint32(contents[end:]) {
		return nil, fmt.Errorf("%w: a multi-tenant skip index bundle has an unknown version or a bad checksum",
			ErrCorrupt)
	}
	r := reader{decbuf.Buf{B: contents[len(sharedFront):end]}}
	sections := make([]Section, r.Count(sectionRowSize))
	at, valid := int64(len(contents)), true
	for i := range sections {
		s := &sections[i]
		s.Tenant = r.Text()
		s.First = r.Varint()
		s.Last = s.First + r.Varint()
		s.Middle.From = r.size(math.MaxInt32 / 4)
		s.Middle.To = s.Middle.From + r.size(math.MaxInt32/4)
		s.Bytes.From = int(at)
		at += int64(s.Middle.To + r.size(math.MaxInt32/4))
		s.Bytes.To = int(at)
		s.Fields = r.size(uint64(s.Middle.From))
		s.IDs.Directory = r.size(uint64(s.Middle.Len()))
		s.IDs.PageBits = r.size(maxPageBits)
		s.IDs.PageSize = r.size(uint64(s.Bytes.Len()-s.Middle.To) >> s.IDs.PageBits)
		valid = valid && s.IDs.Valid() && (i == 0 || sections[i-1].Tenant < s.Tenant)
	}
	if !r.Whole() || !valid || at != size || size > math.MaxInt32 {
		return nil, fmt.Errorf("%w: bad table of contents of a multi-tenant skip index bundle", ErrCorrupt)
	}
	return sections, nil
}
