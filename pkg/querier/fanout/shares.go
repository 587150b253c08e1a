package fanout

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
)

const (
	// worthSharing is the least size of the selected streams in the memory of other members. Less is copied.
	worthSharing = 256 << 10
	// A member may evaluate a stream if it lacks at most one part in leastHeld of the largest copy, and at most
	// manyLacking bytes. It may always lack fewLacking bytes, since pushes arrive while the sizes are asked for.
	leastHeld   = 8
	fewLacking  = 1 << 10
	manyLacking = 128 << 10
	// sizesTimeout bounds the wait for the sizes of a member's streams.
	sizesTimeout = 500 * time.Millisecond
)

// sizedSource is the source of another member that tells the sizes of its streams.
type sizedSource interface {
	StreamSizes(ctx context.Context, sel logql.Selection) (remotequery.StreamSizes, error)
}

// Shares divides all streams among this member and some runners, so that each gets streams that it holds. The result
// has the shares by address, and that of this member under "". It is nil if a runner would copy little of the
// selections without them. These must have one interval. With spread the shares have about equal sizes; otherwise they
// are few. The caller must not change them.
//
// Each stream is in exactly one share, whatever the members answer, and a share is read from all members like any
// other selection. So a wrong or missing size costs bytes, and never changes a result.
func (m *Members) Shares(
	ctx context.Context, selections []logql.Selection, runners []string, spread bool,
) map[string]*logql.Share {
	if len(selections) == 0 {
		return nil
	}
	all := m.deps.Readable(nil)
	isRunner := func(member ring.Member) bool { return slices.Contains(runners, member.Addr) }
	self := slices.IndexFunc(all, func(member ring.Member) bool { return member.Self })
	runsHere := m.deps.Own != nil && self >= 0 && isRunner(all[self])

	// Each member turns to the one after it first, so that all get the same load.
	peers, _ := narrow(ctx, slices.Concat(all[self+1:], all[:self+1]), selections[0].Interval)
	peers = slices.DeleteFunc(peers, func(member ring.Member) bool { return member.Self || !isRunner(member) })
	selections = slices.Clone(selections)
	for i := range selections {
		span := &selections[i].Interval
		*span = model.Covering(span.Start, max(span.Start, span.End-1), time.Hour)
	}
	id, _ := tenant.ID(ctx) // Without a tenant, the query fails.
	key := sharesKey(id, selections, peers, spread)
	if shares, ok := m.shares.get(key); ok && !recentSharesSwitch.Off() {
		reusedShares.Taken(1)
		return shares
	}

	sizes := m.remoteSizes(ctx, peers, selections)
	allAnswered := len(sizes) == len(peers)
	var shares map[string]*logql.Share
	if !runsHere || totalOf(sizes) >= worthSharing {
		sizes[""] = m.ownSizes(ctx, selections)
	}
	if totalOf(sizes) >= worthSharing {
		sharedQueries.Taken(1)
		order := []string{""}
		for i := range peers {
			order = append(order, peers[i].Addr)
		}
		shares = divide(order, sizes, spread)
	}
	// Small selections may soon be worth sharing, unless this member gets all their new lines.
	getsAll := runsHere && !spread && m.deps.NonReplicas != nil && m.deps.NonReplicas() == 0
	if getsAll && len(shares) == 1 {
		shares = nil
	}
	if getsAll || (shares != nil && allAnswered) {
		m.shares.put(key, shares)
	}
	return shares
}

// ownSizes returns the sizes of the selected streams in the memory of this member.
func (m *Members) ownSizes(ctx context.Context, selections []logql.Selection) (sizes remotequery.StreamSizes) {
	if m.deps.Own == nil {
		return nil
	}
	for _, sel := range selections {
		found, _ := remotequery.SizesOf(ctx, m.deps.Own, sel) // The query reports the error.
		sizes = joinSizes(sizes, found)
	}
	return sizes
}

func totalOf(sizes map[string]remotequery.StreamSizes) (total int64) {
	for _, held := range sizes {
		for _, size := range held {
			total += size
		}
	}
	return total
}

// remoteSizes returns the sizes of the selected streams by the addresses of the members that answer.
func (m *Members) remoteSizes(
	ctx context.Context, members []ring.Member, selections []logql.Selection,
) map[string]remotequery.StreamSizes {
	ctx, cancel := context.WithTimeout(ctx, sizesTimeout)
	defer cancel()
	var mu sync.Mutex
	sizes := map[string]remotequery.StreamSizes{}
	cluster.Each(ctx, members, func(ctx context.Context, member ring.Member) error {
		src, ok := m.deps.Remote(member).(sizedSource)
		if !ok || m.deps.PeerState(ctx, member.Addr) != rpc.Up {
			return nil
		}
		var held remotequery.StreamSizes
		for _, sel := range selections {
			found, err := src.StreamSizes(ctx, sel)
			if err != nil {
				return err // The member gets no share.
			}
			held = joinSizes(held, found)
		}
		mu.Lock()
		defer mu.Unlock()
		sizes[member.Addr] = held
		return nil
	})
	return sizes
}

// joinSizes returns the sizes of both arguments, and may change the first one. Most queries have one selector.
func joinSizes(sizes, more remotequery.StreamSizes) remotequery.StreamSizes {
	if len(sizes) == 0 {
		return more
	}
	maps.Copy(sizes, more)
	return sizes
}

// divide gives each stream to a member that holds nearly as much of it as any other. With spread that is the member
// with the least work so far, and otherwise the first one. This member must be the first of all, and also gets the
// streams that nobody has named.
func divide(members []string, sizes map[string]remotequery.StreamSizes, spread bool) map[string]*logql.Share {
	var hashes []uint32
	for _, held := range sizes {
		hashes = slices.AppendSeq(slices.Grow(hashes, len(held)), maps.Keys(held))
	}
	slices.Sort(hashes)

	held, work := make([]int64, len(members)), make([]int64, len(members))
	rest := &logql.Share{Rest: true}
	shares := map[string]*logql.Share{"": rest}
	for _, hash := range slices.Compact(hashes) {
		for k, m := range members {
			held[k] = sizes[m][hash]
		}
		most, chosen := slices.Max(held), -1
		enough := max(min(most, 1), most-min(fewLacking+most/leastHeld, manyLacking))
		for k := range members {
			isBetter := chosen < 0 || (spread && work[k] < work[chosen])
			if held[k] >= enough && isBetter {
				chosen = k
			}
		}
		work[chosen] += most
		member := members[chosen]
		if member == "" {
			continue
		}
		if shares[member] == nil {
			shares[member] = &logql.Share{}
		}
		shares[member].Hashes = append(shares[member].Hashes, hash)
		rest.Hashes = append(rest.Hashes, hash)
	}
	return shares
}
