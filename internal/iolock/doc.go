// Package iolock has the mutex for work that is serialized while it waits for the bucket or the network.
//
// A goroutine that waits for a sync.Mutex counts as running for testing/synctest, so virtual time stands still and the
// holder's I/O never ends. A goroutine that waits for this mutex counts as blocked. The type also tells the reader that
// the lock may be held for long, so that no push or query should wait for it.
package iolock
