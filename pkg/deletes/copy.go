package deletes

import (
	"context"
	"fmt"
)

// UnmergedEvents reports whether this store has read events that are not in the table yet, or an outdated table.
func (s *Store) UnmergedEvents(ctx context.Context) bool {
	release, err := s.turn(ctx)
	if err != nil {
		return false
	}
	defer release()
	return len(s.events) > 0 || s.copies.outdated()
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
	object, err := next.encode(to.cfg.Directory)
	if err == nil {
		err = to.writeTable(ctx, object, func() error { return nil })
	}
	if err != nil {
		return 0, fmt.Errorf("cannot copy delete requests: %w", err)
	}
	return copied, nil
}
