package skipindex

import "unsafe"

// TextTest reports whether a text may be, or may contain, a line that a query wants. It takes the place of a Bloom
// filter for lines that are in memory and have none.
type TextTest func(text []byte) bool

// SetTextTest marks a predicate that consists of probes of Text, and gives it a test that holds for each line which the
// query wants.
func (d Predicate) SetTextTest(test TextTest) { d[0].textTest = test }

func (d Predicate) textTest() TextTest {
	if len(d) == 0 {
		return nil
	}
	return d[0].textTest
}

// TextMayContain reports whether a text may contain a line for which the predicates hold.
func TextMayContain(text []byte, predicates []Predicate) bool {
	for _, d := range predicates {
		if test := d.textTest(); test != nil && !test(text) {
			return false
		}
	}
	return true
}

// TextFilter is the Bloom filter of a text that has lines in any encoding which keeps their bytes. The bytes between
// the lines add needless keys but take none away, because a probe of Text allows for any bytes around its text. The
// filter knows nothing of metadata, and exists only in memory.
type TextFilter struct{ filter filter }

// NewTextFilter returns a filter of at most maxBytes.
func NewTextFilter(text []byte, bitsPerKey float64, maxBytes int) TextFilter {
	bd := builders.Get().(*builder)
	defer builders.Put(bd)
	bd.keys.reset(len(text))
	in := Input{Buf: text, Start: []uint32{0}, End: []uint32{uint32(len(text))}}
	return TextFilter{filter: bd.filterOf(&in, int64(len(text)), bitsPerKey, maxBytes)}
}

// MayContain reports whether the text may contain a line for which the predicates with a TextTest hold.
func (f *TextFilter) MayContain(predicates []Predicate) bool {
	for k, d := range predicates {
		if d.textTest() != nil && !f.filter.mayContain(predicates[k:k+1], nil) {
			return false
		}
	}
	return true
}

// Memory returns the size of the filter in bytes.
func (f *TextFilter) Memory() int { return int(unsafe.Sizeof(*f)) + f.filter.memory() }
