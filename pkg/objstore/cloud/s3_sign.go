package cloud

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
)

// plainSigner signs only what S3 requires: the host, the type of the body and the x-amz headers. Proxies may change
// the others, such as Accept-Encoding, which would invalidate a signature over them.
type plainSigner struct{ signer *v4.Signer }

// SignHTTP implements s3.HTTPSignerV4.
func (s plainSigner) SignHTTP(ctx context.Context, credentials aws.Credentials, r *http.Request, payloadHash, service, region string, signingTime time.Time, optFns ...func(*v4.SignerOptions)) error {
	unsigned := http.Header{}
	for name, values := range r.Header {
		if lower := strings.ToLower(name); lower != "content-type" && !strings.HasPrefix(lower, "x-amz-") {
			unsigned[name] = values
			delete(r.Header, name)
		}
	}
	length := r.ContentLength
	r.ContentLength = 0 // it would be signed
	err := s.signer.SignHTTP(ctx, credentials, r, payloadHash, service, region, signingTime, optFns...)
	r.ContentLength = length
	for name, values := range unsigned {
		if _, signed := r.Header[name]; !signed {
			r.Header[name] = values
		}
	}
	return err
}
