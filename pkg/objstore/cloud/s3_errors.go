package cloud

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"logstore/pkg/objstore"
)

// Error codes with which S3 and compatible stores throttle requests.
var throttleCodes = []string{
	"SlowDown", "SlowDownRead", "SlowDownWrite", "Throttling", "ThrottlingException", "RequestLimitExceeded", "RequestThrottled",
	"RequestThrottledException", "TooManyRequests", "TooManyRequestsException", "BandwidthLimitExceeded", "ServiceUnavailable",
}

// Error codes of 4xx responses that a retry may cure: the body was damaged or late on its way, there was another
// writer of the same key, or the clocks differ (which the SDK has corrected by then).
var passingCodes = []string{
	"RequestTimeout", "BadDigest", "IncompleteBody", "XAmzContentSHA256Mismatch", "OperationAborted", "RequestTimeTooSkewed",
	"RequestExpired",
	// Servers that keep plain files return this while another request creates or removes a directory of the path.
	"ExistingObjectIsDirectory",
}

// Error codes of S3 and Azure for an object that cannot be read until it is restored. Google has no such state. A
// refused encryption key does not belong here: it would make all objects seem lost.
var archivedCodes = []string{"InvalidObjectState", "BlobArchived", "BlobBeingRehydrated"}

// requestError converts an error of the SDK to this package's: ctx is the caller's context, attempt the one of the
// request.
func requestError(ctx, attempt context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(context.Cause(attempt), objstore.ErrStalled) {
		return &objstore.RequestError{Err: objstore.ErrStalled, Temporary: true}
	}
	if answer, ok := errors.AsType[*awshttp.ResponseError](err); ok && answer.HTTPStatusCode() != 0 {
		return answerError(answer, err)
	}
	if sent, ok := errors.AsType[*smithyhttp.RequestSendError](err); ok {
		return &objstore.RequestError{Err: sent.Err, Temporary: !isCertificateError(err)}
	}
	if errors.Is(err, objstore.ErrCorrupt) || errors.Is(err, objstore.ErrTruncated) {
		return err
	}
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: %w", objstore.ErrTruncated, err)
	}
	if api, ok := errors.AsType[*smithy.OperationError](err); ok {
		// The request was not sent: no credentials, no end point. The SDK has tried what can be tried.
		return &objstore.RequestError{Err: api.Err, Temporary: objstore.IsTemporary(api.Err)}
	}
	// The body ended early, or the connection failed.
	return &objstore.RequestError{Err: err, Temporary: !isCertificateError(err)}
}

// answerError returns the error for a response that is no success, or for a success that cannot be parsed.
func answerError(answer *awshttp.ResponseError, err error) error {
	e := &objstore.RequestError{Status: answer.HTTPStatusCode(), RequestID: answer.ServiceRequestID()}
	if api, ok := errors.AsType[smithy.APIError](err); ok {
		e.Code, e.Message = api.ErrorCode(), api.ErrorMessage()
	}
	if e.Status < 300 {
		// The response's body, a listing, was truncated or damaged.
		return &objstore.RequestError{Status: e.Status, Err: fmt.Errorf("cannot parse the response: %w",
			answer.Err), Temporary: true}
	}
	if e.Status == http.StatusNotFound && e.Code != "NoSuchBucket" {
		// The response to a HEAD has no body, and so no code. Its type is that of an error of S3, if it has one.
		kind := cmp.Or(answer.Response.Header.Get("Content-Type"), "xml")
		hasOwnType := answer.Response.Request.Method == http.MethodHead && strings.Contains(kind, "xml")
		if e.Code != "NoSuchKey" && e.RequestID == "" && !hasOwnType {
			return errForeign404
		}
		return objstore.ErrNotFound
	}
	if slices.Contains(archivedCodes, e.Code) {
		e.Err = objstore.ErrArchived
	}
	e.Unauthenticated = mayBeOutdated(e)
	e.Throttled = e.Status == http.StatusTooManyRequests || e.Status == http.StatusServiceUnavailable || slices.Contains(throttleCodes, e.Code)
	e.Temporary = e.Status >= 500 && e.Status != http.StatusNotImplemented || e.Status == http.StatusRequestTimeout ||
		slices.Contains(passingCodes, e.Code)
	return e
}

// isCertificateError reports whether the server's certificate was refused, which no retry changes.
func isCertificateError(err error) bool {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return true
	}
	_, ok := errors.AsType[x509.UnknownAuthorityError](err)
	return ok
}
