//go:build linux || darwin

package logfile

import (
	"fmt"
	"os/user"
	"slices"

	"golang.org/x/sys/unix"
)

// The rights in a file's mode.
const (
	searchRight = 1
	readRight   = 4
)

// aclEntry is an entry of a POSIX access control list, as Linux encodes it.
type aclEntry struct {
	Tag    uint16
	Rights uint16
	ID     uint32
}

// The tags of the entries that the mode does not show.
const (
	aclUser      = 0x02
	aclFileGroup = 0x04
	aclGroup     = 0x08
)

// hasRight reports whether a user has a right to an open file, by the rules of acl(5).
func hasRight(uid uint32, fd int, right uint16) bool {
	var stat unix.Stat_t
	if unix.Fstat(fd, &stat) != nil {
		return false
	}
	if stat.Uid == uid {
		return true // The owner can give itself any right.
	}

	mode := uint16(stat.Mode & 0o777)
	// With an ACL, the mode's bits for the group limit all entries.
	masked := right & (mode >> 3)
	acl := readACL(fd)
	if acl == nil {
		acl = []aclEntry{{Tag: aclFileGroup, Rights: masked}}
	}

	inGroup := false
	for _, entry := range acl { // Users come before groups.
		granted := entry.Rights&masked != 0
		switch {
		case entry.Tag == aclUser && entry.ID == uid:
			return granted
		case entry.Tag == aclFileGroup && isMember(uid, stat.Gid), entry.Tag == aclGroup && isMember(uid, entry.ID):
			if granted {
				return true
			}
			inGroup = true
		}
	}
	return !inGroup && mode&right != 0
}

// isMember reports whether a user is in a group. A user whom the machine does not know is in no group.
func isMember(uid, gid uint32) bool {
	account, err := user.LookupId(fmt.Sprint(uid))
	if err != nil {
		return false
	}
	groups, _ := account.GroupIds() // The primary group still counts.
	return slices.Contains(append(groups, account.Gid), fmt.Sprint(gid))
}
