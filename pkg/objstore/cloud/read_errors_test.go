package cloud

import (
	"errors"
	"fmt"
	"net/http"
	"testing"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"github.com/stretchr/testify/assert"

	"logstore/pkg/objstore"
)

// TestReadErrors has the errors with which the clouds answer the read of one object. Queries and backups go on without
// an object only if it is missing or archived.
func TestReadErrors(t *testing.T) {
	ofS3 := func(status int, code string) error {
		resp := &smithyhttp.Response{Response: &http.Response{StatusCode: status, Request: new(http.Request)}}
		cause := &smithyhttp.ResponseError{Response: resp, Err: &smithy.GenericAPIError{Code: code}}
		return requestError(t.Context(), t.Context(), &awshttp.ResponseError{ResponseError: cause})
	}
	ofAzure := func(status int, code string) error {
		b := httpBucket{provider: azure{}}
		return b.refused(&http.Response{StatusCode: status, Header: http.Header{"X-Ms-Error-Code": {code}}}, nil)
	}
	ofGoogle := func(status int, code string) error {
		b := httpBucket{provider: gcs{}}
		body := fmt.Appendf(nil, `{"error": {"errors": [{"reason": %q}]}}`, code)
		return b.refused(&http.Response{StatusCode: status}, body)
	}

	for want, errs := range map[string][]error{
		"missing": {ofS3(404, "NoSuchKey"), ofAzure(404, "BlobNotFound"), ofGoogle(404, "notFound")},
		"archived": {
			ofS3(403, "InvalidObjectState"), ofAzure(409, "BlobArchived"), ofAzure(409, "BlobBeingRehydrated"),
		},
		"retried": {
			ofS3(400, "RequestTimeout"), ofS3(500, "InternalError"), ofS3(503, "SlowDown"),
			ofAzure(500, "InternalError"), ofAzure(500, "OperationTimedOut"), ofAzure(503, "ServerBusy"),
			ofGoogle(408, ""), ofGoogle(429, "rateLimitExceeded"), ofGoogle(502, ""), ofGoogle(503, "backendError"),
		},
		"refused": {
			ofS3(403, "AccessDenied"), ofS3(404, "NoSuchBucket"), ofS3(400, "KMS.DisabledException"),
			ofAzure(403, "AuthenticationFailed"), ofAzure(404, "ContainerNotFound"), ofAzure(409, "ContainerDisabled"),
			ofAzure(409, "ContainerBeingDeleted"), ofAzure(409, "BlobUsesCustomerSpecifiedEncryption"),
			ofGoogle(403, "forbidden"), ofGoogle(400, "cloudKmsDisabledKey"),
		},
	} {
		for _, err := range errs {
			assert.Equal(t, want, outcomeOfRead(err), "%v", err)
		}
	}
}

func outcomeOfRead(err error) string {
	e, isAnswer := errors.AsType[*objstore.RequestError](err)
	switch {
	case isAnswer && (e.Temporary || e.Throttled):
		return "retried"
	case errors.Is(err, objstore.ErrNotFound):
		return "missing"
	case errors.Is(err, objstore.ErrArchived):
		return "archived"
	}
	return "refused"
}
