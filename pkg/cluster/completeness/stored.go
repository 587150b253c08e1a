package completeness

import (
	"context"
	"slices"
	"sync"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
)

// callStored asks a member how old the oldest line may be that is not safe yet. It is an age, because the clocks of
// members differ. The answer is null if the member cannot tell.
var callStored = cluster.Call[cluster.None, *time.Duration]{
	Name:     "stored.age",
	Question: cluster.Nothing,
	Answer:   cluster.JSON[*time.Duration](),
	Timeout:  2 * time.Second,
}

// Safe reports whether lines that their holders stored until a time are in the bucket, with their index rows. stored
// is a result of Watermarks.All. One holder that has flushed and uploaded is enough.
func Safe(holders []string, until time.Time, stored map[string]time.Time) bool {
	return slices.ContainsFunc(holders, func(id string) bool { return stored[id].After(until) })
}

// Watermarks finds for each member a time before which all lines that it received are safe. A flushed chunk is not
// enough for that: until the index file is uploaded, only the member itself finds the chunk. It is safe for concurrent
// use.
type Watermarks struct {
	// Self is the ID of this member, and Members are the others.
	Self    string
	Members *cluster.Members
	// Flushed returns a time before which all lines that this member received are flushed, or the zero time.
	Flushed func() time.Time
	// Barrier returns a function that reports whether all index rows that are written by now have been uploaded.
	Barrier func() (uploaded func() bool)

	mu sync.Mutex
	// safe is the watermark of this member. next replaces it as soon as uploaded returns true.
	safe     time.Time
	next     time.Time
	uploaded func() bool
}

// Serve registers the handler for calls of other members.
func (w *Watermarks) Serve(s *rpc.Server) {
	callStored.Serve(s, func(context.Context, cluster.None) (age *time.Duration, _ error) {
		if safe := w.own(); !safe.IsZero() {
			age = new(time.Since(safe))
		}
		return age, nil
	})
}

// All returns the watermarks of the members that answer, by ID and by the clock of this member.
func (w *Watermarks) All(ctx context.Context) map[string]time.Time {
	all := map[string]time.Time{w.Self: w.own()}
	asked := time.Now()
	for _, a := range callStored.Ask(ctx, w.Members, cluster.Quick, cluster.None{}) {
		if a.Err == nil && a.Value != nil {
			all[a.Member.ID] = asked.Add(-*a.Value)
		}
	}
	return all
}

// own returns the watermark of this member.
func (w *Watermarks) own() time.Time {
	flushed := w.Flushed() // before the barrier, which must cover the rows of these chunks
	uploaded := w.Barrier()
	w.mu.Lock()
	defer w.mu.Unlock()
	if uploaded() {
		w.next, w.uploaded = flushed, uploaded
	}
	if w.uploaded == nil || w.uploaded() {
		if w.next.After(w.safe) {
			w.safe = w.next
		}
		w.next, w.uploaded = flushed, uploaded
	}
	return w.safe
}
