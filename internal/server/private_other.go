//go:build !unix

package server

import "io/fs"

// ownsFiles is true if files have a user and modes.
const ownsFiles = false

func setUmask(int) {}

func own(fs.FileInfo) bool { return true }

// MayWrite returns nil: it is not implemented here.
func MayWrite(string) error { return nil }
