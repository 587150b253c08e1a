package tenant

import (
	"context"
	"slices"
	"strings"
)

const (
	// All in X-Scope-OrgID of a query names every tenant that may be read, where the configuration allows that.
	// Everywhere else it is the ID of a tenant like any other.
	All = "*"
	// Nobody is a tenant without data, which no request may name.
	Nobody = "(nobody-5d41f0c2a7be)"
)

// Valid reports whether a text is the ID of one tenant.
func Valid(id string) bool {
	parsed, err := parse(id)
	return err == nil && parsed == id
}

// Several returns the value of X-Scope-OrgID for a query of all of some tenants. Nobody stands beside a single tenant,
// so that the streams of the result have the label of their tenant however many tenants there are.
func Several(ids []string) string {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	if len(ids) < 2 {
		ids = append(ids, Nobody)
	}
	return strings.Join(ids, "|")
}

// Real returns the IDs without Nobody.
func Real(ids []string) []string {
	if !slices.Contains(ids, Nobody) {
		return ids
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return id == Nobody })
}

type allKey struct{}

// InjectAll returns a context for a query that named All, with the tenants that the store has.
func InjectAll(ctx context.Context, ids []string) context.Context {
	return Inject(context.WithValue(ctx, allKey{}, true), Several(ids))
}

// NamedAll reports whether the tenants of the context are those of InjectAll.
func NamedAll(ctx context.Context) bool { return ctx.Value(allKey{}) != nil }
