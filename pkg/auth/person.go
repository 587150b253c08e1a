package auth

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// newPerson returns the user for somebody whom the proxy has signed in, and whom the entries match.
//
// A person may use a scope on a stream of a tenant only if a single entry allows all three. So the person has no
// tenants until For has chosen a scope, and SelectorsFor binds each selector to the tenants of its entry. The default
// tenant is the same for all scopes, so that a person changes the tenant that the person reads.
func newPerson(name string, entries []*User) *User {
	person := &User{Name: name, entries: entries}
	var firstNamed string
	for _, entry := range entries {
		person.Scopes = append(person.Scopes, entry.scopes()...)
		person.DefaultTenant = cmp.Or(person.DefaultTenant, entry.DefaultTenant)
		for _, id := range entry.Tenants {
			if id != allTenants && entry.May(Read) {
				firstNamed = cmp.Or(firstNamed, id)
			}
		}
	}
	person.DefaultTenant = cmp.Or(person.DefaultTenant, firstNamed)
	return person
}

// matchesPeople reports whether an entry applies to people whom the proxy signs in.
func (u *User) matchesPeople() bool { return len(u.ProxyUsers) > 0 || len(u.ProxyGroups) > 0 }

// ViaProxy reports whether the proxy has signed the user in.
func (u *User) ViaProxy() bool { return u.entries != nil }

// For returns the user with the tenants in which the user has a scope. Only a person's tenants depend on the scope.
func (u *User) For(scope Scope) *User {
	if !u.ViaProxy() {
		return u
	}

	var tenants []string
	for _, entry := range u.entries {
		if entry.May(scope) {
			tenants = append(tenants, entry.Tenants...)
		}
	}
	slices.Sort(tenants)
	person := *u
	person.Tenants = slices.Compact(tenants)
	return &person
}

// MayIn reports whether the user has a scope in each of the tenants.
func (u *User) MayIn(scope Scope, ids []string) bool {
	scoped := u.For(scope)
	return u.May(scope) && !slices.ContainsFunc(ids, func(id string) bool { return !scoped.Allowed(id) })
}

// SelectorsFor returns the selectors that restrict a request with a scope, or nil if nothing restricts the request.
// The user must have the scope in the tenants ids. Without ids the selectors hold for all tenants of the user.
func (u *User) SelectorsFor(scope Scope, ids []string) []string {
	if !u.ViaProxy() {
		return u.Selectors
	}

	ids = tenant.Real(ids)
	if len(ids) == 0 {
		ids = u.For(scope).Tenants
	}
	restricted := func(id string) bool {
		return !slices.ContainsFunc(u.entries, func(entry *User) bool {
			return entry.May(scope) && entry.Allowed(id) && entry.Selectors == nil
		})
	}
	if !slices.ContainsFunc(ids, restricted) {
		return nil
	}

	var selectors []string
	for _, entry := range u.entries {
		if entry.May(scope) && (slices.Contains(ids, allTenants) || slices.ContainsFunc(ids, entry.Allowed)) {
			selectors = append(selectors, entry.boundSelectors()...)
		}
	}
	return selectors
}

// boundSelectors returns selectors that match the streams of an entry only in the tenants of the entry.
func (u *User) boundSelectors() []string {
	pattern := ".+"
	if !u.Allowed(allTenants) {
		var quoted []string
		for _, id := range u.Tenants {
			quoted = append(quoted, regexp.QuoteMeta(id))
		}
		pattern = strings.Join(quoted, "|")
	}
	inTenants := labels.MustNewMatcher(labels.MatchRegexp, model.TenantLabel, pattern)
	bind := func(matchers []*labels.Matcher) string {
		return (&syntax.LogQuery{Matchers: append(matchers, inTenants)}).String()
	}
	if u.Selectors == nil {
		return []string{bind(nil)}
	}

	var bound []string
	for _, selector := range u.Selectors {
		matchers, err := syntax.ParseMatchers(selector)
		if err != nil {
			panic("BUG: a validated selector cannot be parsed: " + err.Error())
		}
		bound = append(bound, bind(matchers))
	}
	return bound
}
