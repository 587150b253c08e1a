package compactor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"logstore/pkg/deletes"
	"logstore/pkg/objstore"
)

// A chunk that cannot be read holds up only itself. A merge leaves it out, an undo leaves it among the expired chunks,
// and the delete requests that may concern it stay pending. The other work on its table goes on.

// errUnread is wrapped by the error of a chunk without which the work can go on.
var errUnread = errors.New("skipping a chunk")

// maxFailedReads is the number of failed requests at which the store counts as broken, rather than single chunks.
const maxFailedReads = rewriteWorkers

// unreadChunks records what a chunkWriter has left undone because of unread chunks.
type unreadChunks struct {
	// failed counts the reads that a retry may cure.
	failed atomic.Int64

	mu sync.Mutex
	// err is the first error, and requests are the delete requests that must wait. They may be read without the mutex
	// when the workers have ended.
	err      error
	requests []*deletes.Filter
}

// tolerate wraps the error of a chunk's request in errUnread, unless the work must stop.
func (u *unreadChunks) tolerate(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	if !objstore.IsUnreadable(err) {
		if failed := u.failed.Add(1); failed >= maxFailedReads {
			return err
		}
	}
	return fmt.Errorf("%w: %w", errUnread, err)
}

// postpone records an error that wraps errUnread, with the delete requests that may concern its chunk. It returns any
// other error.
func (u *unreadChunks) postpone(err error, requests ...*deletes.Filter) error {
	if !errors.Is(err, errUnread) {
		return err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.err = cmp.Or(u.err, err)
	for _, f := range requests {
		if !u.holdsUp(f) {
			u.requests = append(u.requests, f)
		}
	}
	return nil
}

// holdsUp reports whether a delete request may concern an unread chunk.
func (u *unreadChunks) holdsUp(f *deletes.Filter) bool { return slices.Contains(u.requests, f) }
