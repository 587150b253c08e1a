package distributor

import "context"

// DropHints drops the hints of earlier runs, because a barrier has passed since they were written: their holders have
// flushed. It must be called before Run.
func (d *Distributor) DropHints(ctx context.Context) error {
	r, ok := d.replicas.(*replicatedIngester)
	if !ok || r.hints == nil {
		return nil
	}
	h := r.hints
	for segment, groups := h.oldest(0); len(groups) > 0; segment, groups = h.oldest(segment + 1) {
		for _, g := range groups {
			h.finish(ctx, segment, g)
		}
	}
	return h.truncate()
}
