package ruler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"logstore/internal/truncate"
	"logstore/pkg/objstore/home"
	"logstore/pkg/ruler/rules"
)

// Loki's API replaces whole groups, so a client that changes one rule can undo what another client has just stored. A
// RuleChange names one rule and the version of it that the client saw. A member applies it to the group as it is in the
// bucket, one change at a time. Buckets cannot replace an object conditionally, so changes of one group through two
// members can still overlap, for the time of one read and one write.

// ErrConflict is matched by the error of a change whose client did not know the current rules.
var ErrConflict = errors.New("conflict")

// ListedRule is a rule as it is written, with its place.
type ListedRule struct {
	Namespace string     `json:"namespace"`
	Group     string     `json:"group"`
	Rule      rules.Rule `json:"rule"`
	// ReadOnly is true for a rule of a file.
	ReadOnly bool `json:"read_only,omitempty"`
	// These are the settings of the group.
	Interval    rules.Duration    `json:"interval,omitzero"`
	QueryOffset *rules.Duration   `json:"query_offset,omitempty"`
	Limit       int               `json:"limit,omitempty"`
	Labels      map[string]string `json:"labels,omitempty"`
}

// RuleChange adds, replaces or removes one rule of a group.
type RuleChange struct {
	Group string `json:"group"`
	// Old is the rule that goes; nil adds a rule.
	Old *rules.Rule `json:"old"`
	// New is the rule that takes the place of Old; nil removes Old, and the group with its last rule.
	New *rules.Rule `json:"new"`
}

// Rules returns the rules of a tenant, ordered by namespace and group.
func (r *Ruler) Rules(ctx context.Context, tenant string) ([]ListedRule, error) {
	got := r.load(ctx, tenant)
	if err := got.unread(); err != nil {
		return nil, err
	}
	listed := []ListedRule{}
	for _, e := range got.sorted(tenant) {
		for _, rule := range e.group.Rules {
			listed = append(listed, ListedRule{
				Namespace:   e.namespace,
				Group:       e.group.Name,
				Rule:        rule,
				ReadOnly:    e.file != "",
				Interval:    e.group.Interval,
				QueryOffset: e.group.QueryOffset,
				Limit:       e.group.Limit,
				Labels:      e.group.Labels,
			})
		}
	}
	return listed, nil
}

// ChangeRule applies a change, and keeps the other rules and the settings of the group. It returns ErrConflict if the
// group does not have the old rule, or if the change gives a rule a name that the tenant already uses.
func (m *Cluster) ChangeRule(ctx context.Context, tenant, namespace string, change RuleChange) error {
	switch {
	case !m.Writable():
		return errLocalStore
	case change.Group == "" || change.Old == nil && change.New == nil:
		return invalid("to change a rule, give its group and the old rule, the new rule or both")
	case len(namespace) > maxName || len(change.Group) > maxName:
		return errLongName
	}
	m.changing.Lock()
	defer m.changing.Unlock()
	if change.New == nil {
		if err := home.CheckSettled(ctx, m.deps.Ruler.Store.objects.bucket); err != nil {
			return fmt.Errorf("cannot remove the rule: %w", err)
		}
	}
	got := m.load(ctx, tenant)
	if err := cmp.Or(got.unread(), change.check(got.sorted(tenant), namespace)); err != nil {
		return err
	}
	g, err := m.deps.Ruler.Store.objects.get(ctx, tenant, namespace, change.Group)
	if err != nil {
		return err
	}
	if err := change.apply(&g); err != nil {
		return err
	}
	if len(g.Rules) == 0 {
		return m.deleteLocked(ctx, tenant, namespace, g.Name)
	}
	if text, err := rules.Marshal(g); err == nil && len(text) > rules.MaxGroupSize {
		return invalid("the rule group would be larger than 10 MiB")
	}
	return m.setLocked(ctx, tenant, namespace, g)
}

// check returns an error if the group is in a file, or if one of the groups has a rule with the new name.
func (c *RuleChange) check(groups []storedGroup, namespace string) error {
	newName := c.New != nil && (c.Old == nil || c.Old.Name() != c.New.Name())
	hasNewName := func(rule rules.Rule) bool { return newName && rule.Name() == c.New.Name() }
	for i := range groups {
		switch e := &groups[i]; {
		case e.namespace == namespace && e.group.Name == c.Group && e.file != "":
			return inFile(e)
		case slices.ContainsFunc(e.group.Rules, hasNewName):
			return fmt.Errorf("%w: a rule named %q already exists in group %q of namespace %q",
				ErrConflict, truncate.Short(c.New.Name()), e.group.Name, e.namespace)
		}
	}
	return nil
}

// apply changes the rules of g.
func (c *RuleChange) apply(g *rules.Group) error {
	if c.Old == nil {
		g.Rules = append(g.Rules, *c.New)
		return nil
	}
	switch i := slices.IndexFunc(g.Rules, c.isOld); {
	case i < 0:
		return fmt.Errorf("%w: the rule %q was changed or deleted in the meantime",
			ErrConflict, truncate.Short(c.Old.Name()))
	case c.New == nil:
		g.Rules = slices.Delete(g.Rules, i, i+1)
	default:
		g.Rules[i] = *c.New
	}
	return nil
}

func (c *RuleChange) isOld(rule rules.Rule) bool {
	old := c.Old
	return rule.Record == old.Record && rule.Alert == old.Alert && rule.Expr == old.Expr &&
		rule.For == old.For && rule.KeepFiringFor == old.KeepFiringFor &&
		maps.Equal(rule.Labels, old.Labels) && maps.Equal(rule.Annotations, old.Annotations)
}

// unread returns the error of a source that could not be listed, whose groups may be out of date.
func (l *loaded) unread() error {
	for _, err := range l.errs {
		if errors.As(err, new(unreadError)) {
			return err
		}
	}
	return nil
}

// sorted returns the groups of a tenant, ordered by namespace and name.
func (l *loaded) sorted(tenant string) []storedGroup {
	groups := slices.Concat(slices.Collect(maps.Values(l.groups[tenant]))...)
	slices.SortFunc(groups, func(a, b storedGroup) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.group.Name, b.group.Name))
	})
	return groups
}
