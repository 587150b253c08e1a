package deletes

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// maxSelects is the number of requests up to which their streams are selected one by one. For more, all streams of a
// selection are.
const maxSelects = 8

// filtersOf returns the filters for the tenant of a query. It records in the query's statistics if there may be more.
func (h *filteredQueryable) filtersOf(ctx context.Context) (Filters, error) {
	id, err := tenant.ID(ctx)
	if err != nil {
		return Filters{}, err
	}
	filters := h.filters(id)
	if filters.Unread {
		fetches := logql.FetchStatsOf(ctx)
		fetches.Undeleted.Store(true)
		fetches.Missing.Add(1)
	}
	return filters, nil
}

// deletedStreams returns the streams of a selection of which all lines are deleted. Indexes list streams by day, so whole days
// are compared: a stream with a line left on one of them stays. Requests with line filters count once they are
// processed: before that, lines would have to be read.
func (h *filteredQueryable) deletedStreams(ctx context.Context, sel logql.Selection) (gone map[string]struct{}, err error) {
	filters, err := h.filtersOf(ctx)
	if err != nil {
		return nil, err
	}
	const day = int64(24 * time.Hour)
	first, last := sel.Interval.Start, sel.Interval.End-1
	days := model.Interval{Start: first - (first%day+day)%day, End: last - (last%day+day)%day + day}
	asked := [][]*labels.Matcher{nil}
	if emptying := filters.emptying(days); len(emptying) == 0 {
		return nil, nil
	} else if len(emptying) <= maxSelects {
		asked = asked[:0]
		for _, f := range emptying {
			asked = append(asked, f.matchers)
		}
	}
	for _, matchers := range asked {
		of := sel
		of.Interval = days
		of.Matchers = append(slices.Clip(sel.Matchers), matchers...)
		streams, err := h.Queryable.Select(ctx, of)
		if err != nil {
			return nil, err
		}
		for _, s := range streams {
			if len(s.Chunks) == 0 {
				continue
			}
			s.Chunks = slices.DeleteFunc(slices.Clone(s.Chunks), filters.isEmptied)
			if len(filters.hide(s, days)) == 0 {
				if gone == nil {
					gone = map[string]struct{}{}
				}
				gone[streamKey(s.Labels)] = struct{}{}
			}
		}
	}
	return gone, nil
}

func streamKey(lbls labels.Labels) string { return string(lbls.Bytes(nil)) }

// emptying returns the filters within an interval that delete whole streams, or may have emptied chunks.
func (f *Filters) emptying(span model.Interval) (found []*Filter) {
	add := func(set *filterIndex, hasEmptied bool) {
		for _, one := range set.overlapping(span.Start, span.End-1, f.now) {
			if hasEmptied || one.WholeStreams() {
				found = append(found, one)
			}
		}
	}

	add(f.waiting, false)
	for _, r := range f.replaced {
		add(r.set, slices.Contains(f.emptied, r))
	}
	return found
}

// isEmptied reports whether processed requests have left no line of a chunk.
func (f *Filters) isEmptied(c logql.LazyChunk) bool {
	return slices.ContainsFunc(f.emptied, func(r *rewrite) bool { return r.hasEmptied(c.Key()) })
}

// Series implements logql.Queryable.
func (h *filteredQueryable) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	gone, err := h.deletedStreams(ctx, sel)
	if err != nil {
		return nil, err
	}
	series, err := h.Queryable.Series(ctx, sel)
	if err != nil || len(gone) == 0 {
		return series, err
	}
	return slices.DeleteFunc(series, func(lbls labels.Labels) bool {
		_, ok := gone[streamKey(lbls)]
		return ok
	}), nil
}

// LabelNames implements logql.Queryable.
func (h *filteredQueryable) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	gone, err := h.deletedStreams(ctx, sel)
	if err != nil {
		return nil, err
	}
	if len(gone) == 0 {
		return h.Queryable.LabelNames(ctx, sel)
	}
	return h.remainingLabels(ctx, sel, gone, func(l labels.Label) (string, bool) { return l.Name, true })
}

// LabelValues implements logql.Queryable.
func (h *filteredQueryable) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	gone, err := h.deletedStreams(ctx, sel)
	if err != nil {
		return nil, err
	}
	if len(gone) == 0 {
		return h.Queryable.LabelValues(ctx, name, sel)
	}
	return h.remainingLabels(ctx, sel, gone, func(l labels.Label) (string, bool) { return l.Value, l.Name == name })
}

// remainingLabels returns the distinct results of take for the labels of the remaining streams, sorted.
func (h *filteredQueryable) remainingLabels(ctx context.Context, sel logql.Selection, gone map[string]struct{}, take func(labels.Label) (string, bool)) ([]string, error) {
	series, err := h.Queryable.Series(ctx, sel)
	if err != nil {
		return nil, err
	}
	seen := map[string]struct{}{}
	var out []string
	for _, lbls := range series {
		if _, ok := gone[streamKey(lbls)]; ok {
			continue
		}
		lbls.Range(func(l labels.Label) {
			text, ok := take(l)
			if _, known := seen[text]; ok && !known {
				seen[text] = struct{}{}
				out = append(out, text)
			}
		})
	}
	slices.Sort(out)
	return out, nil
}
