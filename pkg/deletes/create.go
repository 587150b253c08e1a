package deletes

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"logstore/internal/monotime"
	"logstore/pkg/limits"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// Params describe which lines to delete.
type Params struct {
	Query string
	// IsSearch is set if Query is not the client's text, but the result of search.ParseForDeletion.
	IsSearch bool
	// Start and End are in nanoseconds, both inclusive.
	Start, End int64
	// MaxInterval splits a request with line filters into parts; 0 uses the configured interval.
	MaxInterval time.Duration
}

// invalid is an ErrInvalid with its own text.
type invalid struct{ text string }

// Error implements error.
func (e invalid) Error() string { return e.text }

// Unwrap makes it an ErrInvalid.
func (e invalid) Unwrap() error { return ErrInvalid }

func refuse(format string, args ...any) error { return invalid{fmt.Sprintf(format, args...)} }

// Add creates a request. When it returns, the request is in the bucket and queries of this member apply it.
func (s *Store) Add(ctx context.Context, tenant string, p Params) (id string, err error) {
	now := s.now()
	p, parts, err := s.plan(tenant, p, now)
	if err != nil {
		return "", err
	}
	release, err := s.turn(ctx)
	if err != nil {
		return "", err
	}
	defer func() { release() }()
	if !s.asked {
		_ = s.refresh(ctx) // Queries report this error. A new request does not depend on the others.
	}
	if err := s.admit(tenant, storedQuery(p), len(parts)); err != nil {
		return "", err
	}
	e := s.newEvent(tenant, p, parts, now)
	if err := e.put(ctx, s.bucket); err != nil {
		return "", err
	}
	if err := pointAdded.Hit(); err != nil {
		return "", err
	}
	s.note(e)
	s.metrics.received.WithLabelValues(tenant).Inc()
	// The query is not logged, because it often quotes the secret that is to be deleted.
	s.logger.Info("delete request created", "tenant", tenant, "request", e.ID, "parts", len(parts),
		"start", time.Unix(0, p.Start).UTC(), "end", time.Unix(0, p.End).UTC())
	// Release first: two members that broadcast at the same time would wait for each other.
	release()
	release = func() {}
	s.broadcastEvent(e)
	return e.ID, nil
}

// Draft returns the request that Add would create, without an ID and parts. It stores nothing.
func (s *Store) Draft(tenant string, p Params) (Request, error) {
	p, _, err := s.plan(tenant, p, s.now())
	if err != nil {
		return Request{}, err
	}
	return Request{Tenant: tenant, First: p.Start, Last: p.End, Query: p.Query}, nil
}

// plan turns the parameters of a client into those of a new request, and returns the time spans of its parts.
func (s *Store) plan(tenant string, p Params, now time.Time) (Params, []timeRange, error) {
	if err := s.Allowed(tenant); err != nil {
		return p, nil, err
	}
	query, err := s.spareLinesWithoutLevel(tenant, p)
	if err != nil {
		return p, nil, err
	}
	p.Query = spareFailedLines(query)
	parts, err := s.check(p, now)
	return p, parts, err
}

// spareFailedLines returns the query of a new request. In LogQL a line passes a parser or a comparison that fails on
// it, so customer=42 would also delete the customer guest. The filters against such lines become part of the stored
// query: Loki and earlier releases then apply them, too, and requests that were stored without them keep their meaning.
func spareFailedLines(query string) string {
	q, err := syntax.ParseLog(query)
	if err != nil || syntax.SearchAddition(q) != "" {
		return query // check refuses invalid queries in the words of the client, and no term of a search can fail.
	}
	spared, err := syntax.InsertStages(query, pipeline.ErrorGuards(q.Stages))
	if err != nil {
		panic("BUG: a delete request's query cannot be parsed again: " + err.Error())
	}
	return spared
}

// newEvent returns a request with an unused ID: IDs have only 32 bits.
func (s *Store) newEvent(tenant string, p Params, parts []timeRange, now time.Time) *event {
	s.mu.RLock()
	defer s.mu.RUnlock()
	e := &event{Tenant: tenant, Created: now.UnixMilli(), Query: storedQuery(p), Parts: parts, Generation: s.current.after(tenant, now)}
	for salt := p.Start ^ p.End; ; salt++ {
		e.ID = requestID(tenant, p.Query, now.UnixNano(), salt)
		if len(s.current.named(tenant, e.ID)) == 0 && !s.hasEvent(tenant, e.ID) {
			return e
		}
	}
}

// broadcastEvent broadcasts an event to the other members, so that they apply it at once.
func (s *Store) broadcastEvent(e *event) {
	body, err := json.Marshal(e)
	if err != nil {
		panic("BUG: an event that was written has no JSON: " + err.Error())
	}
	s.broadcast(append([]byte(e.key()+"\n"), body...))
}

// hasEvent reports whether there is an event with this request ID. The cancellation of an earlier request would also
// cancel a new one with the same ID.
func (s *Store) hasEvent(tenant, id string) bool {
	add, cancel := event{Tenant: tenant, ID: id}, event{Tenant: tenant, ID: id, cancel: true}
	return s.events[add.key()] != nil || s.events[cancel.key()] != nil
}

// Allowed returns ErrDisabled for tenants for which deletion is disabled.
func (s *Store) Allowed(tenant string) error {
	if s.limits.For(tenant).DeletionMode == limits.DeletionDisabled {
		return ErrDisabled
	}
	return nil
}

// check validates the parameters and returns the time spans of the request's parts.
func (s *Store) check(p Params, now time.Time) ([]timeRange, error) {
	start, end := wholeMillis(p.Start, p.End)
	if end*millisecond > UpTo(now) {
		return nil, refuse("deletes in the future are not allowed")
	}
	if p.Start >= p.End {
		return nil, refuse("start time can't be greater than or equal to end time")
	}
	q, err := syntax.ParseLog(p.Query)
	if stored := storedQuery(p); err == nil && stored != p.Query {
		_, err = syntax.ParseLog(stored) // Earlier releases apply the limit on the length to the stored query.
	}
	if err == nil {
		// An invalid template, address or pattern would make a request that never matches.
		_, err = pipeline.Build(q.Stages)
	}
	if err != nil {
		return nil, refuse("invalid query expression: %s", err)
	}
	if err := refuseAdditions(q); err != nil && !p.IsSearch {
		return nil, err
	}
	length := time.Duration(p.End - p.Start)
	if p.MaxInterval > length {
		return nil, refuse("max_interval can't be greater than the interval to be deleted (%s)", length)
	}
	if len(q.Stages) == 0 {
		return splitSpan(start, end, 0), nil
	}
	interval := s.cfg.MaxInterval
	if p.MaxInterval > 0 && (interval == 0 || p.MaxInterval < interval) {
		interval = p.MaxInterval
	}
	return splitSpan(start, end, interval.Milliseconds()), nil
}

// Cancel cancels a request. Without force this is only possible within the cancel period and before processing begins.
// With force the parts that are not processed are cancelled, and a processed request is removed from the table.
func (s *Store) Cancel(ctx context.Context, tenant, id string, force bool) error {
	if err := s.Allowed(tenant); err != nil {
		return err
	}
	release, err := s.turn(ctx)
	if err != nil {
		return err
	}
	defer func() { release() }()
	found, ok := s.request(tenant, id)
	if !ok || force || s.mayLackEvent(ctx, tenant, id) {
		// Another member may have created or processed it. Within the cancel period no member processes it.
		if err := s.refresh(ctx); err != nil {
			return err
		}
		found, ok = s.request(tenant, id)
	}
	if !ok {
		release() // Polls need not wait for the peers and the other stores.
		release = func() {}
		return s.explainAbsence(ctx, tenant, id)
	}
	now := s.now()
	tooLate := monotime.Passed(time.UnixMilli(found.Created), s.cfg.CancelPeriod+1, now)
	if !force && (found.processed() > 0 || tooLate) {
		return ErrStarted
	}
	e := &event{Tenant: tenant, ID: id, Generation: s.generationAfter(tenant, now), cancel: true}
	if err := e.put(ctx, s.bucket); err != nil {
		return err
	}
	s.note(e)
	s.logger.Info("delete request cancelled", "tenant", tenant, "request", id, "force", force)
	release()
	release = func() {}
	s.broadcastEvent(e)
	return nil
}

// request returns one request of a tenant.
func (s *Store) request(tenant, id string) (r Request, ok bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	names := s.current.named(tenant, id)
	if len(names) == 0 {
		return r, false
	}
	return s.current.request(names), true
}

func (s *Store) generationAfter(tenant string, now time.Time) int64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.current.after(tenant, now)
}
