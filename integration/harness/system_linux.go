package harness

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// diesWithParent returns the attributes of a process that the kernel kills when the thread that started it exits.
func diesWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// unshareNetwork adds a network namespace to the attributes, and for an ordinary user a user namespace.
func unshareNetwork(attr *syscall.SysProcAttr) {
	attr.Cloneflags = syscall.CLONE_NEWNET
	if os.Getuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}
}

// MountDisk mounts a disk in memory on a directory until the test ends. The size is in bytes, or has a unit, as in 2m.
// MountDisk fails if the machine does not permit mounts.
func MountDisk(t testing.TB, dir, size string) error {
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		return err
	}
	t.Cleanup(func() { require.NoError(t, syscall.Unmount(dir, syscall.MNT_DETACH)) })
	return nil
}

// ResizeDisk changes the size of a disk that MountDisk has mounted.
func ResizeDisk(dir, size string) error {
	return syscall.Mount("tmpfs", dir, "tmpfs", syscall.MS_REMOUNT, "size="+size)
}
