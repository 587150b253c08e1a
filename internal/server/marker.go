package server

import (
	"errors"
	"io/fs"
	"os"

	"logstore/internal/atomicfile"
)

// ShutdownMarker is the path of a file that marks the next stop as the last one.
type ShutdownMarker string

// Get reports whether the marker is set.
func (m ShutdownMarker) Get() (bool, error) {
	_, err := os.Stat(string(m))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// Set sets or removes the marker.
func (m ShutdownMarker) Set(set bool) error {
	if set {
		return atomicfile.Replace(string(m), []byte("1\n"), 0o640)
	}
	err := os.Remove(string(m))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
