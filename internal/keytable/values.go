package keytable

import "encoding/binary"

// The key of a group is a list of values. An empty value is a zero byte. Any other value follows its length plus one,
// which is a varint. Keys exist only in memory, so the functions that read them do not validate them.

// AppendValue appends a value to a key.
func AppendValue[T string | []byte](key []byte, value T) []byte {
	if len(value) == 0 {
		return append(key, 0)
	}
	return append(binary.AppendUvarint(key, uint64(len(value))+1), value...)
}

// CutValue returns the first value of a key, and the rest of the key.
func CutValue(key []byte) (value, rest []byte) {
	size, n := binary.Uvarint(key)
	end := n + max(int(size), 1) - 1
	return key[n:end], key[end:]
}

// Around returns value i of a key, and the parts of the key before and after it.
func Around(key []byte, i int) (before, value, after []byte) {
	for after = key; i >= 0; i-- {
		before = key[:len(key)-len(after)]
		value, after = CutValue(after)
	}
	return before, value, after
}
