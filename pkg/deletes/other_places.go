package deletes

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
)

// A configuration with several object stores keeps the requests in all of them, so that each store can become the
// home, or leave the configuration, at any time. Nothing is ever moved:
//
//   - A reader merges all places. A request counts if any place has it, and a part is processed if any place says so.
//   - A member writes an event to the home, and then to the other places as far as they accept it.
//   - The leader writes the merged table to each place that has another one.
//
// A place may be out of date: it was not configured for a while, it is read-only, or it is the directory of another
// member. Such a place must not bring back a cancelled request. So each place has a note of the requests that it has
// held, and a request that is in the note but no longer in the place was cancelled. That also holds for cancellations
// by Loki and by earlier releases, which know neither the note nor the other places.

const heldKey = ownPrefix + "held.json"

// heldRequests are the times of creation of requests in milliseconds, by tenant:id.
type heldRequests map[string]int64

// heldNote is the content of the note of held requests.
type heldNote struct {
	Version  int          `json:"version"`
	Requests heldRequests `json:"requests"`
}

func (p *place) readHeld(ctx context.Context) (heldRequests, error) {
	if !p.shared {
		return nil, nil
	}
	var note heldNote
	found, err := p.readNote(ctx, heldKey, &note)
	if !found || note.Version != noteVersion {
		return nil, err
	}
	return note.Requests, nil
}

// noteHeld adds requests to the note. If two members do so at once, the leader's next pass adds what was overwritten.
func (p *place) noteHeld(ctx context.Context, more heldRequests) error {
	if !p.shared || p.held.includes(more) {
		return nil
	}
	noted, err := p.readHeld(ctx)
	if err != nil {
		return err
	}
	all := maps.Clone(more)
	maps.Copy(all, noted)
	if err := p.writeNote(ctx, heldKey, heldNote{Version: noteVersion, Requests: all}); err != nil {
		return err
	}
	// The requests that other members have noted must wait for the next read, which also finds their events.
	known := maps.Clone(more)
	maps.Copy(known, p.held)
	p.held = known
	return nil
}

func (h heldRequests) includes(other heldRequests) bool {
	for id := range other {
		if _, ok := h[id]; !ok {
			return false
		}
	}
	return true
}

// held returns the requests of the table.
func (t *requestTable) held() heldRequests {
	out := make(heldRequests, len(t.byID))
	for id, names := range t.byID {
		out[id] = t.parts[names[0]].Created
	}
	return out
}

// eventsMerged returns the requests of all places with the events applied, adds before cancels.
func (s *Store) eventsMerged() *requestTable {
	var merged *requestTable
	var cancelled []string
	cancels := map[string]*event{}
	for _, p := range s.places {
		t := p.withAdds()
		cancelled = append(cancelled, p.cancelled(t)...)
		for key, e := range p.events {
			if e.cancel {
				cancels[key] = e
			}
		}
		if merged == nil {
			merged = t
		} else {
			merged.merge(t)
		}
	}
	for _, id := range cancelled {
		for _, name := range merged.byID[id] {
			merged.drop(name)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(cancels)) {
		merged.apply(cancels[key])
	}
	return merged
}

// cancelled returns the requests that the place has held, and that its current requests lack.
func (p *place) cancelled(current *requestTable) (ids []string) {
	for id, created := range p.held {
		tenant := id[:max(0, strings.LastIndexByte(id, ':'))]
		// A table that is lost, or restored from a backup, lacks requests that nobody has cancelled.
		changedSince := p.stored.generations[tenant] >= time.UnixMilli(created).UnixNano()
		if changedSince && len(current.byID[id]) == 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// merge adds the requests of another place.
func (t *requestTable) merge(other *requestTable) {
	for id, names := range other.byID {
		if len(t.byID[id]) == 0 {
			for _, name := range names {
				t.put(other.parts[name])
			}
			continue
		}
		for _, name := range t.byID[id] {
			// A request arrives with all its parts, so a part that one place lacks was cancelled there.
			if part, ok := other.parts[name]; !ok {
				t.drop(name)
			} else if part.State == Processed {
				t.put(part)
			}
		}
	}
	for tenant, generation := range other.generations {
		t.touch(tenant, generation)
	}
}

// rewrites returns the rewrites of all places, by key.
func (s *Store) rewrites() map[string]*rewrite {
	all := map[string]*rewrite{}
	for _, p := range s.places {
		maps.Copy(all, p.replaced)
	}
	return all
}

// everywhere makes a change in the home, and then in the other places. Only the home has to accept it: the leader
// brings the other places up to date when they accept changes again.
func (s *Store) everywhere(ctx context.Context, change func(context.Context, *place) error) error {
	if err := change(ctx, s.place); err != nil {
		return err
	}
	for _, p := range s.places[1:] {
		if err := change(p.bounded(ctx), p); err != nil {
			s.logger.Warn("cannot copy delete requests to another store, retrying",
				"bucket", p.bucket.Name(), "err", err)
		}
	}
	return nil
}

// putEvent stores a new event in all places.
func (s *Store) putEvent(ctx context.Context, e *event) error {
	return s.everywhere(ctx, func(ctx context.Context, p *place) error {
		if err := e.put(ctx, p.bucket); err != nil || e.cancel {
			return err
		}
		if p != s.place {
			p.events[e.key()] = e // Store.note does this for the home.
		}
		if err := p.noteHeld(ctx, heldRequests{e.Tenant + ":" + e.ID: e.Created}); err != nil {
			s.logger.Warn("cannot note a delete request, retrying", "bucket", p.bucket.Name(), "err", err)
		}
		return nil
	})
}

// storeTable makes a table that of all places. It removes the events of the places that had the table already.
func (s *Store) storeTable(ctx context.Context, next *requestTable, checkHeld func() error) error {
	// Each place notes its own requests before another place gets them.
	ever := next.held()
	err := s.everywhere(ctx, func(ctx context.Context, p *place) error {
		if !p.shared {
			return nil
		}
		own := p.withAdds().held()
		maps.Copy(ever, own)
		maps.Copy(ever, p.held)
		return p.noteHeld(ctx, own)
	})
	if err != nil {
		return err
	}

	var object []byte
	defer func() {
		if object != nil {
			s.rebuildViews()
		}
	}()
	return s.everywhere(ctx, func(ctx context.Context, p *place) (err error) {
		if p.has(next) {
			if err := p.noteHeld(ctx, ever); err != nil {
				return err
			}
			return p.removeEvents(ctx)
		}
		if object == nil {
			if object, err = next.encode(s.cfg.Directory); err != nil {
				return err
			}
		}
		if err := p.writeTable(ctx, object, checkHeld); err != nil {
			return err
		}
		if err := pointTable.Hit(); err != nil {
			return err
		}
		p.stored, p.object = next, object
		return p.noteHeld(ctx, ever)
	})
}

// failures returns the errors of the last read of all places.
func (s *Store) failures() error {
	var errs []error
	for _, p := range s.places {
		errs = append(errs, p.failure)
	}
	return errors.Join(errs...)
}
