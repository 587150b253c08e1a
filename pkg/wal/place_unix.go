//go:build unix

package wal

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// placeOf returns a text that changes when the identity in a directory is replaced by a copy, and on Linux when the
// machine restarts. No program that copies files can choose their inode or their change time. What cannot be read
// counts as zero.
func placeOf(dir string) string {
	var identity, anchor unix.Stat_t
	_ = unix.Stat(filepath.Join(dir, IdentityFile), &identity)
	_ = unix.Stat(filepath.Join(dir, anchorFile), &anchor)
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return fmt.Sprint(identity.Dev, identity.Ino, anchor.Ctim.Nano(), string(boot))
}
