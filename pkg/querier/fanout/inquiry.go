package fanout

import (
	"context"
	"maps"
	"slices"
	"sync"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
)

// inquiry has the surveys of one request, which all its reads share. Without a survey a read asks all members.
type inquiry struct {
	versions *DataVersions
	// span is the time of which the request may want write counters.
	span model.Interval
	// ticket marks the beginning of the request.
	ticket completeness.Ticket
	// adopted are the delegations of the member for which the request runs a part.
	adopted []delegation

	mu      sync.Mutex
	surveys map[string]*survey
}

type inquiryKey struct{}

func inquiryOf(ctx context.Context) *inquiry {
	q, _ := ctx.Value(inquiryKey{}).(*inquiry)
	return q
}

// Begin returns the context of a request whose reads share their surveys, unless ctx is one. The first survey of a
// tenant gets the write counters of span, which may be empty. Begin asks no member. A nil DataVersions returns ctx.
func (w *DataVersions) Begin(ctx context.Context, span model.Interval) context.Context {
	if w == nil || inquiryOf(ctx) != nil {
		return ctx
	}
	return context.WithValue(ctx, inquiryKey{}, w.newInquiry(span))
}

func (w *DataVersions) newInquiry(span model.Interval) *inquiry {
	return &inquiry{versions: w, span: span, ticket: w.Ledger.Ticket(), surveys: map[string]*survey{}}
}

// beginRead starts a read of all members for the request of a context.
func beginRead(
	ctx context.Context, ledger *completeness.Ledger, startNanos int64, fetches *logql.FetchStats,
) *completeness.Read {
	if q := inquiryOf(ctx); q != nil {
		return ledger.Begin(ctx, q.ticket, startNanos, fetches)
	}
	return ledger.Begin(ctx, ledger.Ticket(), startNanos, fetches)
}

// WithoutSurvey returns a context whose reads ask all members, and not the index.
func WithoutSurvey(ctx context.Context) context.Context {
	return context.WithValue(ctx, inquiryKey{}, (*inquiry)(nil))
}

// known returns the last survey of a tenant, nil if there is none.
func (q *inquiry) known(id string) *survey {
	if q == nil {
		return nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.surveys[id]
}

// of returns a survey of a tenant with the write counters of span, and makes one if there is none.
func (q *inquiry) of(ctx context.Context, id string, span model.Interval) *survey {
	s := q.known(id)
	if s != nil && (span.Empty() || s.counted.Start <= span.Start && span.End <= s.counted.End) {
		return s
	}
	if !q.span.Empty() && !span.Empty() {
		span = model.Interval{Start: min(span.Start, q.span.Start), End: max(span.End, q.span.End)}
	}
	s = q.versions.survey(ctx, id, span)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.surveys[id] = s
	return s
}

// Survey makes sure that the request has a survey of the tenants. It pays if the request has several reads.
func Survey(ctx context.Context, ids []string) {
	if q := inquiryOf(ctx); q != nil {
		for _, id := range ids {
			q.of(ctx, id, model.Interval{})
		}
	}
}

// Delegate returns the surveys of a request for the member that executes its part over an interval. It returns nothing
// if they tell nothing.
func Delegate(ctx context.Context, ids []string, span model.Interval) (b []byte) {
	q := inquiryOf(ctx)
	for _, id := range ids {
		if s := q.known(id); s != nil && s.scope != completeness.AskAll {
			versions := q.versions.Index.Versions(ctx, id, span)
			if allCurrent(versions) {
				b = appendDelegation(b, &delegation{tenant: id, survey: s, span: span, versions: versions})
			}
		}
	}
	return b
}

// Adopt returns the context of a part of a query, with the surveys that Delegate has returned on another member. It
// brings the index of this member up to the state of that member.
func (w *DataVersions) Adopt(ctx context.Context, b []byte) (context.Context, error) {
	all, err := decodeDelegations(b)
	if w == nil || err != nil || len(all) == 0 {
		return ctx, err
	}
	q := w.newInquiry(model.Interval{})
	q.adopted = all
	for i := range all {
		g := &all[i]
		for _, h := range g.survey.holdings {
			w.observe(h.position)
		}
		w.Index.CatchUp(ctx, g.tenant, g.span, g.versions)
		q.surveys[g.tenant] = g.survey
	}
	return context.WithValue(ctx, inquiryKey{}, q), nil
}

// LacksDelegated reports whether a part was read from an index without a day that the delegating member has listed.
// That member must not cache the result, because a restore of the day would make its versions current again.
func LacksDelegated(ctx context.Context) bool {
	q := inquiryOf(ctx)
	return q != nil && slices.ContainsFunc(q.adopted, func(g delegation) bool {
		return q.versions.Index.LacksDay(ctx, g.tenant, g.span, g.versions)
	})
}

func allCurrent(versions map[int64]uint64) bool {
	return !slices.Contains(slices.Collect(maps.Values(versions)), 0)
}

// narrow divides the members into those that a read of an interval has to ask, and those that it may skip. This member
// is always asked, which costs no call.
func narrow(ctx context.Context, members []ring.Member, span model.Interval) (asked, skipped []ring.Member) {
	q := inquiryOf(ctx)
	id, _ := tenant.ID(ctx) // Without a tenant there is no survey.
	s := q.known(id)
	if s == nil || s.holds(span) && (s.scope != completeness.AskHolders || !s.holdersStay(members, span)) {
		return members, nil
	}
	for i := range members {
		// A member without a holding has joined after the survey, or the ledger has found that it is not needed.
		if members[i].Self || s.holdings[members[i].ID].held.Overlaps(span) {
			asked = append(asked, members[i])
		} else {
			skipped = append(skipped, members[i])
		}
	}
	// While the bucket cannot be listed, members still return the rows of the files that they have uploaded lately.
	if len(skipped) > 0 && !allCurrent(q.versions.Index.Versions(ctx, id, span)) {
		return members, nil
	}
	return asked, skipped
}

// holdersStay reports whether all members that held lines of an interval are still ACTIVE. One that leaves may hand its
// lines to any other member.
func (s *survey) holdersStay(members []ring.Member, span model.Interval) bool {
	for id, h := range s.holdings {
		active := func(m ring.Member) bool { return m.ID == id && m.State == ring.Active }
		if h.held.Overlaps(span) && !slices.ContainsFunc(members, active) {
			return false
		}
	}
	return true
}
