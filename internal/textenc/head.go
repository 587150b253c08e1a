package textenc

import (
	"io"
	"os"
	"path/filepath"
)

// Head returns the first n bytes of a file, fewer if it is shorter, and none if it is no regular file or cannot be read.
func Head(path string, n int) []byte {
	path = filepath.Clean(path)
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, int64(n)))
	if err != nil {
		return nil
	}
	return text
}
