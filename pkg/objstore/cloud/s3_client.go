package cloud

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/certs"
	"logstore/internal/redact"
	"logstore/pkg/objstore"
)

var storeS3 = objstore.StoreKind{
	Name:            "s3",
	OperationPrefix: "S3.",
	DurationMetric:  "loki_s3_request_duration_seconds",
	DurationHelp:    "Time spent doing S3 requests.",
}

// NewS3 returns the bucket that cfg describes: one S3 client per bucket name, metered and retried, with the objects
// distributed over them. It sends no request yet. The registerer may be nil.
func NewS3(cfg S3Config, logger *slog.Logger, reg prometheus.Registerer) (objstore.Bucket, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("cannot set up S3: %w", err)
	}
	target, err := cfg.resolve()
	if err != nil {
		return nil, fmt.Errorf("cannot set up S3: %w", err)
	}
	client, transport, credentials, err := newS3Client(cfg, target, logger)
	if err != nil {
		return nil, fmt.Errorf("cannot set up S3: %w", err)
	}
	buckets := make([]objstore.Bucket, len(target.buckets))
	for i, name := range target.buckets {
		b := objstore.Bucket(remoteBucket{&s3Bucket{
			connection: connection{s3Name(target, name), transport, cfg.StallTimeout}, client: client, bucket: name,
			sse: cfg.SSE, class: cfg.StorageClass, credentials: credentials,
		}})
		b = objstore.Metered(b, storeS3, maxConcurrency, reg)
		buckets[i] = objstore.FailWhenUnavailable(objstore.Retried(b, cfg.Backoff, logger, reg))
	}
	return objstore.Sharded(buckets)
}

// s3Name names a bucket for logs and errors.
func s3Name(t s3Endpoint, bucket string) string {
	if t.endpoint != "" {
		return "s3 " + t.endpoint + "/" + bucket
	}
	return "s3 " + bucket
}

func newS3Client(cfg S3Config, t s3Endpoint, logger *slog.Logger) (*s3.Client, *clockWatch, *s3Credentials, error) {
	base, err := awsConfig(t)
	if err != nil {
		return nil, nil, nil, err
	}
	client, transport, err := httpClient(cfg, logger)
	if err != nil {
		return nil, nil, nil, err
	}
	if base.Region == "" {
		base.Region = defaultRegion
	}
	credentials := &s3Credentials{
		load:       func(ctx context.Context) (aws.Credentials, error) { return loadS3Credentials(ctx, t) },
		configured: t.accessKeyID != "",
		found: func(source string) {
			if t.credentialsFrom != "" {
				source = "configuration (" + t.credentialsFrom + ")"
			}
			logger.Info("S3 credentials found", "source", source, "region", base.Region, "endpoint", redact.URL(t.endpoint))
		},
		failed: func(err error) {
			logger.Warn("cannot renew the S3 credentials, using the old ones", "err", redact.Text(err.Error()))
		},
	}
	base.Credentials = credentials
	return s3.NewFromConfig(base, func(o *s3.Options) {
		// End point, certificates and time-outs are the bucket's: requests for credentials, to STS or to the instance's
		// metadata, must not use them.
		o.HTTPClient = client
		if t.endpoint != "" {
			o.BaseEndpoint = aws.String(t.endpoint)
		}
		o.UsePathStyle = t.pathStyle
		o.EndpointOptions.DisableHTTPS = t.insecure
		// Retried does this, and retries damaged bodies too. Many stores do not support the SDK's newer checksums.
		o.Retryer = aws.NopRetryer{}
		o.HTTPSignerV4 = plainSigner{v4.NewSigner(func(so *v4.SignerOptions) { so.DisableURIPathEscaping = true })}
		o.RequestChecksumCalculation = aws.RequestChecksumCalculationWhenRequired
		o.ResponseChecksumValidation = aws.ResponseChecksumValidationWhenRequired
		o.DisableLogOutputChecksumValidationSkipped = true
	}), transport, credentials, nil
}

// awsConfig returns region and credentials. With configured keys, AWS's environment and files are ignored.
func awsConfig(t s3Endpoint) (aws.Config, error) {
	if t.accessKeyID != "" {
		provider := credentials.NewStaticCredentialsProvider(t.accessKeyID, t.secretAccessKey, t.sessionToken)
		return aws.Config{Region: t.region, Credentials: aws.NewCredentialsCache(provider)}, nil
	}
	var options []func(*config.LoadOptions) error
	if t.region != "" {
		options = append(options, config.WithRegion(t.region))
	}
	// No network request is sent before the bucket's first one; the context only matters for that.
	base, err := config.LoadDefaultConfig(context.Background(), options...)
	if err != nil {
		return aws.Config{}, fmt.Errorf("cannot load AWS's default configuration: %w", err)
	}
	return base, nil
}

func httpClient(cfg S3Config, logger *slog.Logger) (*http.Client, *clockWatch, error) {
	tlsConfig := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: cfg.HTTP.InsecureSkipVerify} //nolint:gosec // The owner's wish.
	if cfg.HTTP.CAFile != "" {
		var err error
		if tlsConfig, err = certs.Authorities("s3", cfg.HTTP.CAFile, cfg.HTTP.InsecureSkipVerify, logger); err != nil {
			return nil, nil, fmt.Errorf("cannot use ca_file %s: %w", cfg.HTTP.CAFile, err)
		}
	}
	transport := &clockWatch{Transport: newTransport(true)}
	transport.TLSClientConfig = tlsConfig
	transport.IdleConnTimeout, transport.ResponseHeaderTimeout = cfg.HTTP.IdleConnTimeout, cfg.HTTP.ResponseHeaderTimeout
	if cfg.HTTP.CAFile != "" {
		transport.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			return (&tls.Dialer{NetDialer: dialer, Config: certs.Current(tlsConfig)}).DialContext(ctx, network, address)
		}
	}
	return &http.Client{
		Transport: transport,
		Timeout:   cfg.HTTP.Timeout,
		// The signature covers the host, so that a redirected request would be refused anyway.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, transport, nil
}
