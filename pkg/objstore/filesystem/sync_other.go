//go:build !linux

package filesystem

import "errors"

// syncFilesystem fails, because this system has no call that flushes one file system and waits for it.
func syncFilesystem(string) error { return errors.ErrUnsupported }
