package objstore

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"unicode/utf8"
)

// ErrBadKey is returned for a key that not every bucket could hold, or that would lead out of a directory.
var ErrBadKey = errors.New("bad object key")

// maxKeyLength is S3's limit in bytes.
const maxKeyLength = 1024

// CheckKey accepts the same keys for every implementation, so that what works in a test works in S3 and in a directory:
// UTF-8 names joined by single slashes, none of them empty, "." or "..", without control characters.
func CheckKey(key string) error {
	switch {
	case key == "":
		return fmt.Errorf("%w: it is empty", ErrBadKey)
	case len(key) > maxKeyLength:
		return fmt.Errorf("%w: %.40q... has %d bytes, at most %d are allowed", ErrBadKey, key, len(key), maxKeyLength)
	case !utf8.ValidString(key):
		return fmt.Errorf("%w: %q is not UTF-8", ErrBadKey, key)
	}
	for name := range strings.SplitSeq(key, "/") {
		if !ValidName(name) {
			return fmt.Errorf("%w: %q contains the invalid path segment %q", ErrBadKey, key, name)
		}
	}
	return nil
}

// ValidName reports whether a key may hold the name between slashes. U+FFFE and U+FFFF cannot be written in XML, in
// which S3 lists its keys.
func ValidName(name string) bool {
	return name != "" && name != "." && name != ".." &&
		!strings.ContainsFunc(name, func(r rune) bool { return r < 0x20 || r == 0x7f || r == 0xfffe || r == 0xffff })
}

// PossiblePrefix reports whether any key may begin with prefix.
func PossiblePrefix(prefix string) bool {
	dir, _ := path.Split(prefix)
	return dir == "" || CheckKey(dir[:len(dir)-1]) == nil
}
