package cloud

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"logstore/pkg/objstore"
)

// Error codes of S3 and compatible stores for credentials that may have been rotated.
var outdatedCodes = []string{
	"ExpiredToken", "ExpiredTokenException", "InvalidToken", "InvalidTokenId", "InvalidAccessKeyId",
	"TokenRefreshRequired", "SignatureDoesNotMatch", "InvalidSecurity",
}

const (
	// renewAhead is how long before their expiry credentials are renewed.
	renewAhead = 5 * time.Minute
	// reloadRest is the shortest time between two loads. It spares the issuer while S3 refuses all credentials.
	reloadRest = time.Second
	// loadTimeout bounds a load. It is the SDK's own limit for a credential_process.
	loadTimeout = time.Minute
)

// s3Credentials keeps the credentials of a client current:
//
//   - Credentials with an expiry are renewed in the background before it, so no request waits for the issuer.
//   - A request that S3 refuses waits for a load, unless the credentials have changed since it was signed, and is
//     retried. This is how new keys in AWS's files are noticed.
//   - A failed load keeps the old credentials, which may still be valid. S3 is the judge of that.
//
// One load runs at a time, and all requests share it.
type s3Credentials struct {
	load func(context.Context) (aws.Credentials, error)
	// configured is set if the keys are in the configuration.
	configured bool
	// found is called with the source of the first credentials, and failed for the first of a series of failed loads.
	found  func(source string)
	failed func(error)

	mu      sync.Mutex
	current aws.Credentials
	// loaded and err are the end and the error of the last load.
	loaded time.Time
	err    error
	// loading is closed when the running load ends. It is nil if no load runs.
	loading chan struct{}
}

// loadS3Credentials searches all sources anew, because the SDK reads AWS's files only once.
func loadS3Credentials(ctx context.Context, t s3Endpoint) (aws.Credentials, error) {
	base, err := awsConfig(t)
	if err != nil {
		return aws.Credentials{}, err
	}
	loaded, err := base.Credentials.Retrieve(ctx)
	if err != nil && strings.Contains(err.Error(), "parse failed of process output") {
		// The SDK's error quotes the output, which may have the secret.
		return loaded, errors.New("the output of credential_process is not valid credentials JSON")
	}
	return loaded, err
}

// Retrieve implements aws.CredentialsProvider.
func (c *s3Credentials) Retrieve(ctx context.Context) (aws.Credentials, error) {
	c.mu.Lock()
	current := c.current
	lifeAtLoad := current.Expires.Sub(c.loaded)
	// Credentials that were past their expiry at the last load are the best that the issuer has.
	mustWait := !current.HasKeys() || current.Expired() && lifeAtLoad > 0
	expiresSoon := current.CanExpire && time.Until(current.Expires) < max(0, min(renewAhead, lifeAtLoad/2))
	var loading <-chan struct{}
	if mustWait || expiresSoon {
		loading = c.startLoadLocked()
	}
	c.mu.Unlock()
	if !mustWait {
		return current, nil
	}

	select {
	case <-loading:
	case <-ctx.Done():
		return aws.Credentials{}, ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.current.HasKeys() {
		return aws.Credentials{}, c.err
	}
	return c.current, nil
}

// renew reports whether S3 has refused a request for credentials that can change. If so, it returns when the next
// attempt gets the newest credentials. sent is the header of the refused request.
func (c *s3Credentials) renew(ctx context.Context, e *objstore.RequestError, sent http.Header) bool {
	if !mayBeOutdated(e) {
		return false
	}
	c.mu.Lock()
	fixed := c.configured || c.current.Source == config.CredentialsSourceName // The environment cannot change.
	replaced := !strings.Contains(sent.Get("Authorization"), "Credential="+c.current.AccessKeyID+"/") ||
		sent.Get("X-Amz-Security-Token") != c.current.SessionToken
	if fixed || replaced {
		c.mu.Unlock()
		return !fixed
	}
	loading := c.startLoadLocked()
	c.mu.Unlock()

	select {
	case <-loading:
	case <-ctx.Done():
	}
	return true
}

// mayBeOutdated reports whether S3 may have refused the request's credentials. The response to HEAD has no body, so
// the SDK makes its code of the status.
func mayBeOutdated(e *objstore.RequestError) bool {
	switch e.Code {
	case "", "BadRequest", "Forbidden":
		return e.Status == http.StatusBadRequest || e.Status == http.StatusForbidden
	}
	return slices.Contains(outdatedCodes, e.Code)
}

// startLoadLocked starts a load unless one runs, and returns a channel that is closed at its end.
func (c *s3Credentials) startLoadLocked() <-chan struct{} {
	if c.loading != nil {
		return c.loading
	}
	var rest time.Duration
	if c.current.HasKeys() {
		rest = reloadRest - time.Since(c.loaded)
	}
	c.loading = make(chan struct{})
	go func() {
		time.Sleep(rest)
		// The load must not end with the request that has started it: others wait for it, too.
		ctx, cancel := context.WithTimeout(context.Background(), loadTimeout)
		defer cancel()
		c.endLoad(c.load(ctx))
	}()
	return c.loading
}

func (c *s3Credentials) endLoad(loaded aws.Credentials, err error) {
	c.mu.Lock()
	hadKeys, hadFailed, loading := c.current.HasKeys(), c.err != nil, c.loading
	if err == nil {
		c.current = loaded
	}
	c.loaded, c.err, c.loading = time.Now(), err, nil
	c.mu.Unlock()

	switch {
	case err == nil && !hadKeys:
		c.found(loaded.Source)
	case err != nil && hadKeys && !hadFailed:
		c.failed(err)
	}
	close(loading)
}
