package deletes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
)

// If the requests are kept in a directory, each member may have its own. A member learns of the requests in the other
// directories from broadcasts and from Compare. It stores none of them, because it could miss their cancellation. It
// only warns in the answers of their tenants, and refuses to cancel them.

// IDs are the sorted IDs of requests, by tenant.
type IDs map[string][]string

func (ids IDs) has(tenant, id string) bool {
	_, found := slices.BinarySearch(ids[tenant], id)
	return found
}

// remoteRequest is a request of another member that this store has not found in its place.
type remoteRequest struct {
	// holder is a member that has the request. It is empty if only a broadcast has told of the request.
	holder string
	// generation is the generation of that broadcast's event.
	generation int64
	// missing is set once the place is known to lack the request. Until then, the event hides the lines.
	missing bool
}

// remoteRequests are by tenant and ID. Store.mu guards them.
type remoteRequests map[string]map[string]*remoteRequest

func (r remoteRequests) put(tenant, id string, request *remoteRequest) {
	if r[tenant] == nil {
		r[tenant] = map[string]*remoteRequest{}
	}
	r[tenant][id] = request
}

func (r remoteRequests) remove(tenant, id string) {
	delete(r[tenant], id)
	if len(r[tenant]) == 0 {
		delete(r, tenant)
	}
}

func (r remoteRequests) each(fn func(tenant, id string, request *remoteRequest)) {
	for tenant, requests := range r {
		for id, request := range requests {
			fn(tenant, id, request)
		}
	}
}

func (r remoteRequests) isMissing(tenant string) bool {
	for _, request := range r[tenant] {
		if request.missing {
			return true
		}
	}
	return false
}

// noteBroadcast remembers that an event has come from another member, and not from the place.
func (s *Store) noteBroadcast(e *event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.cancel {
		s.remote.remove(e.Tenant, e.ID)
	} else if objstore.IsDirectory(s.bucket) && !s.knowsLocked(e.Tenant, e.ID) {
		s.remote.put(e.Tenant, e.ID, &remoteRequest{generation: e.Generation})
	}
}

func (s *Store) knowsLocked(tenant, id string) bool { return len(s.current.named(tenant, id)) > 0 }

// markMissing marks the requests of broadcasts that the place has turned out to lack. It precedes rebuildViews, so that
// the warning begins before their lines show.
func (s *Store) markMissing() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remote.each(func(tenant, id string, request *remoteRequest) {
		// A table that has merged the event and then its cancellation shows that only by its generation.
		mayBeMerged := s.stored.generations[tenant] >= request.generation
		request.missing = request.missing || (!mayBeMerged && !s.hasEvent(tenant, id))
	})
}

// forgetFoundLocked keeps only the requests that are still missing after the place has been read.
func (s *Store) forgetFoundLocked() {
	s.remote.each(func(tenant, id string, request *remoteRequest) {
		if !request.missing || s.knowsLocked(tenant, id) {
			s.remote.remove(tenant, id)
		}
	})
}

// mayLackEvent reports whether a request may be known only from a broadcast. Its cancellation would then be stored
// beside no request. The caller holds Store.refreshing.
func (s *Store) mayLackEvent(ctx context.Context, tenant, id string) bool {
	add := event{Tenant: tenant, ID: id}
	if s.events[add.key()] == nil {
		return false
	}
	_, err := s.bucket.Stat(ctx, add.key())
	return err != nil
}

// explainAbsence returns the error for the cancellation of a request that the place lacks. That is ErrNotFound only
// if nothing says that the request is elsewhere.
func (s *Store) explainAbsence(ctx context.Context, tenant, id string) error {
	err := home.CheckGone(ctx, s.bucket, tenant+":"+id)
	s.mu.RLock()
	if request := s.remote[tenant][id]; err == nil && request != nil {
		err = home.NotShared(cmp.Or(request.holder, "the member that created it")) // That member may be down.
	}
	s.mu.RUnlock()
	if err == nil {
		err = home.CheckSettled(ctx, s.bucket)
	}
	if err != nil {
		return fmt.Errorf("cannot cancel the delete request: %w", err)
	}
	return ErrNotFound
}

// LacksRequests reports whether another member has a request that this store cannot read.
func (s *Store) LacksRequests() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return slices.ContainsFunc(slices.Collect(maps.Keys(s.remote)), s.remote.isMissing)
}

// InForce returns the requests in this store's place that queries still have to apply.
func (s *Store) InForce() IDs {
	s.mu.RLock()
	defer s.mu.RUnlock()
	ids := IDs{}
	for _, p := range s.current.parts {
		if p.State != Processed && s.remote[p.Tenant][p.ID] == nil {
			ids[p.Tenant] = append(ids[p.Tenant], p.ID)
		}
	}
	for tenant, v := range s.views {
		for _, r := range v.replaced {
			for _, p := range r.Parts {
				if s.knowsLocked(tenant, p.ID) {
					ids[tenant] = append(ids[tenant], p.ID)
				}
			}
		}
	}
	for tenant, list := range ids {
		slices.Sort(list)
		ids[tenant] = slices.Compact(list)
	}
	return ids
}

// AskPeers returns the result of InForce on the other members by their names, and whether all have answered. With
// reread they call Refresh first.
type AskPeers func(ctx context.Context, reread bool) (byMember map[string]IDs, complete bool)

// Compare finds the requests of other members that this store cannot read. A request counts as missing if a member has
// it both before and after this store has read its place. That never happens in a shared place, however requests are
// created and cancelled meanwhile. A request stays missing while its holder does not answer.
func (s *Store) Compare(ctx context.Context, ask AskPeers) error {
	before, complete := ask(ctx, false)
	withdrawn := s.updateHolders(before, complete)
	if len(withdrawn) == 0 && len(s.unknown(before)) == 0 {
		return nil
	}
	// This also finds a request that its holder has carried to this store's place.
	if err := s.Refresh(ctx); err != nil {
		return err
	}
	unknown := s.unknown(before)
	if len(withdrawn) == 0 && len(unknown) == 0 {
		return nil
	}
	after, _ := ask(ctx, true)

	s.mu.Lock()
	defer s.mu.Unlock()
	withdrawn.each(func(tenant, id string, _ *remoteRequest) {
		if holderOf(after, tenant, id) == "" {
			s.remote.remove(tenant, id)
		}
	})
	unknown.each(func(tenant, id string, request *remoteRequest) {
		if after[request.holder].has(tenant, id) && !s.knowsLocked(tenant, id) {
			s.remote.put(tenant, id, request)
		}
	})
	return nil
}

// updateHolders notes which members have the remote requests, and returns the missing ones that none has any more.
func (s *Store) updateHolders(byMember map[string]IDs, complete bool) (withdrawn remoteRequests) {
	s.mu.Lock()
	defer s.mu.Unlock()
	withdrawn = remoteRequests{}
	s.remote.each(func(tenant, id string, request *remoteRequest) {
		_, holderAnswers := byMember[request.holder]
		if request.holder == "" {
			holderAnswers = complete
		}
		if holder := holderOf(byMember, tenant, id); holder != "" {
			request.holder = holder
		} else if holderAnswers && request.missing {
			withdrawn.put(tenant, id, request)
		}
	})
	return withdrawn
}

// unknown returns the requests of other members that this store neither applies nor knows to be missing.
func (s *Store) unknown(byMember map[string]IDs) remoteRequests {
	s.mu.RLock()
	defer s.mu.RUnlock()
	unknown := remoteRequests{}
	for member, requests := range byMember {
		for tenant, ids := range requests {
			for _, id := range ids {
				if !s.knowsLocked(tenant, id) && s.remote[tenant][id] == nil {
					unknown.put(tenant, id, &remoteRequest{holder: member, missing: true})
				}
			}
		}
	}
	return unknown
}

// holderOf returns a member that has a request, or "".
func holderOf(byMember map[string]IDs, tenant, id string) string {
	for member, ids := range byMember {
		if ids.has(tenant, id) {
			return member
		}
	}
	return ""
}
