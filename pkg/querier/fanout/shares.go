package fanout

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
)

const (
	// worthSharing is the least size of the selected streams in the memory of other members. Less is copied.
	worthSharing = 256 << 10
	// enoughStreams is the least number of selected streams of this member that suggests others on its peers.
	enoughStreams = 8
	// ownersChecked bounds the streams that are looked up in the ring. To look up all costs more than to ask for sizes.
	ownersChecked = 32
	// Members that join within joinedTogether of the first one have missed few lines. A later member lacks lines of its
	// streams for newcomerTime, the default of ingester.max_chunk_age.
	joinedTogether = time.Minute
	newcomerTime   = 2 * time.Hour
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
// are few.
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
	byRing := runsHere && !spread && m.deps.NonReplicas != nil
	if byRing && m.deps.NonReplicas() == 0 {
		return nil // This member would get all streams.
	}
	byRing = byRing && m.deps.NonReplicas() == 1 && !hasNewcomer(all)

	// Each member turns to the one after it first, so that all get the same load.
	peers, _ := narrow(ctx, slices.Concat(all[self+1:], all[:self+1]), selections[0].Interval)
	peers = slices.DeleteFunc(peers, func(member ring.Member) bool { return member.Self || !isRunner(member) })
	if byRing && len(peers) > 0 && m.deps.PeerState(ctx, peers[0].Addr) == rpc.Up {
		if owned := m.ownedStreams(ctx, selections); owned != nil {
			sharedByRing.Taken(1)
			return divideInTwo(owned, peers[0].Addr)
		}
	}

	sizes := m.remoteSizes(ctx, peers, selections)
	if runsHere && totalOf(sizes) < worthSharing {
		return nil
	}
	if sizes[""] = m.ownSizes(ctx, selections); totalOf(sizes) < worthSharing {
		return nil
	}
	sharedQueries.Taken(1)
	return divide(sizes, spread)
}

// hasNewcomer reports whether a member has joined so lately that others may hold earlier lines of its streams.
func hasNewcomer(members []ring.Member) bool {
	byAge := func(a, b ring.Member) int { return a.Registered.Compare(b.Registered) }
	first, last := slices.MinFunc(members, byAge).Registered, slices.MaxFunc(members, byAge).Registered
	return last.Sub(first) > joinedTogether && time.Since(last) < newcomerTime
}

// ownedStreams returns the sorted hashes of the selected streams that this member holds. If each stream is on all
// members but one, any peer holds the other streams, and nobody need be asked for sizes. The result is nil if the
// streams are too few or too small to suggest that the others are worth a share. It is also nil if this member has
// stood in for a peer, and so holds only some lines of further streams.
func (m *Members) ownedStreams(ctx context.Context, selections []logql.Selection) (hashes []uint32) {
	id, _ := tenant.ID(ctx) // Without a tenant, Select fails.
	var total int64
	for _, sel := range selections {
		streams, _ := m.deps.Own.Select(ctx, sel) // The query reports the error.
		hashes = slices.Grow(hashes, len(streams))
		stride := 1 + len(streams)/ownersChecked
		for i := range streams {
			hash := labels.StableHash(streams[i].Labels)
			if i%stride == 0 && !m.deps.Owns(id, hash) {
				return nil
			}
			hashes = append(hashes, logql.ShareHash(hash))
			total += remotequery.SizeOf(&streams[i])
		}
	}
	slices.Sort(hashes)
	if hashes = slices.Compact(hashes); len(hashes) < enoughStreams || total < worthSharing {
		return nil
	}
	return hashes
}

// divideInTwo gives this member the streams with some hashes, and a peer all others.
func divideInTwo(owned []uint32, peer string) map[string]*logql.Share {
	return map[string]*logql.Share{"": {Hashes: owned}, peer: {Hashes: owned, Rest: true}}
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
				return err // The member gets no share. One of an earlier release could not run it.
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

// divide gives each stream to a member that holds at least half as much of it as any other. With spread that is the
// member with the least work so far, and otherwise the first one. This member is the first of all, and also gets the
// streams that nobody has named.
func divide(sizes map[string]remotequery.StreamSizes, spread bool) map[string]*logql.Share {
	members := slices.Sorted(maps.Keys(sizes))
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
		for k := range members {
			isBetter := chosen < 0 || (spread && work[k] < work[chosen])
			if 2*held[k] >= most && isBetter {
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
