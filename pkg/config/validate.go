package config

import (
	"cmp"
	"fmt"
	"net/url"
	"reflect"
	"strconv"
	"strings"

	"logstore/internal/blocks"
	"logstore/internal/redact"
	"logstore/pkg/limits"
	"logstore/pkg/logql/syntax"
)

func itoa(i int) string { return strconv.Itoa(i) }

// validate reports all invalid values. The decoder has already checked types and allowed strings.
func (c *Config) validate(add addError) {
	blocks.OutOfRange(reflect.ValueOf(c).Elem(), func(path, text, rule string) {
		// validateLimits reports those of the limits.
		if !strings.HasPrefix(path, "limits_config.") && path != "ingester.query_store_max_look_back_period" {
			add(path, "%s is not allowed, %s", text, cmp.Or(rule, "it must not be negative"))
		}
	})
	c.validateServer(add)
	c.validateIngester(add)
	c.validateStores(add)
	c.Schema.validate(c, add)
	c.missingSchema(add)
	c.validateRuler(add)
	c.validateLimits(add)
	for path, cache := range c.allCaches() {
		if r := cache.Redis; r.MasterName != "" && r.Endpoint == "" {
			add(path+".redis.endpoint", "required when master_name is set")
		}
		if cache.Redis.Endpoint != "" && cache.MemcachedClient.Enabled() {
			add(path+".memcached_client", "Redis is also configured for this cache; use either Redis or memcached")
		}
		if m := cache.MemcachedClient; m.Addresses != "" && m.Host != "" {
			add(path+".memcached_client.host", "addresses is also set; use either host or addresses")
		}
	}
	if c.RuntimeConfig.Period <= 0 && c.RuntimeConfig.File != "" {
		add("runtime_config.period", "%s is not allowed, expected a duration above 0",
			blocks.FormatDuration(c.RuntimeConfig.Period))
	}
}

func (c *Config) validateServer(add addError) {
	for path, t := range map[string]ServerTLS{"server.http_tls_config": c.Server.HTTPTLSConfig, "server.grpc_tls_config": c.Server.GRPCTLSConfig} {
		if t != (ServerTLS{}) && !t.Enabled() {
			add(path, "a certificate and a key are both needed (cert_file and key_file)")
		}
		switch verifies := strings.Contains(t.ClientAuthType, "Verify"); {
		case verifies && t.ClientCA == "" && t.ClientCAFile == "":
			add(path+".client_auth_type", "%s requires a CA for client certificates (client_ca_file)", t.ClientAuthType)
		case (t.ClientAuthType == "" || t.ClientAuthType == "NoClientCert") && (t.ClientCA != "" || t.ClientCAFile != ""):
			add(path+".client_ca_file", "it has no effect without a client_auth_type such as RequireAndVerifyClientCert")
		}
	}
	if p := c.Server.HTTPPathPrefix; p != "" && (!strings.HasPrefix(p, "/") || strings.ContainsAny(p, "{}?# ")) {
		add("server.http_path_prefix", "%q is not allowed, expected a path that begins with a slash", p)
	}
}

func (c *Config) validateIngester(add addError) {
	i := &c.Ingester
	if i.WAL.Enabled && i.WAL.Dir == "" {
		add("ingester.wal.dir", "must not be empty when the WAL is enabled")
	}
	if c.Querier.QueryStoreOnly && c.Querier.QueryIngesterOnly {
		add("querier.query_store_only", "cannot be true together with query_ingester_only")
	}
}

// validateStores checks the object stores that are in use, and only these.
func (c *Config) validateStores(add addError) {
	for path, name := range map[string]string{
		"storage_config.boltdb_shipper.shared_store": c.Storage.BoltDBShipper.SharedStore,
		"storage_config.tsdb_shipper.shared_store":   c.Storage.TSDBShipper.SharedStore,
		"compactor.shared_store":                     c.Compactor.SharedStore,
		"compactor.delete_request_store":             c.Compactor.DeleteRequestStore,
	} {
		if name == "" {
			continue
		}
		if _, err := c.ObjectStore(name); err != nil {
			add(path, "%s", err)
		}
	}
	if own := &c.Logstore; (own.MaxBytes > 0 || own.MaxDiskPercent > 0) && !c.usesDirectory() {
		add("logstore.max_bytes",
			"max_bytes and max_disk_percent only apply to filesystem stores, but no schema period uses one")
	}
	seen := map[string]bool{}
	for _, name := range append(c.Schema.stores(), c.Storage.BoltDBShipper.SharedStore, c.Compactor.SharedStore) {
		store, err := c.ObjectStore(name)
		if err != nil || seen[name] {
			continue
		}
		seen[name] = true
		store.validate(c.BlockOf(name), add)
	}
	if a, b := c.Storage.BoltDBShipper.SharedStoreKeyPrefix, c.Compactor.SharedStoreKeyPrefix; c.Compactor.SharedStore != "" && a != b {
		add("compactor.shared_store_key_prefix", "%q differs from storage_config.boltdb_shipper.shared_store_key_prefix %q: "+
			"set this key to the shipper's value", b, a)
	}
}

func (c *Config) validateRuler(add addError) {
	store, _, err := c.RulerStore()
	kind := "ruler.storage.type"
	if c.rulesUseThanos() {
		kind = "ruler_storage.backend"
	}
	if err != nil {
		add(kind, "%s", err)
	} else {
		store.validate(store.Block, add)
	}
	for key, address := range map[string]string{
		"ruler.external_url": c.Ruler.ExternalURL, "ruler.alertmanager_url": c.Ruler.AlertmanagerURL,
		"logstore.ruler.alertmanager_external_url": c.Logstore.Ruler.AlertmanagerExternalURL,
	} {
		if key == "ruler.alertmanager_url" && c.Ruler.EnableAlertmanagerDiscovery {
			continue
		}
		for _, part := range blocks.ParseList(address) {
			// The parser's own error would quote the address, password and all.
			if u, err := url.Parse(part); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
				add(key, "%q is not an http or https URL", redact.URL(part))
			}
		}
	}
}

func (c *Config) validateLimits(add addError) {
	for _, err := range limitMistakes(&c.Limits.Limits) {
		key, message, _ := strings.Cut(err.Error(), ": ")
		add("limits_config."+key, "%s", message)
	}
}

// limitMistakes returns the errors of limits. Each begins with the key.
func limitMistakes(l *limits.Limits) []error {
	errs := flatten(l.Validate())
	for i, r := range l.RetentionStream {
		if _, err := syntax.ParseMatchers(r.Selector); err != nil && r.Selector != "" {
			errs = append(errs, fmt.Errorf("retention_stream[%d].selector: %w", i, err))
		}
	}
	for policy, streams := range l.PolicyStreamMapping {
		for i, s := range streams {
			if _, err := syntax.ParseSelector(s.Selector); err != nil {
				errs = append(errs, fmt.Errorf("policy_stream_mapping.%s[%d].selector: %w", policy, i, err))
			}
		}
	}
	return errs
}

// flatten returns the errors that were joined.
func flatten(err error) []error {
	if err == nil {
		return nil
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return joined.Unwrap()
	}
	return []error{err}
}

// warnings returns warnings about valid settings that are probably mistakes.
func (c *Config) warnings(isSet func(path string) bool) []string {
	var w []string
	warn := func(format string, args ...any) { w = append(w, fmt.Sprintf(format, args...)) }
	life := &c.Ingester.Lifecycler
	gossip := life.Ring.KVStore.Store == RingMemberlist
	if n := life.Ring.ReplicationFactor; n > 1 && !gossip {
		warn("replication_factor is %d, but the ring store is inmemory, so this member runs alone and keeps only "+
			"one copy", n)
	}
	w = append(w, c.DirectoryWarnings()...)
	usesRuler := isSet("ruler.enable_api") || c.Ruler.AlertmanagerURL != "" || c.Ruler.RemoteWrite.Enabled
	if gossip && usesRuler && c.onlyRulesUseDirectory() {
		warn("the API saves rules to a directory: members that do not share it have different rules. %s", CureForRules)
	}
	if !c.Compactor.RetentionEnabled && (c.Limits.RetentionPeriod > 0 || len(c.Limits.RetentionStream) > 0) {
		warn("limits_config.retention_period and retention_stream delete nothing while compactor.retention_enabled is false")
	}
	w = append(w, retentionWarnings("limits_config", c.Limits.RetentionStream, nil)...)
	if !c.Ruler.EnableAlertmanagerV2 && c.Ruler.AlertmanagerURL != "" {
		warn("ruler.enable_alertmanager_v2 is false, but Alertmanager no longer supports API version 1: " +
			"using version 2")
	}
	if !c.Ingester.WAL.Enabled {
		warn("ingester.wal.enabled is false: a crash loses all unflushed lines")
	}
	for _, cache := range c.Caches() {
		if r := cache.Redis; r.DB != 0 && r.MasterName == "" && strings.Contains(r.Endpoint, ",") {
			warn("%s.redis.db is %d, but several endpoints mean a Redis cluster, which has only database 0: using 0",
				cache.Path, r.DB)
		}
	}
	c.authWarnings(warn)
	if isSet("ruler.enable_sharding") && c.Ruler.EnableSharding && c.Ruler.Ring.KVStore.Store == RingInMemory && gossip {
		warn("ruler.enable_sharding is set, but the store of ruler.ring is inmemory: rule groups are sharded " +
			"over the cluster's memberlist ring instead")
	}
	return w
}
