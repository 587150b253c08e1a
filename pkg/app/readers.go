package app

import (
	"context"
	"slices"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// isReader reports whether a member executes parts of queries and takes no pushes.
func isReader(m ring.Member) bool { return m.Roles.Has(ring.Read) && !m.Roles.Has(ring.Write) }

// partRunners returns the addresses of the other members that execute parts of queries: the readers, or if there are
// none, all members with the role Read.
func (a *App) partRunners() []string {
	members := a.members.List(cluster.Readers)
	readers := isReader(a.ring.Self()) || slices.ContainsFunc(members, isReader)
	var addrs []string
	for i := range members {
		if !readers || isReader(members[i]) {
			addrs = append(addrs, members[i].Addr)
		}
	}
	return addrs
}

// excusedFromParts reports whether this member is not among those that execute parts of queries.
func (a *App) excusedFromParts() bool {
	self := a.ring.Self()
	if !self.Roles.Has(ring.Read) {
		return true
	}
	return !isReader(self) && slices.ContainsFunc(a.members.List(cluster.Readers), isReader)
}

const (
	// estimatedAge is the age up to which the memory of writers counts in the estimate of the cost of a query.
	estimatedAge = 3 * time.Hour
	// estimatedSpan is the time over which the lines of a stream in memory are taken to be spread.
	estimatedSpan = time.Hour
	// estimateTimeout bounds the call for such an estimate.
	estimateTimeout = 250 * time.Millisecond
)

// oneWriter stands for the own memory when a member without lines estimates the cost of a query. It has only Select.
type oneWriter struct {
	logql.Queryable
	a *App
}

// Select returns a stream without labels and lines for each stream of one of the members with lines.
func (w oneWriter) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	writers := w.a.members.List(cluster.Quick)
	if len(writers) == 0 || sel.Interval.End < time.Now().Add(-estimatedAge).UnixNano() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, estimateTimeout)
	defer cancel()
	writer := &writers[uint64(sel.Interval.End/int64(time.Second))%uint64(len(writers))]
	sizes, err := w.a.remoteQuerier(writer.Addr).StreamSizes(ctx, sel)
	last := min(sel.Interval.End, time.Now().UnixNano())
	streams := make([]logql.Stream, 0, len(sizes))
	for _, size := range sizes {
		chunk := &estimatedChunk{first: last - int64(estimatedSpan), last: last, size: int(size)}
		streams = append(streams, logql.Stream{Chunks: []logql.LazyChunk{chunk}})
	}
	return streams, err
}

// estimatedChunk stands for all that a writer holds of a stream. It has only Bounds and Size.
type estimatedChunk struct {
	logql.LazyChunk
	first int64
	last  int64
	size  int
}

// Bounds implements logql.LazyChunk.
func (c *estimatedChunk) Bounds() (first, last int64) { return c.first, c.last }

// Size returns the bytes of the lines.
func (c *estimatedChunk) Size() int { return c.size }
