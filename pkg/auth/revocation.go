package auth

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"logstore/pkg/model/tenant"
)

// ErrRevoked is wrapped by the cause with which the context of Watch ends. The cause also wraps the reason:
// ErrBadCredentials, ErrScope or ErrTenant.
var ErrRevoked = errors.New("the users file changed while the request was running")

// session is an active request.
type session struct {
	// find returns the current user of the request's credentials, or nil.
	find  func(*credentialIndex) *User
	scope Scope
	// tenants are those that the request is about.
	tenants []string
	// selectors are those that the user had when the request began.
	selectors []string
	end       context.CancelCauseFunc
}

// check returns nil if the request is still allowed, otherwise the reason.
func (s *session) check(d *credentialIndex) error {
	u := s.find(d)
	switch {
	case u == nil:
		return ErrBadCredentials
	case !u.May(s.scope):
		return ErrScope
	}
	u = u.For(s.scope)
	for _, id := range s.tenants {
		if !u.Allowed(id) {
			return fmt.Errorf("%w %s", ErrTenant, id)
		}
	}
	if now := u.SelectorsFor(s.scope, s.tenants); now != nil && !slices.Equal(now, s.selectors) {
		return ErrScope
	}
	return nil
}

// endRevoked cancels the requests that are not allowed any more, and returns their number.
func (a *Authenticator) endRevoked(d *credentialIndex) (ended int) {
	a.sessions.Range(func(key, _ any) bool {
		one := key.(*session)
		if err := one.check(d); err != nil {
			one.end(fmt.Errorf("%w: %w", ErrRevoked, err))
			a.sessions.Delete(one)
			ended++
		}
		return true
	})
	return ended
}

// Watch returns a context for a request of u, whom Identify found. It ends when the users are read again and the
// request's credentials are not u's any more, or u has lost the scope or one of the tenants that the context carries,
// or has got other selectors. done must be called.
func (a *Authenticator) Watch(r *http.Request, u *User, scope Scope) (ctx context.Context, done func()) {
	ctx, end := context.WithCancelCause(r.Context())
	s := &session{find: credentialOf(r, u), scope: scope, end: end}
	if ids, err := tenant.IDs(ctx); err == nil {
		s.tenants = ids
	}
	s.selectors = u.SelectorsFor(scope, s.tenants)
	a.sessions.Store(s, nil)
	// The users may have changed between Identify and add.
	if err := s.check(a.users.Load()); err != nil {
		end(fmt.Errorf("%w: %w", ErrRevoked, err))
	}
	return ctx, func() {
		a.sessions.Delete(s)
		end(context.Canceled)
	}
}

// credentialOf returns a function that finds the user of the request's credentials after a reload. It compares
// hashes, which is fast and keeps no password.
func credentialOf(r *http.Request, u *User) func(*credentialIndex) *User {
	same := func(now *User) *User {
		if now == nil || now.Name != u.Name {
			return nil
		}
		return now
	}
	if u.ViaProxy() {
		sent := &http.Request{RemoteAddr: r.RemoteAddr, Header: r.Header.Clone()} // A reload runs beside the handler.
		return func(d *credentialIndex) *User {
			if !d.proxy.vouches(sent) {
				return nil
			}
			now, _ := d.proxy.person(sent) // A refused person is nil.
			return same(now)
		}
	}
	if token, ok := bearerToken(r); ok {
		sum := tokenHash(sha256.Sum256([]byte(token)))
		return func(d *credentialIndex) *User { return same(d.byTokenHash(sum)) }
	}
	if r.Header.Get("Authorization") != "" {
		return func(d *credentialIndex) *User {
			if now := same(d.users[u.Name]); now != nil && now.PasswordHash == u.PasswordHash {
				return now
			}
			return nil
		}
	}
	return func(d *credentialIndex) *User { return same(d.byCertificate(r.TLS.VerifiedChains[0][0])) }
}

// bearerToken returns the token of a request, if it has one.
func bearerToken(r *http.Request) (token string, ok bool) {
	kind, token, ok := strings.Cut(r.Header.Get("Authorization"), " ")
	return strings.TrimSpace(token), ok && strings.EqualFold(kind, "Bearer")
}
