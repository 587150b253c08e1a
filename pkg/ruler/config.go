package ruler

import (
	"context"
	"errors"
	"log/slog"
	"net/url"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/blocks"
	"logstore/internal/trace"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/ruler/rules"
)

// Keys are the keys of the configuration block `ruler` that this package uses as they are.
type Keys struct {
	// EvaluationInterval is the interval of groups without one, PollInterval how often the store is read again.
	EvaluationInterval time.Duration `loki:"evaluation_interval,positive" default:"1m"`
	PollInterval       time.Duration `loki:"poll_interval" default:"1m"`
	// ResendDelay, ForOutageTolerance and ForGracePeriod are those of rules.Options.
	ResendDelay        time.Duration `loki:"resend_delay" default:"1m"`
	ForOutageTolerance time.Duration `loki:"for_outage_tolerance" default:"1h"`
	ForGracePeriod     time.Duration `loki:"for_grace_period" default:"10m"`
	// EnabledTenants are the only tenants whose rules are evaluated; empty: all. Those of DisabledTenants never are.
	EnabledTenants  []string `loki:"enabled_tenants,list"`
	DisabledTenants []string `loki:"disabled_tenants,list"`
	// DisableGroupLabel removes the label rule_group from the metrics, to reduce their cardinality.
	DisableGroupLabel bool `loki:"disable_rule_group_label"`
}

// Config holds the ruler's settings; those of tenants are in package limits.
type Config struct {
	Keys
	// MaxJitter is the maximum random delay of an evaluation. Its timestamp stays the same.
	MaxJitter      time.Duration
	ExternalURL    *url.URL
	ExternalLabels labels.Labels
	// Concurrency is how many groups are evaluated concurrently.
	Concurrency int
	// Member identifies this process in the bucket of the state.
	Member string
	// InPrivateTmp is set if systemd removes the directory of the rules when the service stops.
	InPrivateTmp bool
}

// DefaultConfig holds Loki's defaults, and ours where Loki has none.
var DefaultConfig = Config{Keys: blocks.Defaults[Keys](), ExternalURL: &url.URL{}, Concurrency: 16, Member: "logstore"}

// Validate reports the first impossible setting.
func (c Config) Validate() error {
	switch {
	case c.EvaluationInterval <= 0 || c.PollInterval <= 0:
		return errors.New("ruler.evaluation_interval and ruler.poll_interval must be above 0")
	case c.Concurrency < 1:
		return errors.New("the ruler must evaluate at least one group at a time")
	case c.ExternalURL == nil || c.Member == "":
		return errors.New("BUG: the ruler needs an external URL and a member's name")
	}
	return nil
}

// Deps are the dependencies of a Ruler.
type Deps struct {
	Store *Store
	// State is the bucket for the state of alerts; nil: it is not saved.
	State objstore.Bucket
	// Query evaluates an instant metric query for the tenant of the context.
	Query rules.QueryFunc
	// Logs runs a log query of a template for the tenant of the context.
	Logs rules.LogsFunc
	// Notify queues alerts to send. It does not block.
	Notify func(tenant string, alerts []rules.DueAlert)
	// Undelivered returns why this member does not deliver the alerts of a tenant, or nil; it may be nil.
	Undelivered func(tenant string) *rules.Undelivered
	// DeliveredSince reports whether this member has delivered an alert of a tenant since a time; it may be nil.
	DeliveredSince func(tenant string, alert labels.Labels, since time.Time) bool
	// AllDelivered reports whether all alerts of a tenant that Notify has got have arrived; nil: they always have.
	AllDelivered func(tenant string) bool
	// Record stores samples. It returns when they are durable, or an error.
	Record func(ctx context.Context, tenant string, samples []rules.Sample) error
	// Owns reports whether this member evaluates a group. It is called often.
	Owns func(tenant, namespace, group string) bool
	// IsUp reports whether another member runs a ruler; nil: none does.
	IsUp func(member string) bool
	// Differs reports whether other members have other rules of a tenant; it may be nil.
	Differs func(tenant string) bool
	// Written is called after the API has changed a group here, to notify other members; it may be nil.
	Written    func()
	Limits     *limits.Overrides
	Logger     *slog.Logger
	Registerer prometheus.Registerer
	// Tracer starts a trace for each evaluation of a group; nil: no traces.
	Tracer *trace.Tracer
}
