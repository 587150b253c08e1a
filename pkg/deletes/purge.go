package deletes

import (
	"context"

	"logstore/internal/background"
	"logstore/internal/backoff"
)

// The caches on a member's disk have values of lines, and cannot tell which of their records a request concerns. So
// each member empties them after a request was processed. It waits for Config.PurgeAfter first: queries that began
// earlier may still add values, and one purge then serves all requests of that time.

// wantPurgeLocked asks for a purge if a table has a processed part that the current table lacks or has not processed.
func (s *Store) wantPurgeLocked(next *requestTable) {
	if !s.asked {
		return // The caches are empty when the process starts.
	}
	for name, p := range next.parts {
		if p.State == Processed && s.current.parts[name].State != Processed {
			background.Wake(s.purgeWanted)
			return
		}
	}
}

// runPurges calls Deps.Purge until the context ends. A part that is processed during a wait gets the next wait, so its
// last purge is between one and two times Config.PurgeAfter later.
func (s *Store) runPurges(ctx context.Context) {
	for s.purge != nil {
		select {
		case <-s.purgeWanted:
		case <-ctx.Done():
			return
		}
		if backoff.Sleep(ctx, s.cfg.PurgeAfter) != nil {
			return
		}
		s.purge()
		s.logger.Info("caches of skip indexes and columns emptied after a delete request")
	}
}
