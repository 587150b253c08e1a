package alertmanager

import (
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"

	"logstore/internal/httpclient"
)

// Config configures where alerts are sent, and how.
type Config struct {
	// URLs are the addresses of Alertmanagers, without /api/v2/alerts. One that begins with dns+ or dnssrv+ is looked
	// up.
	URLs []string
	// Discovery looks every address up: SRV records if its host begins with an underscore, else A and AAAA records.
	Discovery bool
	// RefreshInterval is how often addresses are looked up.
	RefreshInterval time.Duration
	// QueueCapacity is the most alerts that wait for one Alertmanager.
	QueueCapacity int
	// Timeout bounds one request.
	Timeout time.Duration
	// Client configures authentication, TLS and the rest of the HTTP client.
	Client httpclient.Config
	// Headers are sent with each request, except those that the client sets itself. They may be secret.
	Headers map[string]string
	// ExternalLabels are added to alerts that do not have them.
	ExternalLabels labels.Labels
	// Relabel changes or drops alerts, with these labels, before they are sent.
	Relabel []*relabel.Config
	// MinBackoff and MaxBackoff bound the backoff between retries.
	MinBackoff, MaxBackoff time.Duration
}

// DefaultConfig holds Loki's defaults, and ours where Loki has none; it has no address.
var DefaultConfig = Config{
	RefreshInterval: time.Minute, QueueCapacity: 10000, Timeout: 10 * time.Second, Client: httpclient.DefaultConfig,
	MinBackoff: time.Second, MaxBackoff: 30 * time.Second,
}

// Validate reports the first impossible setting.
func (c *Config) Validate() error {
	for _, u := range c.URLs {
		_, raw := lookupKind(u, c.Discovery)
		parsed, err := url.Parse(raw)
		if err != nil || parsed.Host == "" || parsed.Scheme != "http" && parsed.Scheme != "https" {
			return errors.New("the address of an Alertmanager must be an http or https URL")
		}
	}
	if c.QueueCapacity < 1 || c.Timeout <= 0 || c.RefreshInterval <= 0 || c.MinBackoff <= 0 {
		return errors.New("the Alertmanager queue capacity, timeout and intervals must be greater than 0")
	}
	if err := c.Client.Validate(); err != nil {
		return fmt.Errorf("invalid Alertmanager client settings: %w", err)
	}
	return nil
}
