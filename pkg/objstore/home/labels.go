package home

import (
	"context"
	"slices"

	"logstore/pkg/objstore"
)

// A cluster that starts with the home of another cluster label has been renamed, or shares that home. The stores cannot
// tell which, so both labels own the state from then on. A member that still runs with the earlier label disproves a
// rename: it removes the later labels when it next reads the record. In a rolling restart, the last member to start
// has the new label.

// hadLabel reports whether another cluster label has followed the given one.
func (r *record) hadLabel(label string) bool { return slices.Contains(r.Former, label) }

// relabel puts this cluster's label on the record of a home.
func (h *Home) relabel(ctx context.Context, b objstore.Bucket, home *record) error {
	// The record is read again, so that the write does not replace the mark of a move that has begun meanwhile.
	r, err := h.readRecord(ctx, b)
	if err != nil || !r.same(home) {
		return err
	}
	// The empty label is not kept, because every store that runs alone has it.
	if i := slices.Index(r.Former, h.cfg.Cluster); i >= 0 {
		r.Former = r.Former[:i]
	} else if r.Cluster != "" && r.Cluster != h.cfg.Cluster {
		r.Former = append(r.Former, r.Cluster)
	}
	return h.writeRecord(ctx, b, r)
}
