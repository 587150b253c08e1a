package cloud

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"logstore/internal/redact"
	"logstore/pkg/objstore"
)

// S3Keys are settings that `storage_config.aws` and `common.storage.s3` of the configuration have by these names.
type S3Keys struct {
	// Endpoint is a host, host:port or an http(s) URL. It takes precedence over the host of S3Config.URL.
	Endpoint string `loki:"endpoint,url"`
	// Region is by default the URL's, the AWS end point's, that of AWS's environment, or us-east-1.
	Region string `loki:"region"`
	// AccessKeyID and SecretAccessKey take precedence over those in the URL. Without any the SDK's default chain is
	// used: environment, web identity (IRSA), shared files, container, instance.
	AccessKeyID     string `loki:"access_key_id"`
	SecretAccessKey string `loki:"secret_access_key,secret"`
	SessionToken    string `loki:"session_token,secret"`
	// Insecure selects http instead of https if neither Endpoint nor the URL has a scheme.
	Insecure bool `loki:"insecure"`
	// SignatureVersion is v4 or empty.
	SignatureVersion string `loki:"signature_version" allow:"v4" default:"v4"`
	// StorageClass STANDARD, the store's own default, is not sent.
	StorageClass string                 `loki:"storage_class" default:"STANDARD"`
	HTTP         S3HTTPConfig           `loki:"http_config"`
	SSE          S3SSEConfig            `loki:"sse"`
	Backoff      objstore.BackoffConfig `loki:"backoff_config" default:"min_period=100ms,max_period=3s,max_retries=5"`
}

// S3Config configures an S3 bucket. chunk_delimiter is not in it, since the callers build the keys.
type S3Config struct {
	secretive
	S3Keys
	// URL is `s3`: s3://key:secret@host:port/bucket or s3://key:secret@region/bucket, see ParseS3URL.
	URL string
	// BucketNames is `bucketnames`, split at its commas. It takes precedence over URL's.
	BucketNames []string
	// ForcePathStyle is `s3forcepathstyle` if the key is given. By default it is on for all hosts but AWS's and those
	// that refuse it.
	ForcePathStyle *bool
	// StallTimeout ends an attempt in which no byte moves for so long, 0 never. Loki has no such key.
	StallTimeout time.Duration
}

// S3HTTPConfig is the block `http_config`. A zero time-out is none.
type S3HTTPConfig struct {
	// Timeout bounds one attempt with its body.
	Timeout               time.Duration `loki:"timeout"`
	IdleConnTimeout       time.Duration `loki:"idle_conn_timeout" default:"1m30s"`
	ResponseHeaderTimeout time.Duration `loki:"response_header_timeout"`
	InsecureSkipVerify    bool          `loki:"insecure_skip_verify"`
	// CAFile holds the authorities to trust, in PEM, besides the system's.
	CAFile string `loki:"ca_file"`
}

// S3SSEConfig is the block `sse`: encryption by the server. `sse_encryption: true` is Type SSE-S3.
type S3SSEConfig struct {
	// Type is SSE-S3, SSE-KMS or empty.
	Type                 string `loki:"type" allow:"|SSE-KMS|SSE-S3"`
	KMSKeyID             string `loki:"kms_key_id"`
	KMSEncryptionContext string `loki:"kms_encryption_context"` // a JSON object of strings
}

// The types of S3SSEConfig.
const (
	SSES3  = "SSE-S3"
	SSEKMS = "SSE-KMS"
)

// DefaultS3Config returns Loki's defaults, and ours where Loki has none.
func DefaultS3Config() S3Config {
	return S3Config{
		S3Keys: S3Keys{
			SignatureVersion: "v4", StorageClass: string(types.StorageClassStandard),
			HTTP: S3HTTPConfig{IdleConnTimeout: 90 * time.Second}, Backoff: objstore.DefaultBackoffConfig(),
		},
		StallTimeout: 30 * time.Second,
	}
}

// Validate checks the configuration without network requests.
func (c S3Config) Validate() error {
	if _, err := c.resolve(); err != nil {
		return err
	}
	classes := types.StorageClass("").Values()
	switch {
	case c.SignatureVersion != "" && c.SignatureVersion != "v4":
		return fmt.Errorf("signature_version %q: only v4 is supported", c.SignatureVersion)
	case c.StorageClass != "" && !slices.Contains(classes, types.StorageClass(c.StorageClass)):
		return fmt.Errorf("storage_class %q: must be one of %v", c.StorageClass, classes)
	case c.StallTimeout < 0 || c.HTTP.Timeout < 0 || c.HTTP.ResponseHeaderTimeout < 0 || c.HTTP.IdleConnTimeout < 0:
		return errors.New("S3 timeouts must not be negative")
	}
	return cmp.Or(c.SSE.validate(), c.Backoff.Validate())
}

func (c S3SSEConfig) validate() error {
	switch c.Type {
	case "", SSES3:
		if c.KMSKeyID != "" || c.KMSEncryptionContext != "" {
			return fmt.Errorf("sse: kms_key_id and kms_encryption_context need the type %s, but it is %q", SSEKMS, c.Type)
		}
		return nil
	case SSEKMS:
		if c.KMSEncryptionContext == "" {
			return nil
		}
		var pairs map[string]string
		if err := json.Unmarshal([]byte(c.KMSEncryptionContext), &pairs); err != nil {
			return fmt.Errorf("sse: kms_encryption_context must be a JSON object of strings: %w", err)
		}
		return nil
	}
	return fmt.Errorf("sse: type %q must be %s, %s or empty", c.Type, SSES3, SSEKMS)
}

// secretive is embedded in configurations that have secrets, so that no log and no page shows them.
type secretive struct{}

// Format implements fmt.Formatter.
func (secretive) Format(w fmt.State, _ rune) { _, _ = io.WriteString(w, redact.Hidden) }

// MarshalText implements encoding.TextMarshaler, for logs and JSON.
func (secretive) MarshalText() ([]byte, error) { return []byte(redact.Hidden), nil }
