package usage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/pkg/model/warn"
	"logstore/pkg/push/discards"
	"logstore/pkg/querier"
	"logstore/pkg/store/inventory"
)

// Question asks a member for its figures. Questions and answers travel as JSON.
type Question struct {
	Tenants []string `json:"tenants,omitempty"`
	// DiscardsOf names further tenants, of which only the discards are wanted.
	DiscardsOf []string `json:"discards_of,omitempty"`
	AllTenants bool     `json:"all_tenants,omitempty"`
	Disks      bool     `json:"disks,omitempty"`
}

// Wants reports whether the question is about a tenant.
func (q Question) Wants(tenant string) bool {
	return q.AllTenants || slices.Contains(q.Tenants, tenant)
}

// WantsDiscards reports whether the question is about the discards of a tenant.
func (q Question) WantsDiscards(tenant string) bool {
	return q.Wants(tenant) || slices.Contains(q.DiscardsOf, tenant)
}

// Answer has the figures in the memory of one member.
type Answer struct {
	// Member and Err are set by the caller.
	Member string `json:"-"`
	Err    error  `json:"-"`

	// CountsSince is zero if the member takes no pushes.
	CountsSince time.Time        `json:"counts_since,omitzero"`
	Discards    []discards.Count `json:"discards,omitempty"`
	// Storage is nil unless the member leads compaction, or once did.
	Storage       *inventory.Summary `json:"storage,omitempty"`
	ListingFailed bool               `json:"listing_failed,omitempty"`
}

// Discard is the count of a tenant and a reason on all members.
type Discard struct {
	discards.Key
	discards.Tally
	// Senders has the largest senders that the reader may see.
	Senders     []Sender `json:"senders,omitempty"`
	Description string   `json:"description"`
	// Setting is the key that decides, if there is one. Value is the tenant's value, if the setting is a limit.
	Setting string `json:"setting,omitempty"`
	Value   string `json:"value,omitempty"`
}

// addMembers adds the storage to a report, and returns the discards of all members.
func (r *Reporter) addMembers(ctx context.Context, report *Report, q Question) []discards.Count {
	report.DiscardsSince = time.Now().Add(-discards.Window)
	var counts []discards.Count
	for _, a := range r.Ask(ctx, q) {
		if a.Err != nil {
			report.Unreachable = append(report.Unreachable, a.Member)
			querier.Warn(ctx, warn.Remark, "member %s did not answer: its counts of refused lines are missing",
				a.Member)
			continue
		}
		if a.ListingFailed {
			querier.Warn(ctx, warn.Remark, "member %s cannot count the stored bytes: see its log for the cause",
				a.Member)
		}
		if a.Storage != nil && (report.Storage == nil || a.Storage.CountedAt.After(report.Storage.CountedAt)) {
			report.Storage = a.Storage
		}
		if a.CountsSince.After(report.DiscardsSince) {
			report.DiscardsSince = a.CountsSince
		}
		counts = append(counts, a.Discards...)
	}
	return counts
}

var worstFirst = []discards.Outcome{discards.Lost, discards.Retried, discards.Shortened, discards.Dropped}

// merge adds up the counts of equal keys.
func (r *Reporter) merge(counts []discards.Count) []Discard {
	rows, places := []Discard{}, map[discards.Key]int{}
	senders := map[discards.Key][]discards.SenderCount{}
	for _, c := range counts {
		if _, ok := places[c.Key]; !ok {
			places[c.Key] = len(rows)
			rows = append(rows, r.explain(c.Key))
		}
		rows[places[c.Key]].Merge(c.Tally)
		senders[c.Key] = append(senders[c.Key], c.Senders...)
	}
	for i := range rows {
		rows[i].Senders = mergeSenders(senders[rows[i].Key])
	}
	slices.SortFunc(rows, func(a, b Discard) int {
		return cmp.Or(
			slices.Index(worstFirst, a.Outcome)-slices.Index(worstFirst, b.Outcome),
			cmp.Compare(b.Lines+b.Pushes, a.Lines+a.Pushes),
			cmp.Compare(a.Tenant, b.Tenant),
			cmp.Compare(a.Reason, b.Reason),
		)
	})
	return rows
}

// explain returns the row of a key, without amounts.
func (r *Reporter) explain(key discards.Key) Discard {
	row := Discard{Key: key}
	row.Description, row.Setting = discards.Explain(key.Reason)
	name, isLimit := strings.CutPrefix(row.Setting, discards.LimitsPrefix)
	if !isLimit {
		return row
	}

	// Two reasons have a second limit.
	lim := r.Limits.For(key.Tenant)
	local, global := lim.MaxLocalStreamsPerUser, lim.MaxGlobalStreamsPerUser
	switch localIsLower := local > 0 && (global == 0 || local < global); {
	case name == "max_global_streams_per_user" && localIsLower:
		name = "max_streams_per_user"
	case name == "enforced_labels" && len(lim.EnforcedLabels) == 0:
		name = "policy_enforced_labels"
	}
	row.Setting, row.Value = discards.LimitsPrefix+name, fmt.Sprint(lim.Values()[name])
	return row
}
