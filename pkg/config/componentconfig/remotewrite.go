package componentconfig

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/config"
	"logstore/pkg/limits"
	"logstore/pkg/ruler/remotewrite"
)

// remoteWrite builds the settings of remote write for recorded samples.
func (m *builder) remoteWrite() {
	c, r := remotewrite.DefaultConfig, &m.cfg.Ruler
	c.Dir = r.WAL.Dir
	override(&c.MaxAge, r.WAL.MaxAge)
	override(&c.RefreshPeriod, r.RemoteWrite.ConfigRefreshPeriod)
	c.CleanAge = r.WALCleaner.MinAge
	c.ExternalLabels = labels.FromMap(m.cfg.Logstore.Ruler.ExternalLabels)
	whole := c
	whole.Targets = func(string) ([]remotewrite.Target, error) { return nil, nil }
	m.check("ruler.wal", whole.Validate())
	c.Replay = nil
	m.RemoteWrite = c
	var err error
	m.Receivers, err = m.ReceiversOf("", &m.Limits)
	m.check("ruler.remote_write", err)
}

// ReceiversOf returns the receivers of the samples of a tenant with these limits, by name.
func (s *Settings) ReceiversOf(tenant string, lim *limits.Limits) ([]remotewrite.Target, error) {
	rw := &s.cfg.Ruler.RemoteWrite
	if !rw.Enabled || lim.RulerRemoteWriteDisabled {
		return nil, nil
	}
	clients := maps.Clone(rw.Clients)
	if clients == nil {
		clients = map[string]config.RemoteWriteClient{}
	}
	if rw.Client != nil {
		clients[cmp.Or(rw.Client.Name, "default")] = *rw.Client // the old key for a single client
	}
	for name, o := range lim.RulerRemoteWriteConfig {
		c := clients[name]
		overrideClient(&c, &o)
		clients[name] = c
	}
	if len(clients) == 0 && lim.RulerRemoteWriteURL != "" {
		clients["default"] = config.RemoteWriteClient{}
	}
	var out []remotewrite.Target
	for _, name := range slices.Sorted(maps.Keys(clients)) {
		t, err := receiver(name, clients[name], lim)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if rw.AddOrgIDHeader {
			t.Headers = withHeader(t.Headers, "X-Scope-OrgID", tenant)
		}
		if err := t.Validate(); err != nil {
			return nil, err
		}
		out = append(out, t)
	}
	return out, nil
}

// overrideClient overrides the ruler's settings of a client with those of a tenant.
func overrideClient(c *config.RemoteWriteClient, o *limits.RemoteWriteConfig) {
	override(&c.Name, o.Name)
	override(&c.URL, o.URL)
	override(&c.RemoteTimeout, o.RemoteTimeout)
	override(&c.Credentials, o.Credentials) // as a whole: two kinds together are an error
	if len(o.Headers) > 0 {
		c.Headers = o.Headers
	}
	if len(o.WriteRelabelConfigs) > 0 {
		c.WriteRelabelConfigs = o.WriteRelabelConfigs
	}
}

// receiver converts a client, and the older limits of the tenant, to remotewrite.Target.
func receiver(name string, c config.RemoteWriteClient, lim *limits.Limits) (remotewrite.Target, error) {
	override(&c.URL, lim.RulerRemoteWriteURL)
	override(&c.RemoteTimeout, lim.RulerRemoteWriteTimeout)
	override(&c.QueueConfig.MaxSamplesPerSend, lim.RulerRemoteWriteQueueMaxSamples)
	override(&c.QueueConfig.BatchSendDeadline, lim.RulerRemoteWriteQueueDeadline)
	override(&c.QueueConfig.MinBackoff, lim.RulerRemoteWriteQueueMinBackoff)
	override(&c.QueueConfig.MaxBackoff, lim.RulerRemoteWriteQueueMaxBackoff)
	if len(lim.RulerRemoteWriteHeaders) > 0 {
		c.Headers = lim.RulerRemoteWriteHeaders
	}
	if len(lim.RulerRemoteWriteRelabelConfigs) > 0 {
		c.WriteRelabelConfigs = lim.RulerRemoteWriteRelabelConfigs
	}
	if lim.RulerRemoteWriteSigV4 != nil {
		c.Credentials = limits.Credentials{SigV4: lim.RulerRemoteWriteSigV4}
	}
	t := remotewrite.DefaultTarget
	t.Name, t.URL, t.Headers = name, c.URL, c.Headers
	override(&t.Timeout, c.RemoteTimeout)
	override(&t.MaxSamples, c.QueueConfig.MaxSamplesPerSend)
	override(&t.Deadline, c.QueueConfig.BatchSendDeadline)
	override(&t.MinBackoff, c.QueueConfig.MinBackoff)
	override(&t.MaxBackoff, c.QueueConfig.MaxBackoff)
	t.MaxBackoff = max(t.MaxBackoff, t.MinBackoff)
	c.QueueConfig = config.RemoteWriteQueue{MaxSamplesPerSend: t.MaxSamples, BatchSendDeadline: t.Deadline, MinBackoff: t.MinBackoff, MaxBackoff: t.MaxBackoff}
	version, err := json.Marshal(c)
	if err != nil {
		return t, err
	}
	t.Version = string(version)
	if t.Client, err = receiverClient(c); err != nil {
		return t, err
	}
	t.Relabel, err = relabelConfigs("write_relabel_configs", c.WriteRelabelConfigs)
	return t, err
}
