package filesystem

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/cespare/xxhash/v2"
)

// A process that is killed while it writes an object leaves a temporary file with the contents of that object. The name
// of the temporary file follows from the key, so that Delete finds the file without reading the directory.

// abandonedAfter is the age from which Delete takes a temporary file for the remains of a crash.
const abandonedAfter = time.Minute

// tempOf returns the usual temporary file of an object's file.
func tempOf(path string) string {
	dir, name := filepath.Split(path)
	return fmt.Sprintf("%s%s%016x", dir, tempPrefix, xxhash.Sum64String(name))
}

// createTemp creates the temporary file of an object, under a unique name if another writer has the usual one.
func (b *Bucket) createTemp(path string) (*os.File, error) {
	temp, dir := tempOf(path), filepath.Dir(path)
	file, err := b.create(temp, dir)
	if errors.Is(err, fs.ErrExist) {
		return b.create(fmt.Sprintf("%s-%x-%x", temp, b.run, b.temps.Add(1)), dir)
	}
	return file, err
}

// removeAbandoned removes what an interrupted write has left of an object.
func removeAbandoned(path string) {
	temp := tempOf(path)
	if info, err := os.Lstat(temp); err == nil && time.Since(info.ModTime()) > abandonedAfter {
		_ = os.Remove(temp) // It is no object, so its removal must not fail that of the object.
	}
}
