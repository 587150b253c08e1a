package remotewrite

import (
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"

	"logstore/internal/httpclient"
)

// Target is a receiver of the samples of a tenant.
type Target struct {
	// Name identifies the target in metrics and in the saved positions. It is unique within a tenant.
	Name string
	URL  string
	// Timeout bounds one request.
	Timeout time.Duration
	// Client configures authentication, TLS and the rest of the HTTP client.
	Client httpclient.Config
	// Headers are sent with each request, except those that the client sets itself. They may be secret.
	Headers map[string]string
	// Relabel changes or drops series before they are sent.
	Relabel []*relabel.Config
	// MaxSamples is the most samples of a request, Deadline how long samples wait for a full one.
	MaxSamples int
	Deadline   time.Duration
	// MinBackoff and MaxBackoff bound the backoff between retries.
	MinBackoff, MaxBackoff time.Duration
	// Version changes with every change of the target's settings.
	Version string
}

// DefaultTarget holds Prometheus' defaults.
var DefaultTarget = Target{
	Timeout: 30 * time.Second, Client: httpclient.DefaultConfig, MaxSamples: 2000, Deadline: 5 * time.Second,
	MinBackoff: 30 * time.Millisecond, MaxBackoff: 5 * time.Second,
}

// Validate reports the first impossible setting.
func (t *Target) Validate() error {
	u, err := url.Parse(t.URL)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https":
		return fmt.Errorf("remote write %s: url must be an http or https URL", t.Name)
	case t.Timeout <= 0 || t.MaxSamples < 1 || t.MinBackoff <= 0 || t.MaxBackoff < t.MinBackoff:
		return fmt.Errorf("remote write %s: timeouts, batch sizes and backoffs must be greater than 0", t.Name)
	}
	if err := t.Client.Validate(); err != nil {
		return fmt.Errorf("remote write %s: %w", t.Name, err)
	}
	return nil
}

// Config configures the logs of samples and their receivers.
type Config struct {
	// Dir holds a directory for each tenant.
	Dir string
	// MaxAge and MaxSize (in bytes per tenant) bound the samples that are kept for targets that are unavailable.
	MaxAge  time.Duration
	MaxSize int64
	// MakeRoom is called when the disk of a log is full, see wal.Config. It may be nil.
	MakeRoom func(dir string) bool
	// RefreshPeriod is how often Targets is called again.
	RefreshPeriod time.Duration
	// CleanAge is how old the directory of a tenant without targets must be to be removed; 0: never.
	CleanAge time.Duration
	// Memory bounds the bytes of records per tenant that are kept in memory because they cannot be written to the log.
	Memory int
	// UserAgent is the User-Agent header of requests.
	UserAgent string
	// ExternalLabels are added to series that do not have them.
	ExternalLabels labels.Labels
	// Targets returns the receivers of a tenant.
	Targets func(tenant string) ([]Target, error)
	// Replay reports whether the records of earlier processes are sent.
	Replay func(tenant string) bool
}

// DefaultConfig holds Loki's defaults, and ours where Loki has none.
var DefaultConfig = Config{
	MaxAge: 4 * time.Hour, MaxSize: 1 << 30, RefreshPeriod: 10 * time.Second, CleanAge: 12 * time.Hour, Memory: 8 << 20,
	UserAgent: "logstore",
	Replay:    func(string) bool { return true },
}

// Validate reports the first impossible setting.
func (c *Config) Validate() error {
	if c.Dir == "" || c.MaxAge <= 0 || c.MaxSize <= 0 || c.RefreshPeriod <= 0 || c.Targets == nil || c.Replay == nil {
		return errors.New("remote write needs a WAL directory, and a maximum age, size and refresh period above 0")
	}
	return nil
}
