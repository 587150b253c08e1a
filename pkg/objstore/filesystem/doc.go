// Package filesystem makes a directory an objstore.Bucket: each object is a file with its key as path.
//
// An object is written to a temporary file and then renamed or linked, so that readers see all of it or nothing.
// DiskSpace reports how full the file system of a directory is.
//
// Caveats:
//
//   - A key cannot be an object and also a parent of others ("a/b" and "a/b/c").
//   - A change with an objstore.WriteOption does not wait for the disk. objstore.Sync waits for the Batched ones.
//   - A request cannot be interrupted while a file server hangs. objstore.FailWhenUnavailable stops waiting for it.
package filesystem
