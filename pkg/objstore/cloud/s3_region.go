package cloud

import (
	"context"
	"errors"
	"net/url"
	"regexp"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"logstore/pkg/objstore"
)

// s3Region is the region of a bucket by the responses of S3, if it is not the configured one.
type s3Region struct{ region atomic.Pointer[string] }

// option sends a request to that region.
func (h *s3Region) option(o *s3.Options) {
	region := h.region.Load()
	if region == nil {
		return
	}
	o.Region = *region
	if o.BaseEndpoint != nil {
		if u, err := url.Parse(*o.BaseEndpoint); err == nil && awsHost.MatchString(u.Hostname()) {
			o.BaseEndpoint = nil // AWS has one for each region.
		}
	}
}

// expectedRegion finds the region in the message of a server that does not send it in a header.
var expectedRegion = regexp.MustCompile(`expecting '([a-z0-9-]+)'`)

// moved reports whether a response names another region for the bucket than the one in use, and stores that region.
func (h *s3Region) moved(err error) bool {
	answer, ok := errors.AsType[*awshttp.ResponseError](err)
	if !ok || answer.Response == nil || answer.Response.Response == nil {
		return false
	}
	switch answer.HTTPStatusCode() {
	case 301, 307, 400, 403:
	default:
		return false
	}
	region := answer.Response.Header.Get("X-Amz-Bucket-Region")
	if region == "" {
		if m := expectedRegion.FindStringSubmatch(err.Error()); m != nil {
			region = m[1]
		}
	}
	if region == "" {
		return false
	}
	before := h.region.Swap(aws.String(region))
	return before == nil || *before != region
}

// failed is requestError for a request of this bucket. One that went to the wrong region, or with credentials that
// were rotated since, is retried.
func (b *s3Bucket) failed(ctx, attempt context.Context, err error) error {
	moved := b.home.moved(err)
	out := requestError(ctx, attempt, err)
	e, ok := errors.AsType[*objstore.RequestError](out)
	answer, answered := errors.AsType[*awshttp.ResponseError](err)
	switch {
	case ok && moved:
		e.Temporary = true
	case ok && answered && e.Status != 0:
		e.Outdated = b.credentials.renew(ctx, e, answer.Response.Request.Header)
	}
	return out
}
