package alertmanager

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"sync"

	"logstore/internal/redact"
)

// Reasons why Try sends nothing.
var (
	ErrNotConfigured = errors.New("no Alertmanager is configured: set ruler.alertmanager_url")
	ErrDropped       = errors.New("ruler.alert_relabel_configs drops this alert, so it is not sent")
)

// Answer is what an Alertmanager has said to an alert.
type Answer struct {
	// Address has no credentials. It is empty if the lookup of an Alertmanager has failed.
	Address string `json:"address,omitempty"`
	// Error is empty if the Alertmanager has accepted the alert.
	Error string `json:"error,omitempty"`
}

// Try sends an alert to each Alertmanager of a tenant and waits for the answers. It uses the settings of real alerts,
// but no queue and no retry.
func (n *Tenants) Try(ctx context.Context, tenant string, alert Alert) ([]Answer, error) {
	cfg, _, err := n.config(tenant)
	if err != nil {
		return nil, err
	}
	if len(cfg.URLs) == 0 {
		return nil, ErrNotConfigured
	}
	// The notifier does not run, so a member that evaluates no rules can use it, too.
	to, err := New(cfg, tenant, n.metrics, n.log)
	if err != nil {
		return nil, err
	}
	defer to.client.CloseIdleConnections()
	var keep bool
	if alert.Labels, keep = to.outgoing(alert.Labels); !keep {
		return nil, ErrDropped
	}
	body, _, err := encode([]*Alert{&alert}, maxBodyBytes)
	if err != nil {
		return nil, err
	}

	endpoints, errs := discover(ctx, to.resolver, &cfg, map[string][]string{})
	answers := make([]Answer, len(endpoints))
	var requests sync.WaitGroup
	for i, endpoint := range endpoints {
		requests.Go(func() {
			answers[i].Address = PublicURL(endpoint)
			if _, err := to.post(ctx, endpoint, body); err != nil {
				answers[i].Error = redact.Text(err.Error())
			}
		})
	}
	requests.Wait()
	for _, err := range errs {
		answers = append(answers, Answer{Error: redact.Text(err.Error())})
	}
	return answers, nil
}

// PublicURL returns the address of an Alertmanager without credentials and parameters, for users to see.
func PublicURL(address string) string {
	_, address = lookupKind(address, false)
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	path := strings.TrimSuffix(strings.TrimSuffix(u.Path, alertsPath), "/")
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: path}).String()
}
