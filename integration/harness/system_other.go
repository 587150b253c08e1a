//go:build !linux

package harness

import (
	"errors"
	"syscall"
	"testing"
)

// diesWithParent returns empty attributes, because this system cannot tie a process to its parent.
func diesWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{} }

// unshareNetwork does nothing, because this system has no namespaces.
func unshareNetwork(*syscall.SysProcAttr) {}

// MountDisk fails, because this system has no tmpfs.
func MountDisk(testing.TB, string, string) error { return errors.ErrUnsupported }

// ResizeDisk fails, because this system has no tmpfs.
func ResizeDisk(string, string) error { return errors.ErrUnsupported }
