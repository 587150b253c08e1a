package auth

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"logstore/internal/reload"
)

// Errors of Identify and of users.
var (
	// ErrNoCredentials is returned for a request without any.
	ErrNoCredentials = errors.New("credentials are missing")
	// ErrBadCredentials is returned for credentials of no user.
	ErrBadCredentials = errors.New("the credentials are not valid")
	// ErrBusy is returned when too many passwords wait to be checked.
	ErrBusy = errors.New("too many passwords are being checked at once; try again later")
	// ErrScope is wrapped by the error if the user lacks the scope.
	ErrScope = errors.New("the credentials do not allow this")
	// ErrTenant is wrapped by the error for a tenant that is not the user's.
	ErrTenant = errors.New("the credentials do not allow the tenant")
)

// UserSource reads the users.
type UserSource struct {
	// Name is shown in the log.
	Name string
	// Read returns the source's text, Parse the users in it.
	Read  func() ([]byte, error)
	Parse func(text []byte) (File, error)
	// Period is the time between two reloads.
	Period time.Duration
}

// Authenticator holds the users. It is safe for concurrent use.
type Authenticator struct {
	source  UserSource
	log     *slog.Logger
	metrics *metrics
	sem     *semaphore
	// failures limits the rate of logged failures.
	failures *rate.Limiter

	users atomic.Pointer[credentialIndex]
	// sessions is the set of active sessions.
	sessions sync.Map

	file reload.File
}

// New reads the users; a bad source is an error. The Authenticator reads it again while Run runs.
func New(source UserSource, log *slog.Logger, reg prometheus.Registerer) (*Authenticator, error) {
	a := &Authenticator{source: source, log: log, metrics: newMetrics(reg), failures: rate.NewLimiter(1, 10)}
	a.sem = &semaphore{slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)), checks: a.metrics.checks}
	a.file = reload.File{Read: source.Read, Apply: a.apply, Successful: a.metrics.successful}
	return a, a.Reload()
}

// Reload reads the source. If it is bad, the users stay as they are.
func (a *Authenticator) Reload() error {
	if err := a.file.Load(); err != nil {
		return fmt.Errorf("cannot load users from %s: %w", a.source.Name, err)
	}
	return nil
}

func (a *Authenticator) apply(text []byte) error {
	file, err := a.source.Parse(text)
	if err != nil {
		return err
	}
	d, err := newCredentialIndex(file)
	if err != nil {
		return err
	}
	a.users.Store(d)
	a.metrics.loaded.SetToCurrentTime()
	a.metrics.users.Set(float64(len(file.Users)))
	a.log.Info("users loaded", "source", a.source.Name, "users", len(file.Users))
	if ended := a.endRevoked(d); ended > 0 {
		a.log.Info("queries and tails cancelled, permissions revoked", "requests", ended)
	}
	return nil
}

// Run reloads the source periodically, and on each signal, until the context ends.
func (a *Authenticator) Run(ctx context.Context, signals <-chan os.Signal) error {
	reload.Every(ctx, a.source.Period, signals, func() {
		if err := a.Reload(); err != nil {
			a.log.Error("users not reloaded, keeping the last valid ones", "err", err)
		}
	})
	return nil
}

// Identify returns the person whom the trusted proxy names, or else the user whose credentials a request carries: those
// of the header Authorization, or else its client certificate, if that was verified. The proxy goes first, because it
// may pass on an Authorization of the identity provider.
func (a *Authenticator) Identify(r *http.Request) (*User, error) {
	u, err := a.identify(r)
	switch {
	case err == nil:
		a.metrics.requests.WithLabelValues("ok").Inc()
	case errors.Is(err, ErrNoCredentials):
		a.metrics.requests.WithLabelValues("missing").Inc()
	case errors.Is(err, ErrBusy):
		a.metrics.requests.WithLabelValues("busy").Inc()
	default:
		a.metrics.requests.WithLabelValues("bad").Inc()
		if a.failures.Allow() {
			// The name is left out: people type passwords in its place.
			a.log.Warn("invalid credentials", "remote", r.RemoteAddr, "path", r.URL.Path, "err", err)
		}
	}
	return u, err
}

// ListsTenant reports whether an entry of the users file has a tenant by its name.
func (a *Authenticator) ListsTenant(id string) bool {
	for _, u := range a.users.Load().users {
		if id != allTenants && (u.DefaultTenant == id || slices.Contains(u.Tenants, id)) {
			return true
		}
	}
	return false
}

// Refused counts a request that the user is not allowed to make.
func (a *Authenticator) Refused(err error) {
	what := "tenant"
	if errors.Is(err, ErrScope) {
		what = "scope"
	}
	a.metrics.requests.WithLabelValues("forbidden_" + what).Inc()
}

func (a *Authenticator) identify(r *http.Request) (*User, error) {
	d := a.users.Load()
	if d.proxy.vouches(r) {
		return d.proxy.person(r)
	}

	u, err := a.byCredentials(r, d)
	if errors.Is(err, ErrNoCredentials) && d.proxy.claimed(r) {
		err = d.proxy.verify(r)
	}
	return u, err
}

func (a *Authenticator) byCredentials(r *http.Request, d *credentialIndex) (*User, error) {
	header := r.Header.Get("Authorization")
	if header == "" {
		if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
			return nil, ErrNoCredentials
		}
		if u := d.byCertificate(r.TLS.VerifiedChains[0][0]); u != nil {
			return u, nil
		}
		if len(d.certs) == 0 {
			return nil, ErrNoCredentials
		}
		return nil, ErrBadCredentials
	}
	if token, ok := bearerToken(r); ok {
		if u := d.byToken(token); u != nil {
			return u, nil
		}
		return nil, ErrBadCredentials
	}
	name, password, ok := r.BasicAuth()
	if !ok {
		return nil, ErrBadCredentials
	}
	u, err := d.byPassword(r.Context(), name, password, a.sem)
	if err == nil && u == nil {
		err = ErrBadCredentials
	}
	return u, err
}

// maxWaiting limits how many requests may wait for a password check.
const maxWaiting = 256

// semaphore limits how many passwords are checked concurrently.
type semaphore struct {
	slots   chan struct{}
	waiting atomic.Int32
	checks  prometheus.Counter
}

func (g *semaphore) enter(ctx context.Context) error {
	defer g.waiting.Add(-1)
	if g.waiting.Add(1) > maxWaiting {
		return ErrBusy
	}
	select {
	case g.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (g *semaphore) leave() { <-g.slots }
