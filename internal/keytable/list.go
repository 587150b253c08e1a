package keytable

// pageSize is the number of items in a page.
const pageSize = 1024

// List is a slice that grows page by page, so that its items are not copied. Its zero value is empty.
type List[T any] struct {
	pages [][]T
	n     int
}

// Len returns the number of items.
func (l *List[T]) Len() int { return l.n }

// At returns item i. The pointer is valid until the next Append.
func (l *List[T]) At(i int) *T { return &l.pages[uint(i)/pageSize][uint(i)%pageSize] }

// Append adds an item.
func (l *List[T]) Append(v T) {
	if l.n%pageSize == 0 {
		// The first page starts empty, since most lists are short.
		l.pages = append(l.pages, make([]T, 0, min(l.n, pageSize)))
	}
	last := &l.pages[len(l.pages)-1]
	*last = append(*last, v)
	l.n++
}
