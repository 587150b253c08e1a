package jsonscan

import "slices"

// Selector finds some fields in a series of objects, and skips the others with vector instructions. It is not safe for
// concurrent use.
type Selector struct {
	// Names are the wanted fields. They must not change after the first call of Each.
	Names []string

	keys map[string]*Key
	// begin precedes the first key of an object, and other stands for all keys that cannot be skipped.
	begin    Key
	other    Key
	previous *Key
}

// maxKeys bounds the keys that a Selector remembers.
const maxKeys = 256

// Each is the function Each, but it may leave out fields that are not wanted. f must not use the Selector.
func (s *Selector) Each(b []byte, f func(name, value []byte) bool) {
	if !Vectors {
		Each(b, f)
		return
	}
	s.previous = &s.begin
	each(b, s, f)
}

// skip returns the index behind the unwanted fields at i and their comma. If it returns i, the caller reads one field.
func (s *Selector) skip(b []byte, i int) int {
	if b[i] != '"' {
		return i
	}

	if s.previous.MaySkip() {
		if fields, last, end := s.previous.SkipFields(b, i); fields > 0 {
			s.previous = last
			if end = Blanks(b, end); end < len(b) && b[end] == ',' {
				end = Blanks(b, end+1)
			}
			return end
		}
	}

	next, _ := s.previous.Successor(b, i+1)
	if next == nil {
		next = s.learn(b, i+1)
	}
	s.previous = next
	return i
}

// learn returns the key whose name begins at i, and makes it a successor of the previous key.
func (s *Selector) learn(b []byte, i int) *Key {
	end, escaped := StringEnd(b, i)
	if end < 0 || escaped || end-i > vectorBytes {
		return &s.other
	}

	k := s.keys[string(b[i:end])]
	if k == nil {
		if len(s.keys) == maxKeys {
			return &s.other
		}
		if s.keys == nil {
			s.keys = map[string]*Key{}
		}
		k = &Key{name: string(b[i:end])}
		s.keys[k.name] = k
		if !slices.Contains(s.Names, k.name) {
			k.Ignore(true)
		}
	}
	s.previous.Precede(k)
	return k
}
