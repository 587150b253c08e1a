package deletes

import (
	"context"
	"fmt"
	"slices"
)

// UnmergedEvents reports whether this store has read events that are not in the table yet, or an outdated table.
func (s *Store) UnmergedEvents(ctx context.Context) bool {
	release, err := s.turn(ctx)
	if err != nil {
		return false
	}
	defer release()
	merged := s.eventsMerged()
	return slices.ContainsFunc(s.places, func(p *place) bool { return len(p.events) > 0 || !p.has(merged) })
}

// CopyTo copies the requests that this store has read to the table of another store, which no process may use
// meanwhile. Requests that the other table has are not changed: their lines may be deleted here and still exist there.
func (s *Store) CopyTo(ctx context.Context, to *Store) (copied int, err error) {
	if err := to.Refresh(ctx); err != nil {
		return 0, err
	}
	release, err := to.turn(ctx)
	if err != nil {
		return 0, err
	}
	defer release()
	next := to.eventsMerged()
	for _, r := range s.Requests("") {
		if len(next.named(r.Tenant, r.ID)) > 0 {
			continue
		}
		copied++
		for _, p := range r.Parts {
			next.put(p)
		}
		next.touch(r.Tenant, next.after(r.Tenant, to.now()))
	}
	if copied == 0 {
		return 0, nil
	}
	if err := to.storeTable(ctx, next, func() error { return nil }); err != nil {
		return 0, fmt.Errorf("cannot copy delete requests: %w", err)
	}
	return copied, nil
}
