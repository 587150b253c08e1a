package logfile

import "golang.org/x/sys/unix"

// searchOnly opens a directory to look up names in it. Here that takes the right to list the directory.
const searchOnly = unix.O_RDONLY

// checksLinks is true only for root, since other users cannot open each directory that they may search.
func checksLinks() bool { return unix.Geteuid() == 0 }

func hasMagicLinks(int) bool { return false }

func readACL(int) []aclEntry { return nil }
