package diskbudget

import "syscall"

// InMemory reports whether the files of an existing directory take memory that the system cannot reclaim.
func InMemory(dir string) bool {
	const tmpfsMagic, ramfsMagic = 0x01021994, 0x858458f6
	var s syscall.Statfs_t
	return syscall.Statfs(dir, &s) == nil && (uint32(s.Type) == tmpfsMagic || uint32(s.Type) == ramfsMagic)
}
