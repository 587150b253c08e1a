package fanout

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// Members is the recent logs of all members as one source. Each entry has ReplicationFactor replicas, so that the
// answer is complete while fewer members than that are missing. All are queried, also those that are unhealthy in the
// ring, as long as they can be reached; queries do not wait for unresponsive ones. The FetchStats of the context record
// what an answer may lack; package cluster describes when that is.
type Members struct {
	deps      MembersDeps
	described *descriptions
	failed    prometheus.Counter
	missing   prometheus.Counter
}

// MembersDeps are the dependencies of Members.
type MembersDeps struct {
	// Readable appends all members that a read must query.
	Readable func(dst []ring.Member) []ring.Member
	// Own is the source of this process, Remote that of another member.
	Own    logql.Queryable
	Remote func(ring.Member) logql.Queryable
	// PeerState returns the state of the member at an address. nil: all are up.
	PeerState func(ctx context.Context, addr string) rpc.PeerState
	// MayHaveUnreplicatedData reports whether a member that does not answer may have unreplicated entries. nil: none has.
	MayHaveUnreplicatedData func(addr string) bool
	// Refuses reports whether the member at an address refuses the calls of this one. nil: none does.
	Refuses func(addr string) bool
	// Describe describes blocks of other members that were read. nil: they are read each time.
	Describe DescribeBlock
	// ReplicationFactor is the number of members that have each entry.
	ReplicationFactor int
	Logger            *slog.Logger
	Registerer        prometheus.Registerer
}

var _ logql.Queryable = (*Members)(nil)

// NewMembers returns the source.
func NewMembers(deps MembersDeps) *Members {
	f := promauto.With(deps.Registerer)
	if deps.PeerState == nil {
		deps.PeerState = func(context.Context, string) rpc.PeerState { return rpc.Up }
	}
	if deps.MayHaveUnreplicatedData == nil {
		deps.MayHaveUnreplicatedData = func(string) bool { return false }
	}
	if deps.Refuses == nil {
		deps.Refuses = func(string) bool { return false }
	}
	return &Members{
		deps: deps, described: newDescriptions(deps.Describe),
		failed: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_querier_member_failures_total", Help: "Total number of members that failed during a query, which continued without them.",
		}),
		missing: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_querier_incomplete_reads_total", Help: "Total number of queries whose result may be incomplete because members were unresponsive.",
		}),
	}
}

// read is the state of one query to the members.
type read struct {
	m *Members
	// fetches records that the answer may differ from that of all members.
	fetches *logql.FetchStats

	mu sync.Mutex
	// lacking are the members that the query continues without.
	lacking map[string]bool
	logged  bool
}

// goWithout records that the query continues without a member, and what the answer may lack.
func (r *read) goWithout(member ring.Member, err error) {
	alone := r.m.deps.MayHaveUnreplicatedData(member.Addr)
	refused := rpc.Refused(err) || r.m.deps.Refuses(member.Addr)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lacking[member.ID] {
		return
	}
	r.lacking[member.ID] = true
	tooMany := len(r.lacking) >= max(1, r.m.deps.ReplicationFactor)
	if tooMany {
		r.fetches.Incomplete.Store(true)
	}
	if alone {
		r.fetches.Unreplicated.Store(true)
	}
	if refused {
		r.fetches.Refused.Store(true)
	}
	if (tooMany || alone || refused) && !r.logged {
		r.logged = true
		r.m.missing.Inc()
	}
	if err == nil && !member.Healthy && !alone && !tooMany && !refused {
		return // it is down, which the ring reports
	}
	r.fetches.Missing.Add(1)
	if err != nil {
		r.m.failed.Inc()
		r.m.deps.Logger.Warn("peer failed a query, continuing without it", "member", member.ID, "err", err)
	}
}

// ask calls fn for each member that is present, concurrently. It fails if none answers.
func (m *Members) ask(ctx context.Context, fn func(ctx context.Context, r *read, member ring.Member, src logql.Queryable) error) error {
	r := &read{m: m, lacking: map[string]bool{}, fetches: logql.FetchStatsOf(ctx)}
	members := m.deps.Readable(nil)
	errs := cluster.Each(ctx, members, func(ctx context.Context, member ring.Member) error {
		if member.Self {
			err := fn(ctx, r, member, m.deps.Own)
			if err != nil && ctx.Err() == nil {
				r.goWithout(member, err)
			}
			return err
		}
		if m.deps.PeerState(ctx, member.Addr) != rpc.Up {
			r.goWithout(member, nil)
			return rpc.ErrUnreachable
		}
		src := m.deps.Remote(member)
		err := fn(ctx, r, member, src)
		if errors.Is(err, rpc.ErrUnreachable) && ctx.Err() == nil && m.deps.PeerState(ctx, member.Addr) == rpc.Up {
			err = fn(ctx, r, member, src) // only the connection had ended
		}
		if err != nil && ctx.Err() == nil {
			r.goWithout(member, err)
		}
		return err
	})
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if slices.Contains(errs, nil) {
		return nil
	}
	return errors.Join(errs...)
}

// Select returns the streams of all members. Replicas of a chunk, which have equal keys, are merged into one chunk, and
// so are those of a stream that have no key yet.
func (m *Members) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	var mu sync.Mutex
	var lists [][]logql.Stream
	// The chunks of other members are open as long as the context of the query.
	query := ctx
	err := m.ask(ctx, func(ctx context.Context, r *read, member ring.Member, src logql.Queryable) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		streams, err := src.Select(query, sel)
		if err != nil {
			return err
		}
		for i := range streams {
			for k, p := range streams[i].Chunks {
				// Chunks in the bucket and in this process do not fail with the member.
				if _, ok := p.(rpc.RefChunk); !ok && !member.Self {
					streams[i].Chunks[k] = &memberChunk{LazyChunk: p, read: r, member: member}
				}
			}
		}
		mu.Lock()
		defer mu.Unlock()
		lists = append(lists, streams)
		return nil
	})
	if err != nil {
		return nil, err
	}
	streams := joinStreams(lists)
	for i := range streams {
		streams[i].Chunks = m.joinReplicas(streams[i].Chunks)
	}
	return streams, nil
}

// memberChunk is a chunk of a member, with its replicas on others.
type memberChunk struct {
	logql.LazyChunk
	read   *read
	member ring.Member
	others []logql.LazyChunk
}

// AddOther adds a replica of the chunk.
func (p *memberChunk) AddOther(other logql.LazyChunk) { p.others = append(p.others, other) }

// Open opens the chunk, or fails over to a replica. If all fail, the chunk is empty: other chunks have its entries, or
// the answer has a warning.
func (p *memberChunk) Open(ctx context.Context) (*chunk.Chunk, error) {
	c, err := p.LazyChunk.Open(ctx)
	if err == nil || ctx.Err() != nil {
		return c, err
	}
	for _, other := range p.others {
		if c, err := other.Open(ctx); err == nil || ctx.Err() != nil {
			return c, err
		}
	}
	p.read.goWithout(p.member, err)
	return &chunk.Chunk{}, nil
}

// LabelNames returns the names of all members.
func (m *Members) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	return m.names(ctx, func(ctx context.Context, src logql.Queryable) ([]string, error) { return src.LabelNames(ctx, sel) })
}

// LabelValues returns the values of all members.
func (m *Members) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	return m.names(ctx, func(ctx context.Context, src logql.Queryable) ([]string, error) {
		return src.LabelValues(ctx, name, sel)
	})
}

func (m *Members) names(ctx context.Context, ask func(context.Context, logql.Queryable) ([]string, error)) ([]string, error) {
	var mu sync.Mutex
	all := map[string]struct{}{}
	err := m.ask(ctx, func(ctx context.Context, _ *read, _ ring.Member, src logql.Queryable) error {
		names, err := ask(ctx, src)
		mu.Lock()
		defer mu.Unlock()
		for _, name := range names {
			all[name] = struct{}{}
		}
		return err
	})
	return slices.Sorted(maps.Keys(all)), err
}

// Series returns the label sets of all members.
func (m *Members) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	var mu sync.Mutex
	var all []labels.Labels
	err := m.ask(ctx, func(ctx context.Context, _ *read, _ ring.Member, src logql.Queryable) error {
		series, err := src.Series(ctx, sel)
		mu.Lock()
		defer mu.Unlock()
		all = append(all, series...)
		return err
	})
	return Distinct(all), err
}
