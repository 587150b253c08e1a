package cloud

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/httpclient"
	"logstore/pkg/objstore"
)

var storeGCS = objstore.StoreKind{
	Name:           "gcs",
	DurationMetric: "loki_gcs_request_duration_seconds",
	DurationHelp:   "Time spent doing GCS requests.",
}

// GCSConfig configures a bucket of Google Cloud Storage.
type GCSConfig struct {
	secretive
	Bucket string
	// ServiceAccount are credentials in JSON. Without them Google's Application Default Credentials are used: the file
	// that GOOGLE_APPLICATION_CREDENTIALS names, gcloud's own, and the identity of the machine or workload.
	ServiceAccount string
	// Endpoint replaces Google's, with or without the path /storage/v1. Credentials are never sent by plain http. If it
	// is empty, STORAGE_EMULATOR_HOST is used, as for Google's own clients.
	Endpoint string
	HTTPConfig
}

// DefaultGCSConfig returns the defaults.
func DefaultGCSConfig() GCSConfig {
	c := GCSConfig{HTTPConfig: defaultHTTPConfig()}
	c.HTTP2 = true
	return c
}

// Validate checks the configuration without network requests.
func (c GCSConfig) Validate() error {
	if c.Bucket == "" || strings.ContainsAny(c.Bucket, "/?#% ") {
		return fmt.Errorf("bucket_name %q is not a valid bucket name", c.Bucket)
	}
	if _, err := c.endpoint(); err != nil {
		return err
	}
	if err := (&httpclient.Google{JSON: c.ServiceAccount}).Validate(); err != nil {
		return errors.New("service_account must be the JSON text of a service account's key; to use a " +
			"file, set GOOGLE_APPLICATION_CREDENTIALS")
	}
	return c.validate()
}

const googleEndpoint = "https://storage.googleapis.com"

func (c GCSConfig) endpoint() (string, error) {
	text, plain := c.Endpoint, "https://"
	if text == "" {
		text, plain = os.Getenv("STORAGE_EMULATOR_HOST"), "http://"
	}
	if text = cmp.Or(text, googleEndpoint); !strings.Contains(text, "://") {
		text = plain + text
	}
	return httpEndpoint("endpoint", strings.TrimSuffix(strings.TrimRight(text, "/"), "/storage/v1"))
}

// httpEndpoint returns a URL without a slash at its end.
func httpEndpoint(key, text string) (string, error) {
	u, err := url.Parse(strings.TrimRight(text, "/"))
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.User != nil || u.RawQuery != "" {
		return "", fmt.Errorf("%s must be an http or https URL without credentials or parameters", key)
	}
	return u.String(), nil
}

// NewGCS returns the bucket that c describes. It sends no request yet. The registerer may be nil.
func NewGCS(c GCSConfig, logger *slog.Logger, reg prometheus.Registerer) (objstore.Bucket, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("cannot set up GCS: %w", err)
	}
	endpoint, err := c.endpoint()
	if err != nil {
		return nil, err
	}
	sign := (&httpclient.Google{JSON: c.ServiceAccount, Scope: "https://www.googleapis.com/auth/devstorage.read_write"}).Sign
	if strings.HasPrefix(endpoint, "http://") {
		sign = func(next http.RoundTripper) http.RoundTripper { return next }
	}
	name := c.Bucket
	if endpoint != googleEndpoint {
		name = endpoint + "/" + name
	}
	return newHTTPBucket(storeGCS, name, endpoint, gcs{bucket: url.PathEscape(c.Bucket)}, c.HTTPConfig, sign, logger, reg), nil
}
