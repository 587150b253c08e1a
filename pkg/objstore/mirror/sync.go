package mirror

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"logstore/internal/failpoint"
	"logstore/pkg/objstore"
)

var pointCopied = failpoint.New("mirror/copied", "an object of state was changed in another store, its journal was not")

// Sync makes the places alike that can be reached, and returns the errors of the others. It does not wait for a place
// that is unresponsive.
func (m *Mirror) Sync(ctx context.Context) error {
	_, err := m.sync(ctx)
	return err
}

// sync is Sync after a change of some keys in the home. It also returns the places that it could read.
func (m *Mirror) sync(ctx context.Context, changed ...string) ([]*scan, error) {
	if len(m.places) == 1 {
		return nil, nil
	}
	m.syncing.Lock()
	defer m.syncing.Unlock()
	ctx = bounded(ctx)

	scans, unread := m.scanAllLocked(ctx, changed)
	errs := []error{unread}
	var writable []*scan
	for _, s := range scans {
		if err := m.writeJournal(ctx, s); err != nil {
			errs = append(errs, m.cannot("update", s.place, err))
			continue
		}
		writable = append(writable, s)
	}
	keys := allKeys(scans)
	for _, s := range writable {
		errs = append(errs, m.cannot("update", s.place, m.update(ctx, s, scans, keys)))
	}

	err := errors.Join(errs...)
	if ctx.Err() != nil {
		return scans, err
	}
	if err != nil && !m.failing {
		m.logger.Warn("cannot keep state alike in all object stores, retrying", "state", m.cfg.Name, "err", err)
	}
	m.failing = err != nil
	m.unread.Store(&unread)
	return scans, err
}

// scanAllLocked returns the places that can be read, with their changes, and the errors of the others.
func (m *Mirror) scanAllLocked(ctx context.Context, changed []string) ([]*scan, error) {
	var scans, complete []*scan
	var errs []error
	for _, p := range m.places {
		if s, err := m.scanPlace(ctx, p, changed); err != nil {
			errs = append(errs, m.cannot("read", p, err))
		} else {
			scans = append(scans, s)
		}
	}
	findChanges(scans, time.Now())
	keys := allKeys(scans)
	for _, s := range scans {
		if err := m.addFormerRemovals(ctx, s, keys); err != nil {
			errs = append(errs, m.cannot("read", s.place, err))
		} else {
			complete = append(complete, s)
		}
	}
	return complete, errors.Join(errs...)
}

// update gives a place the newest version of each key.
func (m *Mirror) update(ctx context.Context, s *scan, scans []*scan, keys []string) error {
	changes := 0
	for _, key := range keys {
		best, source := newest(scans, key)
		if best.content() != s.entries[key].content() {
			done, err := s.replace(ctx, key, best, source)
			if err != nil {
				return err
			}
			if !done {
				continue
			}
			changes++
		}
		s.entries[key] = best
	}
	if changes > 0 && s.place == m.places[0] {
		m.logger.Info("state taken from another object store", "state", m.cfg.Name, "objects", changes, "to", m.Name())
	}
	return m.writeJournal(ctx, s)
}

// replace copies an object from its source, or removes it. It does nothing if either place has changed the object since
// its scan: the next Sync finds that change.
func (s *scan) replace(ctx context.Context, key string, best entry, source *scan) (done bool, err error) {
	body, unchanged, err := source.reread(ctx, key)
	if err != nil || !unchanged {
		return false, err
	}
	if _, unchanged, err = s.reread(ctx, key); err != nil || !unchanged {
		return false, err
	}
	if best.Removed != 0 {
		err = s.bucket.Delete(ctx, key)
	} else {
		err = s.bucket.Put(ctx, key, body)
	}
	if err != nil {
		return false, err
	}
	return true, pointCopied.Hit()
}

// reread returns an object, and whether it still agrees with its entry.
func (s *scan) reread(ctx context.Context, key string) (body []byte, unchanged bool, err error) {
	body, err = s.bucket.Get(ctx, key)
	if errors.Is(err, objstore.ErrNotFound) {
		return nil, s.entries[key].content() == "", nil
	}
	return body, s.entries[key].content() == hash(body), err
}

// writeJournal stores the entries of a place if they have changed.
func (m *Mirror) writeJournal(ctx context.Context, s *scan) error {
	if maps.Equal(s.entries, s.stored) {
		return nil
	}
	body, err := s.entries.encode()
	if err != nil {
		return err
	}
	// The objects must be durable first. An entry without its object would be taken for a removal.
	if err := objstore.Sync(ctx, s.bucket); err != nil {
		return err
	}
	if err := s.bucket.Put(ctx, m.journalKey(), body); err != nil {
		return err
	}
	s.stored = maps.Clone(s.entries)
	return objstore.Sync(ctx, s.bucket)
}

// cannot adds the kind of state and the place to an error, unless that is nil.
func (m *Mirror) cannot(verb string, p *place, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot %s %s in %s: %w", verb, m.cfg.Name, p.bucket.Name(), err)
}

// bounded returns a context whose requests end soon if their place is unresponsive.
func bounded(ctx context.Context) context.Context {
	return objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
}
