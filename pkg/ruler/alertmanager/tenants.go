package alertmanager

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Tenants sends the alerts of each tenant to its Alertmanagers.
type Tenants struct {
	config  func(tenant string) (Config, string, error)
	metrics *Metrics
	log     *slog.Logger
	running sync.WaitGroup

	mu     sync.Mutex
	ctx    context.Context // of the notifiers; nil before run and after it
	tenant map[string]*Notifier
	// unusable says since when the settings of a tenant yield no notifier.
	unusable map[string]time.Time
}

// NewTenants returns Tenants that send alerts while Run runs. config returns the settings of a tenant and their version,
// a string that changes with them.
func NewTenants(config func(tenant string) (Config, string, error), reg prometheus.Registerer, log *slog.Logger) *Tenants {
	return &Tenants{
		config:   config,
		metrics:  NewMetrics(reg),
		log:      log,
		tenant:   map[string]*Notifier{},
		unusable: map[string]time.Time{},
	}
}

// Run runs the notifiers until ctx ends. Then they try the queued alerts once more.
func (n *Tenants) Run(ctx context.Context) error {
	own, cancel := context.WithCancel(context.WithoutCancel(ctx))
	n.mu.Lock()
	n.ctx = own
	n.mu.Unlock()
	<-ctx.Done()
	n.mu.Lock()
	n.ctx = nil
	n.mu.Unlock()
	cancel()
	n.running.Wait()
	return nil
}

// Send queues alerts of a tenant, if it has an Alertmanager.
func (n *Tenants) Send(tenant string, alerts []Alert) {
	if to := n.notifier(tenant); to != nil {
		to.Send(alerts)
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, unusable := n.unusable[tenant]; unusable {
		n.metrics.dropped.WithLabelValues(tenant).Add(float64(len(alerts)))
	}
}

// notifier returns the notifier of a tenant, or nil if it has no Alertmanager. If the settings changed, it is replaced.
func (n *Tenants) notifier(tenant string) *Notifier {
	cfg, version, err := n.config(tenant)
	n.mu.Lock()
	defer n.mu.Unlock()
	old := n.tenant[tenant]
	if n.ctx == nil || old != nil && old.version == version {
		return old
	}
	if old != nil {
		old.cancel()
		delete(n.tenant, tenant)
	}
	since := cmp.Or(n.unusable[tenant], time.Now())
	delete(n.unusable, tenant)
	if len(cfg.URLs) == 0 {
		return nil
	}
	log := n.log.With("tenant", tenant)
	var made *Notifier
	if err == nil {
		made, err = New(cfg, tenant, n.metrics, log)
	}
	if err != nil {
		log.Error("cannot start notifier", "err", err)
		n.unusable[tenant] = since
		return nil
	}
	ctx, cancel := context.WithCancel(n.ctx)
	made.version, made.cancel = version, cancel
	n.tenant[tenant] = made
	n.running.Go(func() { made.Run(ctx) })
	return made
}
