package labelpolicy

import (
	"context"
	"maps"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
	"logstore/pkg/model/tenant"
)

// restricted is a Queryable without the streams that the policy of the context does not allow.
type restricted struct{ source logql.Queryable }

// Restrict returns the streams of a source that the policy of each lookup's context allows.
func Restrict(source logql.Queryable) logql.Queryable { return restricted{source} }

// lookup is the policy and the tenant of one lookup. Its policy is nil if the tenant is not restricted.
type lookup struct {
	policy *Policy
	tenant string
}

func lookupOf(ctx context.Context) (lookup, error) {
	p := From(ctx)
	if p == nil {
		return lookup{}, nil
	}
	id, err := tenant.ID(ctx)
	if err != nil || !p.Restricts(id) {
		return lookup{}, err
	}
	return lookup{policy: p, tenant: id}, nil
}

// narrow lets the index leave out streams, so that they count against no limit.
func (l lookup) narrow(sel logql.Selection) logql.Selection {
	if l.policy != nil {
		sel.Matchers = slices.Concat(sel.Matchers, l.policy.required(l.tenant))
	}
	return sel
}

func (l lookup) hides(stream labels.Labels) bool { return !l.policy.Allows(l.tenant, stream) }

// Select implements logql.Queryable.
func (r restricted) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	l, err := lookupOf(ctx)
	if err != nil {
		return nil, err
	}
	streams, err := r.source.Select(ctx, l.narrow(sel))
	if l.policy == nil {
		return streams, err
	}
	return slices.DeleteFunc(streams, func(s logql.Stream) bool { return l.hides(s.Labels) }), err
}

// Series implements logql.Queryable.
func (r restricted) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	l, err := lookupOf(ctx)
	if err != nil {
		return nil, err
	}
	series, err := r.source.Series(ctx, l.narrow(sel))
	if l.policy == nil {
		return series, err
	}
	return slices.DeleteFunc(slices.Clone(series), l.hides), err
}

// LabelNames implements logql.Queryable.
func (r restricted) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	if l, err := lookupOf(ctx); err == nil && l.policy == nil {
		return r.source.LabelNames(ctx, sel)
	}
	return r.texts(ctx, sel, func(l labels.Label) string { return l.Name })
}

// LabelValues implements logql.Queryable.
func (r restricted) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	if l, err := lookupOf(ctx); err == nil && l.policy == nil {
		return r.source.LabelValues(ctx, name, sel)
	}
	return r.texts(ctx, sel, func(l labels.Label) string {
		if l.Name != name {
			return ""
		}
		return l.Value
	})
}

// texts returns what pick takes from the labels of the allowed streams, sorted, each once, and without the empty text.
func (r restricted) texts(ctx context.Context, sel logql.Selection, pick func(labels.Label) string) ([]string, error) {
	series, err := r.Series(ctx, sel)
	if err != nil {
		return nil, err
	}
	found := map[string]struct{}{}
	for _, stream := range series {
		stream.Range(func(l labels.Label) { found[pick(l)] = struct{}{} })
	}
	delete(found, "")
	return slices.Sorted(maps.Keys(found)), nil
}
