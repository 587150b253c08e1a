package auth

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"golang.org/x/crypto/bcrypt"

	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model/tenant"
)

// Scope is a permission of a user.
type Scope string

// The scopes. The first three are about the tenants of the user, the others about the store.
const (
	// Read allows queries, tails, and reading rules and delete requests.
	Read Scope = "read"
	// Write allows pushes.
	Write Scope = "write"
	// Manage allows changing rules, requesting deletions and stopping queries.
	Manage Scope = "manage"
	// Metrics allows /metrics, which names all tenants.
	Metrics Scope = "metrics"
	// Admin allows what concerns the process and all tenants: configuration, ring, shutdown, profiles. It includes Metrics.
	Admin Scope = "admin"
	// Any is the scope of routes that accept any valid credentials.
	Any Scope = "any"
	// Open is the scope of routes that need no credentials.
	Open Scope = "open"
)

// defaultScopes are those of a user that has none in the file.
var defaultScopes = []Scope{Read, Write, Manage}

// allTenants in a user's tenants matches every tenant.
const allTenants = "*"

// File is the content of the users file.
type File struct {
	Users []User `loki:"users"`
	// Proxy is nil unless a proxy signs people in.
	Proxy *Proxy `loki:"proxy"`
}

// User is one entry of the users file, whose keys are in the tags, or a person whom the proxy has signed in.
type User struct {
	Name string `loki:"name"`
	// PasswordHash is bcrypt's ($2a$..., $2b$..., $2y$...), or "sha256:" and 64 hexadecimal digits for a long random
	// password; empty for no password.
	PasswordHash string `loki:"password_hash,secret"`
	// TokenHashes are "sha256:" and 64 hexadecimal digits each.
	TokenHashes []string `loki:"token_hashes,list,secret"`
	// Certificates are names in client certificates that identify the user: "CN=...", "DNS:...", "URI:..." or
	// "EMAIL:...".
	Certificates []string `loki:"certificates,list"`
	// ProxyUsers and ProxyGroups give the entry's permissions to the people with one of these names or groups.
	ProxyUsers  []string `loki:"proxy_users"`
	ProxyGroups []string `loki:"proxy_groups"`
	// Tenants are those that the user may name; "*" allows all.
	Tenants []string `loki:"tenants,list"`
	// DefaultTenant is that of requests without one; if empty, the only one of Tenants.
	DefaultTenant string `loki:"default_tenant"`
	// Scopes is nil for Read, Write and Manage. An empty list would allow nothing, and is invalid.
	Scopes []Scope `loki:"scopes,list"`
	// Selectors restrict the user to the streams that match one of them. nil allows all streams. An empty list is
	// invalid.
	Selectors []string `loki:"selectors"`

	// entries are the entries that match a person. They are nil in an entry.
	entries []*User
}

func (u *User) scopes() []Scope {
	if u.Scopes == nil {
		return defaultScopes
	}
	return u.Scopes
}

// May reports whether the user has a scope.
func (u *User) May(s Scope) bool {
	scopes := u.scopes()
	switch s {
	case Open, Any:
		return true
	case Metrics:
		return slices.Contains(scopes, Metrics) || slices.Contains(scopes, Admin)
	}
	return slices.Contains(scopes, s)
}

// Allowed reports whether the user may name a tenant.
func (u *User) Allowed(id string) bool {
	return slices.Contains(u.Tenants, allTenants) || slices.Contains(u.Tenants, id) || id == tenant.Nobody
}

// OrgID returns the tenants of a request, as the value of X-Scope-OrgID: those that it names, if the user may, or the
// default. The error is one of package tenant or wraps ErrTenant.
func (u *User) OrgID(named string) (string, error) {
	if named == "" {
		if named = u.fallback(); named == "" {
			return "", tenant.ErrNoOrgID
		}
	}
	ids, err := tenant.IDs(tenant.Inject(context.Background(), named))
	if err != nil {
		return "", err
	}
	for _, id := range ids {
		if !u.Allowed(id) {
			return "", fmt.Errorf("%w %s", ErrTenant, id)
		}
	}
	return strings.Join(ids, "|"), nil
}

// fallback returns the default tenant.
func (u *User) fallback() string {
	switch {
	case u.DefaultTenant != "":
		return u.DefaultTenant
	case len(u.Tenants) == 1 && u.Tenants[0] != allTenants:
		return u.Tenants[0]
	}
	return ""
}

// maxCost limits the cost of bcrypt hashes: each step doubles the time, and 14 takes about a second.
const maxCost = 14

// validate returns everything that is wrong with a user; no error contains a hash.
func (u *User) validate() error {
	var errs []error
	fail := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	switch {
	case u.Name == "":
		fail("the name is missing")
	case strings.ContainsAny(u.Name, ":\x00"):
		fail("the name must not contain a colon")
	}
	if u.PasswordHash == "" && len(u.TokenHashes) == 0 && len(u.Certificates) == 0 && !u.matchesPeople() {
		fail("no way to sign in: it has no password_hash, token_hashes or certificates, and no " +
			"proxy_users or proxy_groups")
	}
	if h := u.PasswordHash; h != "" {
		if _, ok := hashOfToken(h); !ok {
			if cost, err := bcrypt.Cost([]byte(h)); err != nil || cost > maxCost {
				fail("password_hash must be a bcrypt hash with a cost of at most %d, or sha256: followed by 64 "+
					"hexadecimal digits; create one with logstore auth hash", maxCost)
			}
		}
	}
	for i, h := range u.TokenHashes {
		if _, ok := hashOfToken(h); !ok {
			fail("token_hashes[%d] is not sha256: followed by 64 hexadecimal digits; create one with "+
				"logstore auth token", i)
		}
	}
	for _, c := range u.Certificates {
		if kind, name, ok := strings.Cut(c, certSeparator(c)); !ok || name == "" || !slices.Contains([]string{"CN", "DNS", "URI", "EMAIL"}, kind) {
			fail("certificates: %q is not CN=..., DNS:..., URI:... or EMAIL:...", c)
		}
	}
	if u.Scopes != nil && len(u.Scopes) == 0 {
		fail("scopes is empty: list the user's scopes, or omit the key to grant read, write and manage")
	}
	for _, s := range u.Scopes {
		if !slices.Contains([]Scope{Read, Write, Manage, Metrics, Admin}, s) {
			fail("scopes: %q is not read, write, manage, metrics or admin", s)
		}
	}
	return errors.Join(append(errs, u.validateTenants(), u.validateSelectors())...)
}

func (u *User) validateSelectors() error {
	switch {
	case u.Selectors == nil:
		return nil
	case len(u.Selectors) == 0:
		return errors.New(`selectors is empty: write a list such as ['{env="dev"}'], or omit the key to ` +
			"allow all streams")
	case u.May(Metrics):
		return errors.New("selectors cannot restrict the admin and metrics scopes: give those scopes to another user")
	}
	if _, err := labelpolicy.New(u.Selectors); err != nil {
		return fmt.Errorf("selectors: %w", err)
	}
	return nil
}

func certSeparator(name string) string {
	if strings.HasPrefix(name, "CN=") {
		return "="
	}
	return ":"
}

func (u *User) validateTenants() error {
	var errs []error
	for _, id := range u.Tenants {
		if id != allTenants && !tenant.Valid(id) {
			errs = append(errs, fmt.Errorf("tenants: %q is not a valid tenant ID", id))
		}
	}
	if len(u.Tenants) == 0 && (u.May(Read) || u.May(Write) || u.May(Manage)) {
		errs = append(errs, errors.New("tenants is missing: list the tenants that the user may access, or * for all"))
	}
	if d := u.DefaultTenant; d != "" {
		ids, err := tenant.IDs(tenant.Inject(context.Background(), d))
		if err != nil || !u.Allowed(d) && !slices.ContainsFunc(ids, u.Allowed) {
			errs = append(errs, fmt.Errorf("default_tenant %q is not among the user's tenants", d))
		}
	}
	return errors.Join(errs...)
}

type contextKey struct{}

// Inject returns a context that carries the user of the request.
func Inject(ctx context.Context, u *User) context.Context {
	return context.WithValue(ctx, contextKey{}, u)
}

// From returns the user of the request; nil without built-in authentication.
func From(ctx context.Context) *User {
	u, _ := ctx.Value(contextKey{}).(*User)
	return u
}

// LogAttr returns the attribute that names the user of the request in the log. Without a user, the log omits it.
func LogAttr(ctx context.Context) slog.Attr {
	if u := From(ctx); u != nil {
		return slog.String("user", u.Name)
	}
	return slog.Attr{}
}
