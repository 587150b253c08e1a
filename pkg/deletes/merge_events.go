package deletes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"logstore/pkg/objstore"
)

// MergeEvents merges events into the table and marks parts as processed. Only the leader of the compactor may call it.
// checkHeld is called right before the table is written and returns an error if the caller is no longer the leader.
//
// Events are removed by the call after the one that merged them, if the table still has them. If another member that
// took itself for the leader has overwritten the table meanwhile, they are merged again.
func (s *Store) MergeEvents(ctx context.Context, processed []Part, checkHeld func() error) error {
	release, err := s.turn(ctx)
	if err != nil {
		return err
	}
	defer func() {
		release()
		if len(processed) > 0 {
			s.broadcast(nil)
		}
	}()
	err = s.refresh(ctx)
	if len(s.damaged) > 0 && errors.Is(err, errDamaged) {
		if err := s.quarantine(ctx, checkHeld); err != nil {
			return errors.Join(errDamaged, err)
		}
		err = s.refresh(ctx)
	}
	if err != nil && s.object != nil && isDamaged(err) {
		err = s.restoreTable(ctx, checkHeld, err)
	}
	if err != nil {
		return err
	}
	next := s.eventsMerged()
	for _, p := range processed {
		known, ok := next.parts[p.Name()]
		if !ok || known.State == Processed {
			continue
		}
		known.State = Processed
		next.put(known)
		next.touch(p.Tenant, next.after(p.Tenant, s.now()))
		s.metrics.processed.WithLabelValues(p.Tenant).Inc()
	}
	same := maps.Equal(next.parts, s.stored.parts) && maps.Equal(next.generations, s.stored.generations)
	if same && !s.copies.outdated() {
		return s.removeEvents(ctx)
	}
	object, err := next.encode(s.cfg.Directory)
	if err != nil {
		return fmt.Errorf("cannot write delete requests: %w", err)
	}
	if err := s.writeTable(ctx, object, checkHeld); err != nil {
		return fmt.Errorf("cannot write delete requests: %w", err)
	}
	if err := pointTable.Hit(); err != nil {
		return err
	}
	s.stored, s.object = next, object
	s.rebuildViews()
	return nil
}

// restoreTable replaces a damaged table by the last one that was read. Nothing is lost: what was merged into the damaged one
// still exists as events.
func (s *Store) restoreTable(ctx context.Context, checkHeld func() error, why error) error {
	if err := checkHeld(); err != nil {
		return errors.Join(why, err)
	}
	if _, err := objstore.QuarantineCopy(ctx, s.bucket, s.tableKey()); err != nil {
		return errors.Join(why, err)
	}
	if err := s.writeTable(ctx, s.object, checkHeld); err != nil {
		return errors.Join(why, err)
	}
	if err := s.refresh(ctx); err != nil {
		return err
	}
	s.logger.Error("delete request table damaged, rewriting", "key", s.tableKey(), "err", why)
	return nil
}

// removeEvents removes the events, all of which are in the table. Adds are removed before cancels: an add without its
// cancel would restore the request.
func (s *Store) removeEvents(ctx context.Context) error {
	for _, key := range slices.Sorted(maps.Keys(s.events)) {
		if err := s.bucket.Delete(ctx, key); err != nil {
			return fmt.Errorf("cannot remove a delete request's event: %w", err)
		}
		delete(s.events, key)
		if err := pointEventsMerged.Hit(); err != nil {
			return err
		}
	}
	return nil
}
