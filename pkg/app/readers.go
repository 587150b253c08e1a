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
	// estimateTimeout bounds the call for such an estimate.
	estimateTimeout = 250 * time.Millisecond
)

// writerSize implements querier.Peers.WriterSize: it asks one of the members with lines.
func (a *App) writerSize(ctx context.Context, sel logql.Selection) (streams int, bytes int64, err error) {
	writers := a.members.List(cluster.Quick)
	if len(writers) == 0 || sel.Interval.End < time.Now().Add(-estimatedAge).UnixNano() {
		return 0, 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, estimateTimeout)
	defer cancel()
	writer := &writers[uint64(sel.Interval.End/int64(time.Second))%uint64(len(writers))]
	sizes, err := a.remoteQuerier(writer.Addr).StreamSizes(ctx, sel)
	for _, size := range sizes {
		bytes += size
	}
	return len(sizes), bytes, err
}
