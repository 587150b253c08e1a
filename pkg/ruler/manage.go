package ruler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"logstore/pkg/auth"
	"logstore/pkg/ruler/rules"
)

// Groups returns the groups of a tenant by namespace; namespace "" selects all. If want is not nil, the result has only
// the rules with one of these labels, and the groups with such rules.
func (r *Ruler) Groups(ctx context.Context, tenant, namespace string, want map[string]string) (map[string][]rules.Group, error) {
	got := r.load(ctx, tenant)
	out := map[string][]rules.Group{}
	for ns, entries := range got.groups[tenant] {
		if namespace != "" && ns != namespace {
			continue
		}
		for _, e := range entries {
			if g, ok := filter(e.group, want); ok {
				g.InFile, g.IsUnread = e.file != "" && r.Writable(), e.isUnread
				out[ns] = append(out[ns], g)
			}
		}
	}
	if len(out) == 0 {
		if len(got.errs) > 0 && got.count == 0 {
			return nil, got.errs[0]
		}
		return nil, cmp.Or(got.unread(), ErrNoGroups)
	}
	for _, groups := range out {
		slices.SortFunc(groups, func(a, b rules.Group) int { return strings.Compare(a.Name, b.Name) })
	}
	return out, nil
}

func filter(g rules.Group, want map[string]string) (rules.Group, bool) {
	if want == nil {
		return g, true
	}
	g.Rules = slices.DeleteFunc(slices.Clone(g.Rules), func(rule rules.Rule) bool {
		for name, value := range want {
			if v, ok := rule.Labels[name]; ok && v == value {
				return false
			}
		}
		return true
	})
	return g, len(g.Rules) > 0
}

// Group returns one group.
func (r *Ruler) Group(ctx context.Context, tenant, namespace, group string) (rules.Group, error) {
	if !r.Writable() {
		// Grafana asks for a group to learn whether it may edit rules. Loki answers that with 400, and changes with 500.
		return rules.Group{}, invalid("GetRuleGroup unsupported in rule local store")
	}
	got := r.load(ctx, tenant)
	for _, e := range got.groups[tenant][namespace] {
		if e.group.Name == group {
			return e.group, nil
		}
	}
	if len(got.errs) > 0 && got.count == 0 {
		return rules.Group{}, got.errs[0]
	}
	return rules.Group{}, ErrGroupNotFound
}

// maxName bounds the names of namespaces and groups: in base64 they must be valid file names.
const maxName = 180

var errLongName = invalid(fmt.Sprintf("the name of a namespace or group must not be longer than %d bytes", maxName))

// SetGroup validates a group and stores it. It replaces a group of the same name.
func (r *Ruler) SetGroup(ctx context.Context, tenant, namespace string, text []byte) error {
	g, err := r.decodeNew(text)
	if err != nil {
		return err
	}
	return r.set(ctx, tenant, namespace, g)
}

// errLocalStore refuses a new group in a read-only store.
const errLocalStore = readOnly("SetRuleGroup unsupported in rule local store")

// Writable reports whether the API can store groups.
func (r *Ruler) Writable() bool { return r.deps.Store.objects != nil }

// decodeNew decodes a group that is to be stored.
func (r *Ruler) decodeNew(text []byte) (rules.Group, error) {
	if !r.Writable() {
		return rules.Group{}, errLocalStore
	}
	g, err := rules.DecodeGroup(text)
	if err != nil {
		return g, invalid("unable to decoded rule group: " + err.Error())
	}
	return g, nil
}

// inFile refuses a change of a group that is in a rule file.
func inFile(e *storedGroup) error {
	return invalid(fmt.Sprintf("group %q of namespace %q is in the file %s, which the API does not change",
		e.group.Name, e.namespace, path.Base(e.file)))
}

// CheckGroup returns an error if no store would accept a group.
func CheckGroup(namespace string, g *rules.Group) error {
	if err := g.CheckRegexps(); err != nil {
		return invalid(err.Error())
	}
	if errs := append(g.Validate(), g.LogQueries()...); len(errs) > 0 {
		return invalid(errors.Join(errs...).Error())
	}
	if len(namespace) > maxName || len(g.Name) > maxName {
		return errLongName
	}
	for _, name := range []string{".", "..", "/"} { // Clients and proxies rewrite a path that has such a part.
		if namespace == name || g.Name == name {
			return invalid(fmt.Sprintf("a namespace or group named %q could not be removed again: rename it", name))
		}
	}
	return nil
}

// admit returns the growth of a tenant's memory by a group, or refuses the group.
func (r *Ruler) admit(ctx context.Context, tenant, namespace string, g *rules.Group) (int64, error) {
	r.storeMu.Lock()
	defer r.storeMu.Unlock()
	objects, key := r.deps.Store.objects, groupKey(tenant, namespace, g.Name)
	if growth, err := r.memory.admit(tenant, g, objects.cache[key].entries); err == nil {
		return growth, nil
	}
	objects.load(ctx, tenant, false) // Another member may have just stored the group.
	return r.memory.admit(tenant, g, objects.cache[key].entries)
}

const errPrivateTmp = invalid("the directory of the rules is in the private /tmp or /var/tmp of the service " +
	"(PrivateTmp), so a restart would lose the rule: move rules_directory or ruler.storage below /var/lib/logstore")

// set is SetGroup for a decoded group. The quota comes first, because it bounds the work of the validation.
func (r *Ruler) set(ctx context.Context, tenant, namespace string, g rules.Group) error {
	if r.cfg.InPrivateTmp {
		return errPrivateTmp
	}
	growth, err := r.admit(ctx, tenant, namespace, &g)
	if err != nil {
		return err
	}
	if err := CheckGroup(namespace, &g); err != nil {
		return err
	}
	r.storeMu.Lock()
	defer r.storeMu.Unlock()
	got := r.deps.Store.recentNames(ctx)
	if r.deps.Limits.For(tenant).RulerMaxRuleGroupsPerTenant > 0 { // The count must be exact.
		got = r.deps.Store.load(ctx, tenant, true)
	}
	n := 1
	for ns, entries := range got.groups[tenant] {
		for _, e := range entries {
			switch {
			case ns != namespace || e.group.Name != g.Name:
				n++
			case e.file != "":
				return inFile(&e)
			}
		}
	}
	if err := r.checkLimits(tenant, n, len(g.Rules)); err != nil {
		return err
	}
	if err := r.deps.Store.objects.set(ctx, tenant, namespace, &g); err != nil {
		return fmt.Errorf("cannot store the rule group: %w", err)
	}
	r.memory.charge(tenant, growth)
	r.log.Info("rule group stored", auth.LogAttr(ctx), "tenant", tenant, "namespace", namespace, "group", g.Name)
	for _, w := range g.Warnings() { // The stored group lacks these keys.
		r.log.Warn(ignoredKeyMessage, "tenant", tenant, "namespace", namespace, "warning", w)
	}
	r.written()
	return nil
}

// checkLimits checks the number of a tenant's groups, and of the rules in a group, against the tenant's limits.
func (r *Ruler) checkLimits(tenant string, groups, inGroup int) error {
	lim := r.deps.Limits.For(tenant)
	if limit := lim.RulerMaxRulesPerRuleGroup; limit > 0 && inGroup > limit {
		return invalid(fmt.Sprintf("per-user rules per rule group limit (limit: %d actual: %d) exceeded", limit, inGroup))
	}
	if limit := lim.RulerMaxRuleGroupsPerTenant; limit > 0 && groups > limit {
		return invalid(fmt.Sprintf("per-user rule groups limit (limit: %d actual: %d) exceeded", limit, groups))
	}
	return nil
}

// DeleteGroup removes one group. It is no error if the group does not exist.
func (r *Ruler) DeleteGroup(ctx context.Context, tenant, namespace, group string) error {
	if !r.Writable() {
		return readOnly("DeleteRuleGroup unsupported in rule local store")
	}
	_, err := r.delete(ctx, tenant, namespace, group)
	return err
}

// DeleteNamespace removes all groups of a namespace.
func (r *Ruler) DeleteNamespace(ctx context.Context, tenant, namespace string) error {
	if !r.Writable() {
		return readOnly("DeleteNamespace unsupported in rule local store")
	}
	n, err := r.delete(ctx, tenant, namespace, allGroups)
	if n == 0 && err == nil {
		return ErrNamespaceNotFound
	}
	return err
}

// allGroups stands for all groups of a namespace. No group has this name.
const allGroups = ""

// delete removes a group or allGroups, and returns how many. If the store cannot be listed, it removes the cached
// groups, and fails if others may be left.
func (r *Ruler) delete(ctx context.Context, tenant, namespace, group string) (int, error) {
	r.storeMu.Lock()
	defer r.storeMu.Unlock()
	got := r.deps.Store.recentNames(ctx)
	if !got.has(key{tenant, namespace, group}) {
		got = r.deps.Store.load(ctx, tenant, true)
	}
	n := 0
	for _, e := range got.groups[tenant][namespace] {
		if group != allGroups && e.group.Name != group {
			continue
		}
		if e.file != "" {
			return n, inFile(&e)
		}
		if err := r.deps.Store.objects.delete(ctx, tenant, namespace, e.group.Name); err != nil {
			return n, fmt.Errorf("cannot remove the rule group: %w", err)
		}
		r.log.Info("rule group removed", auth.LogAttr(ctx), "tenant", tenant, "namespace", namespace,
			"group", e.group.Name)
		n++
	}
	if n > 0 {
		r.written()
	} else if len(got.errs) > 0 && got.count == 0 {
		return 0, got.errs[0]
	}
	if n == 0 || group == allGroups {
		return n, got.unread()
	}
	return n, nil
}

// written makes all members read the store again.
func (r *Ruler) written() {
	r.Changed("api-change")
	if r.deps.Written != nil {
		r.deps.Written()
	}
}
