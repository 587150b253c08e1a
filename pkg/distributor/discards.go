package distributor

import (
	"strings"

	"logstore/pkg/push/discards"
	"logstore/pkg/wal"
)

// remember counts discarded entries for the usage report.
func (m *metrics) remember(tenant, reason string, outcome discards.Outcome, entries, bytes int) {
	amount := discards.Amount{Lines: int64(entries), Bytes: int64(bytes)}
	if entries == 0 && bytes > 0 { // The lines of a malformed part cannot be counted.
		amount.Pushes = 1
	}
	m.recent.Add(discards.Key{Tenant: tenant, Reason: reason, Outcome: outcome}, amount)
}

// unavailableReason says why no ingester has stored a push. It reads the text, because a peer sends no more of the
// cause.
func unavailableReason(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, wal.ErrNoSpace.Error()):
		return discards.DiskFull
	case strings.Contains(text, "memory_limit"):
		return discards.MemoryLimit
	}
	return discards.Unavailable
}
