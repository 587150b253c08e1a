package wal

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// placeOf returns a text that changes when the identity in a directory is replaced by a copy.
func placeOf(dir string) string {
	anchor, err := os.Stat(filepath.Join(dir, anchorFile))
	if err != nil {
		return ""
	}
	return fmt.Sprint(anchor.Sys().(*syscall.Win32FileAttributeData).CreationTime)
}
