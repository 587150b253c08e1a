package snapshot

import (
	"slices"
	"strings"
	"time"

	"logstore/pkg/model"
)

// RestoreKey is the key of the Restore, in the bucket of the newest period's index.
const RestoreKey = "__logstore__/restore.json"

// Restore is the record of a restore. It tells a repeated restore that the chunks in the storage are its own. It tells
// a later backup that the store continues the one whose snapshots it finds.
type Restore struct {
	Version int `json:"version"`
	// Backup and Store are the IDs in the backup's owner record.
	Backup   string `json:"backup"`
	Store    string `json:"store,omitempty"`
	Snapshot string `json:"snapshot"`
	// Complete is set if another run would find nothing to add.
	Complete bool `json:"complete"`
	// Ended is true if the last run has written the index, even if it had to leave something out. Release 0.11.0 does
	// not write the field.
	Ended *bool `json:"ended,omitempty"`
	// Newest is a time in milliseconds after which no chunk of the snapshot ends. Release 0.11.0 does not write it.
	Newest    int64     `json:"newest,omitempty"`
	Selection Selection `json:"selection,omitzero"`
}

// HasEnded reports whether it is certain that the restore was not interrupted.
func (r *Restore) HasEnded() bool { return r.Complete || (r.Ended != nil && *r.Ended) }

// Selection chooses the lines of a restore. The zero value chooses all.
type Selection struct {
	// From and To are dates in UTC, such as 2026-01-10. Both days are included.
	From    string   `json:"from,omitempty"`
	To      string   `json:"to,omitempty"`
	Tenants []string `json:"tenants,omitempty"`
}

// IsZero reports whether the selection has all lines.
func (s Selection) IsZero() bool { return s.From == "" && s.To == "" && len(s.Tenants) == 0 }

// Has reports whether a chunk is selected, which it is if it overlaps one of the days.
func (s Selection) Has(ref model.ChunkRef) bool {
	date := func(millis int64) string { return time.UnixMilli(millis).UTC().Format(time.DateOnly) }
	return s.IsZero() || s.Overlaps(ref.Tenant, date(ref.From), date(ref.Through))
}

// Overlaps reports whether one of a tenant's days from first to last is selected.
func (s Selection) Overlaps(tenant, first, last string) bool {
	hasTenant := len(s.Tenants) == 0 || slices.Contains(s.Tenants, tenant)
	return hasTenant && s.From <= last && (s.To == "" || first <= s.To)
}

// String describes the selection. It is empty for all lines.
func (s Selection) String() string {
	var parts []string
	if s.From != "" {
		parts = append(parts, "from "+s.From)
	}
	if s.To != "" {
		parts = append(parts, "to "+s.To)
	}
	if len(s.Tenants) > 0 {
		parts = append(parts, "of tenant "+strings.Join(slices.Sorted(slices.Values(s.Tenants)), ", "))
	}
	return strings.Join(parts, " ")
}
