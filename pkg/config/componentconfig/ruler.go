package componentconfig

import (
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"

	"logstore/pkg/config"
	"logstore/pkg/limits"
	"logstore/pkg/ruler"
)

// Rules configures the storage of rules and of the state of their alerts.
type Rules struct {
	Bucket
	// Writable is true if the API may change the rules, Served if it has routes for rules at all.
	Writable, Served bool
	// StateDirectory has the state of alerts if it is not in a bucket.
	StateDirectory string
	// DataSource is the uid of this store in Grafana, for links to it.
	DataSource string
	// LinksToGrafana is true if alerts link to Grafana's Explore, and false if they link to the store's page.
	LinksToGrafana bool
	// AlertmanagerExternalURL is the address of Alertmanager for browsers, if the store uses another one.
	AlertmanagerExternalURL string
}

// ruler builds the settings of rules, alerts and recorded samples.
func (m *builder) ruler() {
	c, in, own := ruler.DefaultConfig, &m.cfg.Ruler, &m.cfg.Logstore.Ruler
	c.Keys, c.MaxJitter = in.Keys, in.Evaluation.MaxJitter
	c.Member, c.Concurrency = m.Member, own.Concurrency
	c.ExternalLabels = m.alertLabels()
	var err error
	if c.ExternalURL, err = url.Parse(m.externalURL()); err != nil {
		c.ExternalURL = &url.URL{}
		if len(m.errs) == 0 { // else those may be the cause
			m.check("ruler.external_url", errURL)
		}
	}
	m.Ruler = c
	m.check("ruler", c.Validate())

	m.Rules = Rules{Served: in.EnableAPI, StateDirectory: in.RulePath, DataSource: in.DatasourceUID}
	m.Rules.LinksToGrafana = in.ExternalURL != "" || in.DatasourceUID != ""
	m.Rules.AlertmanagerExternalURL = own.AlertmanagerExternalURL
	where, writable, err := m.cfg.RulerStore()
	m.check("ruler.storage", err)
	if err == nil {
		m.Rules.Bucket, m.Rules.Writable = m.bucket(where.Block, where), writable
	}
	m.Alertmanager, _, err = m.AlertmanagerOf("", &m.Limits)
	m.check("ruler", err)
	m.remoteWrite()
}

// alertLabels returns the external labels, which are added to each alert.
func (s *Settings) alertLabels() labels.Labels {
	b := labels.NewBuilder(labels.FromMap(s.cfg.Logstore.Ruler.ExternalLabels))
	for name, value := range s.cfg.Ruler.ExternalLabels {
		b.Set(name, value)
	}
	return b.Labels()
}

// externalURL returns the base of links: the configured address, which is Grafana's, or that of this process.
func (s *Settings) externalURL() string {
	if u := s.cfg.Ruler.ExternalURL; u != "" {
		return strings.TrimSuffix(u, "/")
	}
	host, scheme := s.cfg.Common.InstanceAddr, "http"
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	listening, port, _ := net.SplitHostPort(s.Server.HTTP.Address)
	if host == "" && net.ParseIP(listening).IsLoopback() {
		host = listening // The machine's name would not reach it.
	} else if host == "" {
		host = s.Instance
	}
	if s.Server.HTTP.TLS != nil {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(host, port) + strings.TrimSuffix(s.cfg.Server.HTTPPathPrefix, "/")
}

// relabelConfigs converts relabelling rules to relabel.Config, with Prometheus' defaults.
func relabelConfigs(key string, in []limits.RelabelConfig) ([]*relabel.Config, error) {
	out := make([]*relabel.Config, len(in))
	for i, r := range in {
		out[i] = new(relabel.Config)
		err := config.Recode(r, out[i])
		if err == nil {
			err = out[i].Validate(model.LegacyValidation)
		}
		if err != nil {
			return nil, fmt.Errorf("%s[%d]: %w", key, i, err)
		}
	}
	return out, nil
}
