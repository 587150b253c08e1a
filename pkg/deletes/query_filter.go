package deletes

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// Filters are the filters for one query of a tenant. The zero value filters nothing.
type Filters struct {
	// Unread is true if there may be requests that were not read.
	Unread bool

	waiting  *filterIndex
	replaced []*rewrite
	emptied  []*rewrite
	now      time.Time
}

// Len returns the number of parts that are applied to all chunks.
func (f Filters) Len() int { return len(f.waiting.overlapping(math.MinInt64, math.MaxInt64, f.now)) }

// QueryFilter returns a Queryable without the entries that are still to be deleted. filters returns the filters of a
// tenant; it is called once for each Select.
func QueryFilter(src logql.Queryable, filters func(tenant string) Filters) logql.Queryable {
	return &filteredQueryable{Queryable: src, filters: filters}
}

type filteredQueryable struct {
	logql.Queryable
	filters func(tenant string) Filters
}

// Select implements logql.Queryable. Streams without matching filters are returned unchanged.
func (h *filteredQueryable) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	filters, err := h.filtersOf(ctx)
	if err != nil {
		return nil, err
	}
	streams, err := h.Queryable.Select(ctx, sel)
	if err != nil || filters.waiting == nil {
		return streams, err
	}
	kept := streams[:0]
	for _, s := range streams {
		if s.Chunks = filters.hide(s, sel.Interval); len(s.Chunks) > 0 {
			kept = append(kept, s)
		}
	}
	return kept, nil
}

// hide removes the chunks of a stream that are deleted completely, and masks those that are deleted in part.
func (f *Filters) hide(s logql.Stream, span model.Interval) []logql.LazyChunk {
	own := f.waiting.forStream(s.Labels, span.Start, span.End, f.now)
	type past struct {
		*rewrite
		filters []*Filter
	}
	var pasts []past
	for _, r := range f.replaced {
		if filters := r.set.forStream(s.Labels, span.Start, span.End, f.now); len(filters) > 0 {
			pasts = append(pasts, past{r, filters})
		}
	}
	if len(own) == 0 && len(pasts) == 0 {
		return s.Chunks
	}
	out := make([]logql.LazyChunk, 0, len(s.Chunks))
	for _, p := range s.Chunks {
		filters := own
		if len(pasts) > 0 {
			key := p.Key()
			for _, one := range pasts {
				if key != "" && one.has(key) {
					filters = append(slices.Clip(filters), one.filters...)
				}
			}
		}
		if p := withMask(p, s.Labels, filters); p != nil {
			out = append(out, p)
		}
	}
	return out
}

// HideBefore returns chunks without their entries before a timestamp, as if a request deleted these entries.
func HideBefore(chunks []logql.LazyChunk, oldest int64) []logql.LazyChunk {
	filters := []*Filter{{First: math.MinInt64, Last: oldest - 1}}
	out := make([]logql.LazyChunk, 0, len(chunks))
	for _, p := range chunks {
		if p := withMask(p, labels.EmptyLabels(), filters); p != nil {
			out = append(out, p)
		}
	}
	return out
}
