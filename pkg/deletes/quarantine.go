package deletes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/objstore"
)

// damaged has the errors of the events and rewrites that cannot be read, by key. The others are still applied, and
// queries report that something may be missing, until the leader of the compactor has quarantined the damaged ones.
type damaged map[string]error

// errDamaged is wrapped by the error for damaged objects.
var errDamaged = errors.New("an object is damaged")

func (d damaged) err() error {
	if len(d) == 0 {
		return nil
	}
	key := slices.Min(slices.Collect(maps.Keys(d)))
	return fmt.Errorf("cannot read delete request objects (%d in total), such as %s: %w: %w",
		len(d), key, errDamaged, d[key])
}

// isDamaged reports whether err is due to invalid contents, so that a retry does not help.
func isDamaged(err error) bool {
	return errors.Is(err, boltindex.ErrCorrupt) || errors.Is(err, ErrTable) || errors.Is(err, objstore.ErrCorrupt)
}

// DamagedRewrites reads the requests and returns the tenants with a damaged rewrite. The leader of the compactor writes it
// again before it calls MergeEvents.
func (s *Store) DamagedRewrites(ctx context.Context) []string {
	release, err := s.turn(ctx)
	if err != nil {
		return nil
	}
	defer release()
	_ = s.refresh(ctx) // MergeEvents returns the same error.
	var tenants []string
	for key := range s.damaged {
		if rest, ok := strings.CutPrefix(key, replacedPrefix); ok {
			tenant, _, _ := strings.Cut(rest, "/")
			tenants = append(tenants, tenant)
		}
	}
	slices.Sort(tenants)
	return slices.Compact(tenants)
}

// Processed returns the filters of a tenant's processed parts.
func (s *Store) Processed(tenant string) []*Filter { return s.inState(tenant, Processed) }

// Unprocessed returns the filters of a tenant's parts that are not processed.
func (s *Store) Unprocessed(tenant string) []*Filter { return s.inState(tenant, Received) }

// Remembers reports whether the requests of a tenant have ever changed, even if all of them were cancelled.
func (s *Store) Remembers(tenant string) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.current.generations[tenant] != 0
}

func (s *Store) inState(tenant, state string) []*Filter {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []*Filter
	for _, name := range slices.Sorted(maps.Keys(s.current.parts)) {
		if p := s.current.parts[name]; p.Tenant == tenant && p.State == state {
			if f := s.compileLocked(name, p); f != nil {
				out = append(out, f)
			}
		}
	}
	return out
}

// quarantine quarantines the damaged events and rewrites. The request of a damaged event is lost and must be created
// again.
func (p *place) quarantine(ctx context.Context, checkHeld func() error) error {
	for _, key := range slices.Sorted(maps.Keys(p.damaged)) {
		if err := checkHeld(); err != nil {
			return err
		}
		to, err := objstore.Quarantine(ctx, p.bucket, key)
		if err != nil {
			return err
		}
		p.logger.Error("delete request damaged, quarantined; create it again", "key", key, "to", to, "err", p.damaged[key])
	}
	return nil
}
