// Package backup writes snapshots of a store to a directory or a bucket, and lists, verifies and restores them. It has
// the work of the commands `backup` and `restore`; package admin has their flags and their output.
// pkg/format/snapshot/FORMAT.md describes the objects.
//
// Terms:
//
//   - Set: a directory or bucket with the snapshots of one store, and the chunks that these share.
//   - inventory: the chunks of a Set by day, with what a run knows about each. It is the only thing that a backup keeps
//     in memory for all chunks. Snapshots are read and written as streams.
//   - lost day: a tenant's day of which the store has lost lines. The last snapshot that has them is held: it is
//     not removed, however old it is.
//
// run.go and restore.go give the order of the steps that makes both jobs safe to interrupt. lease.go says how runs keep
// out of each other's way, losses.go which days are lost, and withheld.go why no deleted line enters a new snapshot.
package backup

import (
	"errors"
	"fmt"
)

var (
	// ErrRefused is matched by the error of a job that was given the wrong store, destination or snapshot.
	ErrRefused = errors.New("refused")
	// ErrEmptySource is wrapped by the error for a store without lines, whose snapshots would displace the good ones.
	ErrEmptySource = errors.New("the store is empty, so no snapshot is written")
	// ErrNoBackup is wrapped by the error for an empty destination, if Config.Existing is set.
	ErrNoBackup = errors.New("has no backup")
	// ErrBadSnapshot is matched by the error for a snapshot that cannot be restored, while another one may be.
	ErrBadSnapshot = errors.New("bad snapshot")
)

// classified is an error that also matches a sentinel, without the sentinel's text.
type classified struct {
	error
	class error
}

func (c classified) Unwrap() []error { return []error{c.error, c.class} }

func refusef(format string, args ...any) error {
	return classified{fmt.Errorf(format, args...), ErrRefused}
}
