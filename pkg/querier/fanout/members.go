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

	"logstore/internal/membudget"
	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/remotequery"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
)

// Members is the recent logs of all members as one source. All are queried that the survey of the
// request does not rule out (inquiry.go), also those that are unhealthy in the ring,
// as long as they can be reached; queries do not wait for unresponsive ones. Each member that a read goes without is
// reported to the ledger, which records in the FetchStats of the context what the answer may lack.
type Members struct {
	deps        MembersDeps
	described   *descriptions
	differences *differences
	shares      *recentShares
	failed      prometheus.Counter
	missing     prometheus.Counter
	skipped     prometheus.Counter
}

// MembersDeps are the dependencies of Members.
type MembersDeps struct {
	// Own is the source of this process, nil if it holds no lines, and Remote that of another member.
	Own    logql.Queryable
	Remote func(ring.Member) logql.Queryable
	// Readable appends the members with lines.
	Readable func(dst []ring.Member) []ring.Member
	// NonReplicas returns how many members are no replicas of a stream. It is nil if that is unknown.
	NonReplicas func() int
	// PeerState returns the state of the member at an address.
	PeerState func(ctx context.Context, addr string) rpc.PeerState
	// Ledger says which members a read must query, and decides what an answer may lack.
	Ledger *completeness.Ledger
	// Describe describes blocks of other members that were read. nil: they are read each time.
	Describe   DescribeBlock
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

var _ logql.Queryable = (*Members)(nil)

// NewMembers returns the source.
func NewMembers(deps MembersDeps) *Members {
	f := promauto.With(deps.Registerer)
	return &Members{
		deps: deps, described: newDescriptions(deps.Describe), differences: newDifferences(), shares: newRecentShares(),
		failed: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_querier_member_failures_total", Help: "Total number of members that failed during a query, which continued without them.",
		}),
		skipped: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_querier_skipped_members_total",
			Help: "Total number of calls that reads have saved because a member held no lines of their tenant and time.",
		}),
		missing: f.NewCounter(prometheus.CounterOpts{
			Name: "logstore_querier_incomplete_reads_total", Help: "Total number of queries whose result may be incomplete because members were unresponsive.",
		}),
	}
}

// read is the state of one query to the members.
type read struct {
	m *Members
	// ctx is the context of the query, which outlasts the calls that open chunks.
	ctx    context.Context
	report *completeness.Read
	// readsSelf is set if this member is among those that are asked.
	readsSelf bool

	mu sync.Mutex
	// lacking are the members that the query continues without.
	lacking map[string]bool
	counted sync.Once
}

// goWithout reports that the query continues without a member. err is nil if the member was known to be down.
func (r *read) goWithout(member ring.Member, err error) {
	r.mu.Lock()
	known := r.lacking[member.ID]
	r.lacking[member.ID] = true
	r.mu.Unlock()
	if known {
		return
	}
	if err != nil {
		r.m.failed.Inc()
		r.m.deps.Logger.Warn("peer failed a query, continuing without it", "member", member.ID, "err", err)
	}
	r.report.Miss(r.ctx, &member, err)
	r.count()
}

// count counts the query once if its answer may lack lines.
func (r *read) count() {
	if r.report.Incomplete() {
		r.counted.Do(r.m.missing.Inc)
	}
}

// lacksMemory reports whether the query has exceeded its memory. That fails the query, and no member is missing.
func lacksMemory(err error) bool {
	_, ok := errors.AsType[*membudget.Error](err)
	return ok
}

// ask calls fn for each member that is present and may hold lines of an interval, concurrently.
// It fails if this member has lines and none answers. startNanos is the start of the range that the client wants, of
// which span may have the whole days.
func (m *Members) ask(ctx context.Context, startNanos int64, span model.Interval, fn func(ctx context.Context, r *read, member ring.Member, src logql.Queryable) error) error {
	r := &read{m: m, ctx: ctx, lacking: map[string]bool{}, report: beginRead(ctx, m.deps.Ledger, startNanos, logql.FetchStatsOf(ctx))}
	r.count()
	members := r.report.Members()
	one := func(ctx context.Context, member ring.Member) error {
		if member.Self {
			err := fn(ctx, r, member, m.deps.Own)
			if err != nil && ctx.Err() == nil && !lacksMemory(err) {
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
		if err != nil && ctx.Err() == nil && !lacksMemory(err) {
			r.goWithout(member, err)
		}
		return err
	}
	asked, skipped := narrow(ctx, members, span)
	r.readsSelf = slices.ContainsFunc(asked, func(member ring.Member) bool { return member.Self })
	errs := cluster.Each(ctx, asked, one)
	m.skipped.Add(float64(len(skipped)))
	skippedMembers.Taken(len(skipped))
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if i := slices.IndexFunc(errs, lacksMemory); i >= 0 {
		return errs[i]
	}
	if slices.Contains(errs, nil) || m.deps.Own == nil || len(skipped) > 0 {
		return nil
	}
	return errors.Join(errs...)
}

// replicaSource is the source of another member that leaves out the chunks which the caller holds.
type replicaSource interface {
	SelectOthers(ctx context.Context, sel logql.Selection, held remotequery.Digests) ([]logql.Stream, error)
}

// Select returns the streams of all members, without most of what several of them hold (replicas.go).
func (m *Members) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	id, _ := tenant.ID(ctx) // Without a tenant, the sources fail.
	var mu sync.Mutex
	// The streams of this member are under "". Entries with one timestamp keep their order if members keep theirs.
	byMember := map[string][]logql.Stream{}
	// This member is read first, so that the others can leave out what it has.
	own := sync.OnceValues(func() ([]logql.Stream, error) {
		streams, err := m.deps.Own.Select(ctx, sel)
		if err != nil {
			return nil, err
		}
		mu.Lock()
		defer mu.Unlock()
		byMember[""] = streams
		return streams, nil
	})
	held := sync.OnceValue(func() remotequery.Digests {
		streams, _ := own() // After an error, this member has nothing.
		return remotequery.DigestsOf(streams)
	})
	// The chunks of other members are open as long as the context of the query.
	err := m.ask(ctx, sel.Interval.Start, model.Covering(sel.Interval.Start, max(sel.Interval.Start, sel.Interval.End-1), 1), func(ctx context.Context, r *read, member ring.Member, src logql.Queryable) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if member.Self {
			_, err := own()
			return err
		}
		var streams []logql.Stream
		var err error
		if peer, ok := src.(replicaSource); ok && r.readsSelf {
			streams, err = peer.SelectOthers(ctx, sel, held())
		} else {
			streams, err = src.Select(ctx, sel)
		}
		if err != nil {
			return err
		}
		for i := range streams {
			for k, p := range streams[i].Chunks {
				// Chunks in the bucket do not fail with the member.
				if replica := p.Replica(); replica != nil {
					streams[i].Chunks[k] = &peerChunk{
						remote:    replica,
						member:    &member,
						read:      r,
						described: streamDescriptions{all: m.described, tenant: id, stream: streams[i].Labels},
						wanted:    allTime,
					}
				}
			}
		}
		mu.Lock()
		defer mu.Unlock()
		byMember[member.ID] = streams
		return nil
	})
	if err != nil {
		return nil, err
	}
	var lists [][]logql.Stream
	for _, member := range slices.Sorted(maps.Keys(byMember)) {
		lists = append(lists, byMember[member])
	}
	replicas := &comparison{differences: m.differences, tenant: id, room: membudget.Scaled(differencesBytes)}
	return replicas.reduce(ctx, joinStreams(lists))
}

// LabelNames returns the names of all members.
func (m *Members) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	return m.names(ctx, sel, func(ctx context.Context, src logql.Queryable) ([]string, error) { return src.LabelNames(ctx, sel) })
}

// LabelValues returns the values of all members.
func (m *Members) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	asked := sel
	if sel.WholeDays {
		asked.Interval = sel.Days() // Calls of other members do not carry the flag.
	}
	return m.names(ctx, sel, func(ctx context.Context, src logql.Queryable) ([]string, error) {
		return src.LabelValues(ctx, name, asked)
	})
}

func (m *Members) names(ctx context.Context, sel logql.Selection, ask func(context.Context, logql.Queryable) ([]string, error)) ([]string, error) {
	var mu sync.Mutex
	all := map[string]struct{}{}
	err := m.ask(ctx, sel.Interval.Start, sel.Days(), func(ctx context.Context, _ *read, _ ring.Member, src logql.Queryable) error {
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
	err := m.ask(ctx, sel.Interval.Start, sel.Days(), func(ctx context.Context, _ *read, _ ring.Member, src logql.Queryable) error {
		series, err := src.Series(ctx, sel)
		mu.Lock()
		defer mu.Unlock()
		all = append(all, series...)
		return err
	})
	return Distinct(all), err
}
