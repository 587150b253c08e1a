package deletes

import (
	"slices"

	"logstore/internal/bytesize"
	"logstore/pkg/logql/syntax"
)

// Tenants share the memory for pending requests, and the places in a pass of the compactor. No tenant gets all of
// either while another has need of it.

// admit refuses a new request if the tenant's pending requests would exceed its share of the memory that the other
// tenants leave. Stored requests are applied whatever they take.
func (s *Store) admit(tenant, query string, parts int) error {
	parsed, _ := syntax.ParseStoredLog(query) // Validation reports an invalid query.
	needed := queryMemory(query, parsed) + int64(parts)*partMemory(query)
	s.mu.RLock()
	defer s.mu.RUnlock()
	taken, allowed := s.compiled.pendingBytes[tenant], s.maxMemory.Allowed(tenant, s.compiled.pendingBytes)
	if taken+needed <= allowed {
		return nil
	}
	return refuse("the request needs %s of memory, and the tenant's pending delete requests take %s of the %s "+
		"allowed: simplify the query, wait until requests are processed, or give the members more memory",
		bytesize.FormatIEC(needed), bytesize.FormatIEC(taken), bytesize.FormatIEC(allowed))
}

// inTurns returns the first request of each tenant, then the second of each, and so on.
func inTurns(requests []Request) []Request {
	var rounds [][]Request
	seen := map[string]int{}
	for _, r := range requests {
		round := seen[r.Tenant]
		seen[r.Tenant]++
		if round == len(rounds) {
			rounds = append(rounds, nil)
		}
		rounds[round] = append(rounds[round], r)
	}
	return slices.Concat(rounds...)
}
