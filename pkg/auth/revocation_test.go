package auth

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"log/slog"
	"net/http"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/model/tenant"
)

// TestRevocation changes the users while requests run: those that would be refused now are canceled, and no others.
func TestRevocation(t *testing.T) {
	hash := func(text string) string { return HashToken([]byte(text)) }
	user := func(change func(u *User)) User {
		u := User{
			Name: "ann", PasswordHash: hash("pw"), TokenHashes: []string{hash("t1"), hash("t2")}, Certificates: []string{"CN=ann"},
			Tenants: []string{"a", "b"}, Scopes: []Scope{Read, Write},
		}
		change(&u)
		return u
	}
	other := User{Name: "ben", PasswordHash: hash("other"), Tenants: []string{"*"}}
	requests := map[string]func() *http.Request{
		"password": func() *http.Request { return basic("ann", "pw") },
		"token":    func() *http.Request { return bearer("t1") },
		"certificate": func() *http.Request {
			return certificate(&x509.Certificate{Subject: pkix.Name{CommonName: "ann"}})
		},
	}
	for name, c := range map[string]struct {
		users []User
		ended map[string]error
	}{
		"nothing of it":        {users: []User{user(func(u *User) { u.TokenHashes, u.Scopes = u.TokenHashes[:1], []Scope{Read} })}},
		"a removed user":       {users: []User{other}, ended: map[string]error{"password": ErrBadCredentials, "token": ErrBadCredentials, "certificate": ErrBadCredentials}},
		"a changed password":   {users: []User{user(func(u *User) { u.PasswordHash = hash("new") })}, ended: map[string]error{"password": ErrBadCredentials}},
		"a removed token":      {users: []User{user(func(u *User) { u.TokenHashes = u.TokenHashes[1:] })}, ended: map[string]error{"token": ErrBadCredentials}},
		"another's token":      {users: []User{user(func(u *User) { u.Name = "eve" })}, ended: map[string]error{"password": ErrBadCredentials, "token": ErrBadCredentials, "certificate": ErrBadCredentials}},
		"a removed name":       {users: []User{user(func(u *User) { u.Certificates = nil })}, ended: map[string]error{"certificate": ErrBadCredentials}},
		"a removed tenant":     {users: []User{user(func(u *User) { u.Tenants = []string{"a"} })}, ended: map[string]error{"password": ErrTenant, "token": ErrTenant, "certificate": ErrTenant}},
		"a removed scope":      {users: []User{user(func(u *User) { u.Scopes = []Scope{Write} })}, ended: map[string]error{"password": ErrScope, "token": ErrScope, "certificate": ErrScope}},
		"a tenant more, for *": {users: []User{user(func(u *User) { u.Tenants = []string{"*"} })}},
	} {
		t.Run(name, func(t *testing.T) {
			source := &testUsers{}
			source.set("1", nil, user(func(*User) {}))
			a, err := New(source.source(), slog.New(slog.DiscardHandler), prometheus.NewRegistry())
			require.NoError(t, err)
			running := map[string]context.Context{}
			late := map[string]*User{}
			for kind, request := range requests {
				r := request()
				u, err := a.Identify(r)
				require.NoError(t, err, kind)
				r = r.WithContext(tenant.Inject(r.Context(), "a|b"))
				ctx, done := a.Watch(r, u, Read)
				defer done()
				running[kind], late[kind] = ctx, u
			}
			require.NoError(t, a.Reload())
			for kind, ctx := range running {
				require.NoError(t, ctx.Err(), kind)
			}
			source.set("2", nil, c.users...)
			require.NoError(t, a.Reload())
			for kind, request := range requests {
				r := request()
				r = r.WithContext(tenant.Inject(r.Context(), "a|b"))
				// As if the users had changed between Identify and Watch.
				afterwards, done := a.Watch(r, late[kind], Read)
				for _, ctx := range []context.Context{running[kind], afterwards} {
					if want := c.ended[kind]; want != nil {
						require.ErrorIs(t, context.Cause(ctx), ErrRevoked, kind)
						require.ErrorIs(t, context.Cause(ctx), want, kind)
					} else {
						require.NoError(t, ctx.Err(), kind)
					}
				}
				done()
			}
		})
	}
}

// TestWatchEnds checks that a finished request leaves no session.
func TestWatchEnds(t *testing.T) {
	a := newAuth(t, User{Name: "ann", PasswordHash: HashToken([]byte("pw")), Tenants: []string{"a"}})
	r := basic("ann", "pw")
	u, err := a.Identify(r)
	require.NoError(t, err)
	ctx, done := a.Watch(r, u, Read)
	running := func() (n int) {
		a.sessions.Range(func(_, _ any) bool { n++; return true })
		return n
	}
	require.Equal(t, 1, running())
	done()
	require.Zero(t, running())
	require.ErrorIs(t, ctx.Err(), context.Canceled)
	require.NotErrorIs(t, context.Cause(ctx), ErrRevoked)
}
