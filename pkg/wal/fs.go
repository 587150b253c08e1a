package wal

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"logstore/internal/atomicfile"
)

// FS is the part of a file system that a log needs. Tests replace OS with one that fails.
type FS interface {
	// MkdirAll creates the directory and those above it.
	MkdirAll(dir string) error
	// List returns the regular files of the directory.
	List(dir string) ([]FileInfo, error)
	// Open opens a file for reading. It can be read after it was removed, until it is closed.
	Open(name string) (ReadOnlyFile, error)
	// Create creates a file for writing, and truncates an existing one.
	Create(name string) (File, error)
	// Truncate cuts a file to size bytes.
	Truncate(name string, size int64) error
	// Remove deletes a file.
	Remove(name string) error
	// SyncFile syncs a file, no matter who has written it.
	SyncFile(name string) error
	// SyncDir syncs a directory, so that the names of new files are durable.
	SyncDir(dir string) error
}

// FileInfo is a file's name without its directory, and its size.
type FileInfo struct {
	Name string
	Size int64
}

// ReadOnlyFile is a file opened for reading, in order or at random offsets.
type ReadOnlyFile interface {
	io.ReadCloser
	io.ReaderAt
}

// File is a segment opened for writing.
type File interface {
	// WriteAt writes all of p at the offset or returns an error; what a failed call left behind is undefined.
	WriteAt(p []byte, off int64) (int, error)
	Truncate(size int64) error
	Sync() error
	Close() error
	// InPlace reports whether the name of the file still leads to it, and the file has at least size bytes.
	InPlace(size int64) bool
}

// OS is the operating system's file system.
var OS FS = osFS{}

type osFS struct{}

func (osFS) MkdirAll(dir string) error { return os.MkdirAll(dir, 0o755) }

func (osFS) List(dir string) ([]FileInfo, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var infos []FileInfo
	for _, e := range entries {
		if !e.Type().IsRegular() {
			continue
		}
		info, err := e.Info()
		if errors.Is(err, os.ErrNotExist) {
			continue // It was removed after the listing.
		}
		if err != nil {
			return nil, err
		}
		infos = append(infos, FileInfo{Name: e.Name(), Size: info.Size()})
	}
	return infos, nil
}

func (osFS) Open(name string) (ReadOnlyFile, error) { return os.Open(filepath.Clean(name)) }

func (osFS) Create(name string) (File, error) {
	f, err := os.OpenFile(filepath.Clean(name), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	return newOSFile(f), nil
}

func (osFS) Truncate(name string, size int64) error { return os.Truncate(name, size) }

func (osFS) SyncFile(name string) error {
	f, err := os.OpenFile(filepath.Clean(name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func (osFS) SyncDir(dir string) error { return atomicfile.SyncDir(dir) }

func (osFS) Remove(name string) error { return os.Remove(name) }
