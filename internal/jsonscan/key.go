package jsonscan

// vectorBytes is the size of a vector register.
const vectorBytes = 32

// Key is a key of the objects at one place in a series of documents. Log lines repeat the order of their keys, so a Key
// remembers the keys that have followed it. The zero value stands for the beginning of an object.
type Key struct {
	// Index is for the caller.
	Index int

	name string
	// next has the two latest successors.
	next [2]*Key
	// text is the quoted name with its colon, and size is its length. size is 0 if SkipFields must stop at the key.
	text [vectorBytes]byte
	size int
	// objects is set if SkipFields may also skip an object under the key.
	objects bool
}

// NewKey returns a key. name is the text between its quotes.
func NewKey(name string, index int) Key { return Key{Index: index, name: name} }

// Ignore lets SkipFields skip the values of the key. It skips those that are objects only if objects is set.
func (k *Key) Ignore(objects bool) {
	if text := `"` + k.name + `":`; len(text) <= vectorBytes {
		k.size = copy(k.text[:], text)
		k.objects = objects
	}
}

// Successor returns the key whose name begins at i, and the index of its closing quote, if that key has followed k
// before. Otherwise it returns nil.
func (k *Key) Successor(b []byte, i int) (next *Key, end int) {
	for _, next := range &k.next {
		if next == nil {
			break
		}
		if end := i + len(next.name); end < len(b) && b[end] == '"' && string(b[i:end]) == next.name {
			return next, end
		}
	}
	return nil, 0
}

// Precede records a successor that Successor did not know.
func (k *Key) Precede(next *Key) { k.next = [2]*Key{next, k.next[0]} }

// MaySkip reports whether a call of SkipFields is worthwhile. It never is without vector instructions.
func (k *Key) MaySkip() bool {
	return Vectors && k.next[0] != nil && (k.next[0].size > 0 || k.next[1] != nil && k.next[1].size > 0)
}

// SkipFields skips the fields from index i on, as long as each has an ignored key that is a successor of the previous
// one. It returns their number, the last of their keys, and the index behind its value. It may stop at any field, and
// stops at each one that is not written in the usual way. MaySkip must be true.
func (k *Key) SkipFields(b []byte, i int) (fields int, last *Key, end int) {
	return skipFields(b, i, k)
}
