package fanout

import (
	"context"
	"slices"
	"sort"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// storedTenantLabel is the name that a stored label model.TenantLabel has in a query of several tenants.
const storedTenantLabel = "original_" + model.TenantLabel

// tenants is the data of several tenants in one source. Its streams have model.TenantLabel among their labels, so that
// every stage of a query can use it like the others.
type tenants struct {
	source logql.Queryable
	ids    []string
}

// Tenants returns the data of several tenants in a source: each stream has the label model.TenantLabel.
func Tenants(source logql.Queryable, ids []string) logql.Queryable { return tenants{source, ids} }

// OfTenant returns a stream's labels with the tenant's label.
func OfTenant(b *labels.Builder, lbls labels.Labels, id string) labels.Labels {
	b.Reset(lbls)
	if stored := lbls.Get(model.TenantLabel); stored != "" {
		b.Set(storedTenantLabel, stored)
	}
	b.Set(model.TenantLabel, id)
	return b.Labels()
}

// SplitMatchers separates the matchers on the tenant from those on stored labels.
func SplitMatchers(matchers []*labels.Matcher) (onTenant, stored []*labels.Matcher) {
	for _, m := range matchers {
		switch m.Name {
		case model.TenantLabel:
			onTenant = append(onTenant, m)
		case storedTenantLabel:
			renamed := *m
			renamed.Name = model.TenantLabel
			stored = append(stored, &renamed)
		default:
			stored = append(stored, m)
		}
	}
	return onTenant, stored
}

// EachTenant divides a selection of several tenants as the source of Tenants does.
func EachTenant(
	ctx context.Context, ids []string, sel logql.Selection, ask func(context.Context, logql.Selection) error,
) error {
	return tenants{ids: ids}.each(ctx, sel, func(ctx context.Context, _ string, sel logql.Selection) error {
		return ask(ctx, sel)
	})
}

// each calls ask for every tenant that the matchers on model.TenantLabel accept, with a context of that tenant and the
// other matchers.
func (t tenants) each(ctx context.Context, sel logql.Selection, ask func(context.Context, string, logql.Selection) error) error {
	onTenant, stored := SplitMatchers(sel.Matchers)
	sel.Matchers = stored
	sel.Share = nil // Its hashes include the label of the tenant, which the source does not know.
	if slices.ContainsFunc(sel.Stages, searchesTenant) {
		sel.Stages = nil // The source would judge the search without the label of the tenant.
	}
	for _, id := range t.ids {
		if !AcceptAll(onTenant, id) {
			continue
		}
		if err := ask(tenant.Inject(ctx, id), id, sel); err != nil {
			return err
		}
	}
	return nil
}

// searchesTenant reports whether a stage is a search with a term about a label that OfTenant sets.
func searchesTenant(st syntax.Stage) bool {
	if s, ok := st.(*syntax.Search); ok {
		for n := range searchexpr.Leaves(s.Nodes...) {
			if n.Term != nil && strings.Contains(n.Term.Label, model.TenantLabel) {
				return true
			}
		}
	}
	return false
}

// AcceptAll reports whether all matchers, which are on one label, accept a value.
func AcceptAll(matchers []*labels.Matcher, value string) bool {
	return !slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return !m.Matches(value) })
}

// Select returns the streams of all tenants.
func (t tenants) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	var all []logql.Stream
	b := labels.NewBuilder(labels.EmptyLabels())
	err := t.each(ctx, sel, func(ctx context.Context, id string, sel logql.Selection) error {
		streams, err := t.source.Select(ctx, sel)
		for i := range streams {
			streams[i].Labels = OfTenant(b, streams[i].Labels, id)
		}
		all = append(all, streams...)
		return err
	})
	return all, err
}

// LabelNames returns the names that any tenant has, and model.TenantLabel.
func (t tenants) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	all := []string{model.TenantLabel}
	err := t.each(ctx, sel, func(ctx context.Context, _ string, sel logql.Selection) error {
		names, err := t.source.LabelNames(ctx, sel)
		for _, name := range names {
			if name == model.TenantLabel {
				name = storedTenantLabel
			}
			all = append(all, name)
		}
		return err
	})
	sort.Strings(all)
	return slices.Compact(all), err
}

// LabelValues returns the values that any tenant has under name; of model.TenantLabel, the tenants that have a stream.
func (t tenants) LabelValues(ctx context.Context, name string, sel logql.Selection) ([]string, error) {
	if name == storedTenantLabel {
		name = model.TenantLabel
	} else if name == model.TenantLabel {
		return t.having(ctx, sel)
	}
	var all []string
	err := t.each(ctx, sel, func(ctx context.Context, _ string, sel logql.Selection) error {
		values, err := t.source.LabelValues(ctx, name, sel)
		all = append(all, values...)
		return err
	})
	sort.Strings(all)
	return slices.Compact(all), err
}

// having returns the tenants that have a matching stream.
func (t tenants) having(ctx context.Context, sel logql.Selection) (ids []string, err error) {
	err = t.each(ctx, sel, func(ctx context.Context, id string, sel logql.Selection) error {
		names, err := t.source.LabelNames(ctx, sel)
		if len(names) > 0 {
			ids = append(ids, id)
		}
		return err
	})
	return ids, err
}

// Series returns the label sets of all tenants with model.TenantLabel.
func (t tenants) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	var all []labels.Labels
	b := labels.NewBuilder(labels.EmptyLabels())
	err := t.each(ctx, sel, func(ctx context.Context, id string, sel logql.Selection) error {
		series, err := t.source.Series(ctx, sel)
		for _, s := range series {
			all = append(all, OfTenant(b, s, id))
		}
		return err
	})
	return Distinct(all), err
}
