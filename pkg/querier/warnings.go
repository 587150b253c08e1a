package querier

import (
	"context"
	"errors"
	"slices"
	"sync"

	"logstore/pkg/logql"
)

// Warnings of an answer that may lack lines, or have some too many.
const (
	warnIncomplete   = "more members are down than there are spare replicas: lines that are not in the object store yet may be missing"
	warnUnreplicated = "an unresponsive member may have lines that were not replicated: lines that are not in the object store yet may be missing"
	warnRefused      = "a member rejects the calls of another, as their secrets or cluster labels differ: lines that are not in the object store yet may be missing"
	warnUnread       = "the object store is unavailable: lines that are only there may be missing"
	warnUndeleted    = "the delete requests cannot be read: lines that are to be deleted may be among these"
	warnLost         = "lines may be missing: "
	warnLostMore     = "lines may be missing: more objects of the store cannot be read than are named here"
)

// warningsOf returns the warnings for what the reads of an answer may have lacked.
func warningsOf(f *logql.FetchStats) (list []string) {
	switch {
	case f.Incomplete.Load() && !f.Refused.Load():
		list = append(list, warnIncomplete)
	case f.Refused.Load():
		list = append(list, warnRefused)
	case f.Unreplicated.Load():
		list = append(list, warnUnreplicated)
	}
	if f.Unread.Load() {
		list = append(list, warnUnread)
	}
	if f.Undeleted.Load() {
		list = append(list, warnUndeleted)
	}
	lost, more := f.Lost()
	for _, what := range lost {
		list = append(list, warnLost+what)
	}
	if more > 0 {
		list = append(list, warnLostMore)
	}
	return list
}

// ErrUndeleted refuses a tail, which cannot show that warning.
var ErrUndeleted = errors.New("the delete requests cannot be read, and lines that are to be deleted might be shown; try again later")

// Warnings gathers what is to be said with an answer that has no place for it: labels, series, sizes and fields. It is
// safe for concurrent use.
type Warnings struct {
	mu   sync.Mutex
	list []string
}

type warningsKey struct{}

// WithWarnings returns a context in which w gathers the warnings of requests.
func WithWarnings(ctx context.Context) (context.Context, *Warnings) {
	w := &Warnings{}
	return context.WithValue(ctx, warningsKey{}, w), w
}

// warn adds warnings to those of the context, if it gathers them.
func warn(ctx context.Context, list ...string) {
	w, _ := ctx.Value(warningsKey{}).(*Warnings)
	if w == nil || len(list) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list = append(w.list, list...)
}

// List returns the warnings, each once.
func (w *Warnings) List() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	slices.Sort(w.list)
	w.list = slices.Compact(w.list)
	return w.list
}
