package objstore

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"logstore/internal/backoff"
)

// These errors name no bucket, because clients without credentials see them.
var (
	errNoBucket = errors.New("the bucket does not exist: create it, or correct its name")
	errKeys     = errors.New("the credentials are refused: correct them, their permissions, or the bucket's name")
)

// confirmEvery is the pause between the probes of Confirm.
const confirmEvery = 3 * time.Second

// note records what the result of a request says about the configuration of the bucket.
func (m *meter) note(op operation, err error) {
	e, isAnswer := errors.AsType[*RequestError](err)
	switch {
	case err == nil:
		m.hasSucceeded.Store(true)
	case !isAnswer || e.Temporary || op == opStat: // The response to HEAD has no body that names its cause.
	case e.Status == http.StatusNotFound: // A missing object is an ErrNotFound.
		m.refusal.Store(&errNoBucket)
	case e.Status == http.StatusUnauthorized, e.Unauthenticated && e.Code != "" && e.Code != "BadRequest",
		e.Code == "AuthenticationFailed",
		// Some stores only deny access for a wrong key. A denied read proves nothing: without the permission to list,
		// a missing object is denied, too.
		e.Status == http.StatusForbidden && op == opPut:
		m.refusal.Store(&errKeys)
	}
}

// Misconfigured returns an error if no request to a bucket has succeeded yet, and its store has answered that the
// bucket does not exist, or has refused the credentials. Outages change nothing. Each shard is judged by itself.
func Misconfigured(b Bucket) error {
	for _, m := range layersOf[*meter](b) {
		if refusal := m.refusal.Load(); refusal != nil && !m.hasSucceeded.Load() {
			return *refusal
		}
	}
	return nil
}

// Confirm probes a bucket until some request to it has succeeded, so that Misconfigured is current in an idle process.
func Confirm(ctx context.Context, b Bucket) {
	ctx = WithUnavailableTimeout(ctx, UnavailableTimeout) // A directory that hangs must not hold up the shutdown.
	isUnconfirmed := func(m *meter) bool { return !m.hasSucceeded.Load() }
	for ctx.Err() == nil && slices.ContainsFunc(layersOf[*meter](b), isUnconfirmed) {
		_ = b.List(ctx, askKey, func(ObjectInfo) error { return nil }) // The meter notes the result.
		_ = backoff.Sleep(ctx, confirmEvery)                           // The loop checks the context.
	}
}
