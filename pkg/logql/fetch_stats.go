package logql

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
)

// FetchStats counts how the chunks of a query were fetched. The context carries it to the code that opens chunks.
type FetchStats struct {
	FromCache, FromBucket, BytesFromCache, BytesFromBucket atomic.Int64
	// Nanos is the sum of the times of all fetches from the bucket.
	Nanos atomic.Int64
	// Missing counts members without whose answer the query continued, and index tables of which there was only an
	// older listing: the result is as good as it can be, and not cached.
	Missing atomic.Int64
	// Incomplete is set if more members are down than there are spare replicas: what only they hold is not in the
	// result.
	Incomplete atomic.Bool
	// Unreplicated is set if an unresponsive member may have accepted lines that no other member has.
	Unreplicated atomic.Bool
	// Refused is set if a running member rejects the requests of this one, because their secrets or clusters differ.
	Refused atomic.Bool
	// BesideLoki is set if Loki runs in the cluster: the lines that it has not flushed are not in the result.
	BesideLoki atomic.Bool
	// Unread is set if the bucket is unavailable, so that there is only an old copy of its index, or none: what only
	// the bucket holds may not be in the result.
	Unread atomic.Bool
	// Undeleted is set if the delete requests could not be read: entries that match them may be in the result.
	Undeleted atomic.Bool
	// UnflushedAfter is set by a read-only store: the result lacks the lines after this time, in nanoseconds, that the
	// writers of the bucket have not flushed.
	UnflushedAfter atomic.Int64

	// Of identifies the user's request to which the chunks belong; nil: a request of their own.
	Of *RequestID

	mu sync.Mutex
	// lost lists the missing or damaged objects of the bucket, each once.
	lost map[string]bool
	more int
	// members describes the members because of which the result may lack lines, each once.
	members []string
}

// RequestID is a number that is unique among the requests of the process. Its zero value is ready.
type RequestID struct{ n atomic.Uint32 }

var requests atomic.Uint32

// Get returns the number.
func (id *RequestID) Get() uint32 {
	if id.n.Load() == 0 {
		id.n.CompareAndSwap(0, requests.Add(1))
	}
	return id.n.Load()
}

// Request returns the number of the request to which the chunks belong.
func (f *FetchStats) Request() uint32 {
	if f.Of == nil {
		return requests.Add(1)
	}
	return f.Of.Get()
}

// maxLost is how many lost objects are named.
const maxLost = 10

// Lose records that an object of the bucket cannot be read, however often it is retried: the result lacks it. what
// names it and the time it held.
func (f *FetchStats) Lose(what string) {
	f.Missing.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.lost[what]:
	case len(f.lost) >= maxLost:
		f.more++
	default:
		if f.lost == nil {
			f.lost = map[string]bool{}
		}
		f.lost[what] = true
	}
}

// Lost returns the lost objects, and the number of those that are not named.
func (f *FetchStats) Lost() (list []string, more int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Sorted(maps.Keys(f.lost)), f.more
}

// MissMember records the description of a member because of which the result may lack lines.
func (f *FetchStats) MissMember(description string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if !slices.Contains(f.members, description) {
		f.members = append(f.members, description)
	}
}

// MissedMembers returns the descriptions of MissMember, sorted.
func (f *FetchStats) MissedMembers() []string {
	f.mu.Lock()
	defer f.mu.Unlock()

	return slices.Sorted(slices.Values(f.members))
}

type fetchStatsKey struct{}

// WithFetchStats returns a context in which f counts.
func WithFetchStats(ctx context.Context, f *FetchStats) context.Context {
	return context.WithValue(ctx, fetchStatsKey{}, f)
}

// FetchStatsOf returns the FetchStats of the context, never nil.
func FetchStatsOf(ctx context.Context) *FetchStats {
	if f, ok := ctx.Value(fetchStatsKey{}).(*FetchStats); ok {
		return f
	}
	return &FetchStats{}
}
