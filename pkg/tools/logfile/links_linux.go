package logfile

import (
	"encoding/binary"
	"fmt"

	"golang.org/x/sys/unix"
)

// searchOnly opens a directory to look up names in it.
const searchOnly = unix.O_PATH

// checksLinks is true for all users, since a group or a capability can give a shipper more rights, too.
func checksLinks() bool { return true }

// hasMagicLinks reports whether a directory belongs to /proc, whose links do not lead where their texts say.
func hasMagicLinks(dir int) bool {
	var system unix.Statfs_t
	return unix.Fstatfs(dir, &system) == nil && system.Type == unix.PROC_SUPER_MAGIC
}

// readACL returns the access control list of an open file, or nil if it has none.
func readACL(fd int) []aclEntry {
	const name, versionSize, entrySize = "system.posix_acl_access", 4, 8
	path := fmt.Sprint("/proc/self/fd/", fd) // Fgetxattr does not take a descriptor of O_PATH.
	size, err := unix.Getxattr(path, name, nil)
	if err != nil || size <= versionSize {
		return nil
	}

	// If the list changes meanwhile, the entries stay zero and grant nothing.
	acl, text := make([]aclEntry, size/entrySize), make([]byte, size)
	if _, err := unix.Getxattr(path, name, text); err == nil {
		_, _ = binary.Decode(text[versionSize:], binary.LittleEndian, acl)
	}
	return acl
}
