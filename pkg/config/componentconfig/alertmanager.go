package componentconfig

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"

	"logstore/internal/blocks"
	"logstore/internal/httpclient"
	"logstore/pkg/config"
	"logstore/pkg/limits"
	"logstore/pkg/ruler/alertmanager"
)

// errURL replaces the errors of net/url, which quote the address: it may have a password.
var errURL = errors.New("not a valid URL")

// AlertmanagerOf returns the Alertmanager settings of a tenant with these limits, and their version: a string that changes
// with them.
func (s *Settings) AlertmanagerOf(tenant string, lim *limits.Limits) (alertmanager.Config, string, error) {
	r := &s.cfg.Ruler
	own := limits.AlertManagerConfig{
		AlertmanagerURL: r.AlertmanagerURL, Discovery: r.EnableAlertmanagerDiscovery, RefreshInterval: r.AlertmanagerRefreshInterval,
		AlertRelabelConfigs:       r.AlertRelabelConfigs,
		NotificationQueueCapacity: r.NotificationQueueCapacity, NotificationTimeout: r.NotificationTimeout, Client: r.AlertmanagerClient,
	}
	if o := lim.RulerAlertManagerConfig; o != nil {
		override(&own.AlertmanagerURL, o.AlertmanagerURL)
		override(&own.Discovery, o.Discovery)
		override(&own.RefreshInterval, o.RefreshInterval)
		override(&own.NotificationQueueCapacity, o.NotificationQueueCapacity)
		override(&own.NotificationTimeout, o.NotificationTimeout)
		if len(o.AlertRelabelConfigs) > 0 {
			own.AlertRelabelConfigs = o.AlertRelabelConfigs
		}
		if c := o.Client; c != (limits.AlertManagerClient{}) && c != (limits.AlertManagerClient{Type: "Bearer"}) {
			own.Client = c
		}
	}
	c := alertmanager.DefaultConfig
	c.URLs, c.Discovery = blocks.ParseList(own.AlertmanagerURL), own.Discovery
	override(&c.RefreshInterval, own.RefreshInterval)
	override(&c.QueueCapacity, own.NotificationQueueCapacity)
	override(&c.Timeout, own.NotificationTimeout)
	c.Headers = maps.Clone(s.cfg.Logstore.Ruler.AlertmanagerHeaders)
	if s.cfg.AuthEnabled {
		c.Headers = withHeader(c.Headers, "X-Scope-OrgID", tenant)
	}
	c.ExternalLabels = s.alertLabels()
	version, err := json.Marshal(own)
	if err != nil {
		return c, "", fmt.Errorf("BUG: %w", err)
	}
	if c.Client, err = alertmanagerClient(own.Client); err != nil {
		return c, "", err
	}
	if c.Relabel, err = relabelConfigs("alert_relabel_configs", own.AlertRelabelConfigs); err != nil {
		return c, "", err
	}
	return c, string(version), c.Validate()
}

// alertmanagerClient converts the client of Alertmanagers to httpclient.Config.
func alertmanagerClient(c limits.AlertManagerClient) (httpclient.Config, error) {
	user, header := c.BasicAuth, c.Authorization
	if c.BasicAuthUsername != "" {
		user = limits.BasicAuth{Username: c.BasicAuthUsername, Password: c.BasicAuthPassword}
	}
	if c.Credentials != "" || c.CredentialsFile != "" {
		header = limits.Authorization{Type: c.Type, Credentials: c.Credentials, CredentialsFile: c.CredentialsFile}
	}
	return receiverClient(config.RemoteWriteClient{Credentials: limits.Credentials{BasicAuth: user, Authorization: header}, TLSConfig: limits.ClientTLS{
		CAFile: c.TLSCAPath, CertFile: c.TLSCertPath, KeyFile: c.TLSKeyPath, ServerName: c.TLSServerName, InsecureSkipVerify: c.TLSInsecureSkipVerify,
	}})
}

// withHeader adds a header unless it is set.
func withHeader(headers map[string]string, name, value string) map[string]string {
	for h := range headers {
		if strings.EqualFold(h, name) {
			return headers
		}
	}
	out := map[string]string{name: value}
	maps.Copy(out, headers)
	return out
}
