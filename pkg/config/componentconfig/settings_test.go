package componentconfig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/httpclient"
	"logstore/pkg/cache"
	"logstore/pkg/config"
	"logstore/pkg/ingester"
	"logstore/pkg/ring"
)

var host = Host{Name: "here", Memory: 7 << 26}

// load loads a configuration file with the text.
func load(t *testing.T, text string) *config.Config {
	t.Helper()
	file := filepath.Join(t.TempDir(), "loki.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	setup, err := config.Load([]string{"-config.file=" + file}, os.LookupEnv)
	require.NoError(t, err, text)
	return setup.Config
}

func of(t *testing.T, text string) *Settings {
	t.Helper()
	s, err := New(load(t, text), host)
	require.NoError(t, err, text)
	return s
}

// A mistake that only shows in the Config of a component is reported before anything starts, with its position in the file.
func TestMistakes(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return path
	}
	receiver := func(text string) string { return "ruler: {remote_write: {enabled: true, client: {" + text + "}}}" }
	tls := "cert_file: " + write("cert", "no") + ", key_file: " + write("key", "no")
	for text, want := range map[string]string{
		"ingester: {flush_op_backoff: {min_period: 5s, max_period: 1s}}":   "loki.yaml:1:59: ingester.flush_op_backoff.max_period: ",
		"storage_config:\n  hedging: {at: 1s, up_to: 0}":                   "loki.yaml:2:28: storage_config.hedging.up_to: ",
		"pattern_ingester: {enabled: true, retain_for: 1s}":                "pattern_ingester: ",
		"compactor: {upload_parallelism: 0}":                               "upload_parallelism",
		receiver(`url: "::"`):                                              "ruler.remote_write: ",
		receiver(`url: "http://a", write_relabel_configs: [{regex: "("}]`): "write_relabel_configs[0]",
		receiver(`url: "http://a", proxy_url: "http://user:hush@a:b"`):     "proxy_url is not a URL",
		`ruler: {alert_relabel_configs: [{action: "no"}]}`:                 "alert_relabel_configs[0]",
		"common: {storage: {s3: {bucketnames: a, storage_class: none}}}\nschema_config: {configs: [{from: 2024-01-01, store: boltdb-shipper, object_store: s3, schema: v13, index: {period: 24h}}]}": "storage_class",
		"chunk_store_config: {chunk_cache_config: {redis: {endpoint: 'unix:///run/redis.sock'}}}":                                                                                                    "chunk_store_config.chunk_cache_config.redis: ",
		"memberlist: {join_members: [a], tls_enabled: true}":                                                                                                                                         "memberlist.tls_enabled: ",
		"memberlist: {join_members: [a], gossip_nodes: 0}":                                                                                                                                           "gossip",
		"server: {http_tls_config: {" + tls + "}, tls_cipher_suites: [NONE]}":                                                                                                                        "unknown cipher suite",
		"server: {http_tls_config: {" + tls + "}}":                                                                                                                                                   "server.http_tls_config: cannot use the TLS certificate",
		"server: {grpc_tls_config: {cert_file: /nowhere, key_file: /nowhere}}":                                                                                                                       "server.grpc_tls_config: cannot read the TLS certificate",
		"runtime_config: {file: " + dir + "/none.yaml}":                                                                                                                                              "runtime_config.file: ",
		"runtime_config: {file: " + write("a.yaml", "overrides: {a: {ingestion_rate: 1}}") + "}":                                                                                                     "a.yaml:1:17: overrides.a.ingestion_rate: unknown key",
		"runtime_config: {file: " + write("b.yaml", "overrides: {a: {ruler_alertmanager_config: {alertmanager_url: '::'}}}") + "}":                                                                   "overrides.a: ",
		"logstore: {auth: {file: " + write("users.yaml", "users: [{name: a}]") + "}}":                                                                                                                "logstore.auth.file: ",
	} {
		_, err := Check(load(t, text), host)
		require.ErrorContains(t, err, want, text)
		require.NotContains(t, err.Error(), "hush")
	}
	// All of them are reported at once.
	_, err := New(load(t, "compactor: {upload_parallelism: 0}\nstorage_config: {hedging: {at: 1s, up_to: 0}}\n"), host)
	require.Len(t, strings.Split(err.Error(), "\n"), 2, err)
}

// TestLookups checks that replaced index files are kept for as long as the listings of the index stores in use require, and
// not for those of others.
func TestLookups(t *testing.T) {
	const shippers = "storage_config: {boltdb_shipper: {resync_interval: 2s}, tsdb_shipper: {resync_interval: 3s}}\nschema_config: {configs: ["
	period := func(from, store string) string {
		return "{from: " + from + ", store: " + store + ", object_store: filesystem, schema: v13, index: {period: 24h}}"
	}
	for periods, want := range map[string]time.Duration{
		period("2024-01-01", "boltdb-shipper"): 2 * time.Second, period("2024-01-01", "tsdb"): 3 * time.Second,
		period("2024-01-01", "tsdb") + ", " + period("2024-02-01", "boltdb-shipper"): 3 * time.Second,
	} {
		c := of(t, shippers+periods+"]}").Compactor
		require.Equal(t, []time.Duration{2 * want, 3 * want}, []time.Duration{c.Grace, c.Staleness}, periods)
	}
}

// A configured disk_full_threshold is used as it is; with the default, much free space counts, too.
func TestIngester(t *testing.T) {
	for text, want := range map[string][2]any{
		"{}":                               {0.9, ingester.DefaultConfig.DiskSpare},
		"ingester: {wal: {enabled: true}}": {0.9, ingester.DefaultConfig.DiskSpare},
		"ingester: {wal: {disk_full_threshold: 0.9}}":  {0.9, int64(0)},
		"ingester: {wal: {disk_full_threshold: 0.97}}": {0.97, int64(0)},
	} {
		c := of(t, text).Ingester
		require.Equal(t, want, [2]any{c.DiskFull, c.DiskSpare}, text)
	}
	require.True(t, of(t, "{}").Ingester.FlushOnShutdown)
	require.False(t, of(t, "ingester: {wal: {flush_on_shutdown: false}}").Ingester.FlushOnShutdown)
	require.True(t, of(t, "ingester: {wal: {enabled: false, flush_on_shutdown: false}}").Ingester.FlushOnShutdown, "there is no log to keep it in")
}

// Statistics of queries are logged where that is configured.
func TestQuerier(t *testing.T) {
	c := of(t, "frontend: {log_queries_longer_than: 3s}").Querier
	require.Equal(t, 3*time.Second, c.LogLongerThan)
	require.False(t, c.LogRules)
	c = of(t, "frontend: {log_queries_longer_than: 3s, query_stats_enabled: true}\nruler: {query_stats_enabled: true}").Querier
	require.Negative(t, c.LogLongerThan)
	require.True(t, c.LogRules)
}

// Dead members are forgotten after five timeouts, with autoforget_unhealthy after one, and never if it is set to false,
// unless forget_after is set.
func TestForgetAfter(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"{}":                                     5 * time.Minute,
		"ingester: {autoforget_unhealthy: true}": time.Minute,
		"ingester: {autoforget_unhealthy: false}":                                  0,
		"{ingester: {autoforget_unhealthy: true}, logstore: {forget_after: 3m}}":   3 * time.Minute,
		"{ingester: {autoforget_unhealthy: false}, logstore: {forget_after: 10m}}": 10 * time.Minute,
	} {
		require.Equal(t, want, of(t, text).Ring.ForgetAfter, text)
	}
}

// Cache sizes that are not configured are limited to a share of the memory; configured ones are used as they are.
func TestCacheConfig(t *testing.T) {
	const share = 7 << 20
	for text, want := range map[string]cache.Config{
		"{embedded_cache: {enabled: true}}": {
			Local: cache.LocalConfig{MaxBytes: share, TTL: time.Hour}, Write: cache.WriteConfig{MaxBytes: share},
		},
		"{embedded_cache: {enabled: true, max_size_mb: 90, ttl: 0}, default_validity: 3m, background: {writeback_size_limit: 90MB}}": {
			Local: cache.LocalConfig{MaxBytes: 90 << 20, TTL: 3 * time.Minute}, Write: cache.WriteConfig{MaxBytes: 90 << 20},
		},
		"{embedded_cache: {enabled: true, max_size_mb: 0, max_size_items: 50}}": {
			Local: cache.LocalConfig{MaxBytes: share, MaxItems: 50, TTL: time.Hour}, Write: cache.WriteConfig{MaxBytes: share},
		},
		"{embedded_cache: {enabled: true, max_size_mb: 0}}": {
			Local: cache.LocalConfig{TTL: time.Hour}, Write: cache.WriteConfig{MaxBytes: share},
		},
	} {
		got := cacheOf(load(t, "chunk_store_config: {chunk_cache_config: "+text+"}").ChunkStore.ChunkCacheConfig, share).Config
		got.Write.Goroutines, got.Write.MaxItems = 0, 0
		require.Equal(t, want, got, text)
	}
}

// Each kind of credentials of Prometheus' remote_write is passed to the client. Two at a time or incomplete ones are
// rejected.
func TestCredentials(t *testing.T) {
	f := func(credentials, want string, check func(c httpclient.Config) bool) {
		t.Helper()
		s, err := New(load(t, "ruler: {remote_write: {enabled: true, clients: {one: {url: 'http://one/write', "+credentials+"}}}}"), host)
		if want != "" {
			require.ErrorContains(t, err, want)
			return
		}
		require.NoError(t, err)
		require.True(t, check(s.Receivers[0].Client), credentials)
	}
	f("bearer_token_file: /x", "", func(c httpclient.Config) bool { return c.HTTP.Authorization.CredentialsFile == "/x" })
	f("oauth2: {client_id: a, client_secret: b, token_url: 'http://t/', scopes: [c], endpoint_params: {d: e}}", "", func(c httpclient.Config) bool {
		o := c.HTTP.OAuth2
		return o.ClientID == "a" && o.ClientSecret == "b" && o.Scopes[0] == "c" && o.EndpointParams["d"] == "e"
	})
	f("sigv4: {region: r, access_key: a, secret_key: b}", "", func(c httpclient.Config) bool { return c.SigV4.Region == "r" && c.SigV4.SecretKey == "b" })
	f("azuread: {cloud: AzureChina, managed_identity: {}}", "", func(c httpclient.Config) bool {
		return c.AzureAD.Cloud == "AzureChina" && c.AzureAD.Method == httpclient.AzureManagedIdentity
	})
	f("google_iam: {credentials_file: /x}", "", func(c httpclient.Config) bool { return c.Google.File == "/x" })
	f("azuread: {sdk: {}, managed_identity: {}}", "exactly one of", nil)
	f("sigv4: {access_key: a}", "Secret Key", nil)
	f("oauth2: {client_id: a}", "token_url", nil)
	f("sigv4: {region: r}, basic_auth: {username: u}", "at most one of", nil)
}

// The receivers of a tenant are those of the ruler, with the tenant's own settings merged into them.
func TestReceivers(t *testing.T) {
	const text = `
ruler:
  remote_write:
    enabled: true
    client: {name: first, url: "http://one/write", basic_auth: {username: u, password: secret}}
    clients:
      second: {url: "http://two/write", headers: {X-A: b}, write_relabel_configs: [{source_labels: [a], regex: "x.*", action: drop}]}
limits_config:
  ruler_remote_write_config:
    second: {url: "http://three/write", remote_timeout: 7s}
  ruler_remote_write_queue_max_samples_per_send: 9
`
	s := of(t, text)
	targets, err := s.ReceiversOf("team", &s.Limits)
	require.NoError(t, err)
	require.Len(t, targets, 2)
	require.Equal(t, "first http://one/write", targets[0].Name+" "+targets[0].URL)
	require.Equal(t, "secret", string(targets[0].Client.HTTP.BasicAuth.Password))
	require.Equal(t, "team", targets[0].Headers["X-Scope-OrgID"])
	require.Equal(t, "http://three/write", targets[1].URL)
	require.Equal(t, "7s", targets[1].Timeout.String())
	require.Equal(t, "b", targets[1].Headers["X-A"])
	require.Equal(t, 9, targets[1].MaxSamples)
	require.Len(t, targets[1].Relabel, 1)
	again, err := s.ReceiversOf("team", &s.Limits)
	require.NoError(t, err)
	require.Equal(t, targets[1].Version, again[1].Version)
	_, err = New(load(t, strings.Replace(text, "http://one/write", "not a url", 1)), host)
	require.Error(t, err)
	require.NotContains(t, err.Error(), "secret")
	require.Empty(t, of(t, strings.Replace(text, "enabled: true", "enabled: false", 1)).Receivers)
}

// Each key of the block memberlist is passed to the ring.
func TestGossip(t *testing.T) {
	s := of(t, `
memberlist:
  node_name: n
  randomize_node_name: false
  stream_timeout: 1s
  retransmit_factor: 2
  pull_push_interval: 3s
  gossip_interval: 4s
  gossip_nodes: 5
  gossip_to_dead_nodes_time: 6s
  dead_node_reclaim_time: 7s
  compression_enabled: false
  advertise_addr: 10.0.0.8
  advertise_port: 9
  cluster_label: ten
  cluster_label_verification_disabled: true
  join_members: [a, b]
  min_join_backoff: 11s
  max_join_backoff: 12s
  max_join_retries: 13
  abort_if_cluster_join_fails: true
  rejoin_interval: 14s
  left_ingesters_timeout: 15s
  leave_timeout: 16s
  bind_addr: [10.0.0.17]
  bind_port: 18
  packet_dial_timeout: 19s
  packet_write_timeout: 20s
  rejoin_seed_nodes: [c]
  obsolete_entries_timeout: 21s
  notify_interval: 22s
  broadcast_timeout_for_local_updates_on_shutdown: 23s
ingester:
  lifecycler: {interface_names: [eth24], enable_inet6: true}
`)
	const sec = time.Second
	require.Equal(t, ring.Gossip{
		NodeName: "n", StreamTimeout: sec, RetransmitFactor: 2, PushPullInterval: 3 * sec, GossipInterval: 4 * sec, GossipNodes: 5,
		GossipToDead: 6 * sec, DeadReclaim: 7 * sec, AdvertiseAddr: "10.0.0.8", AdvertisePort: 9, Label: "ten", SkipLabelCheck: true,
		Join: []string{"a", "b"}, MinBackoff: 11 * sec, MaxBackoff: 12 * sec, MaxJoinRetries: 13, AbortIfJoinFails: true,
		RejoinInterval: 14 * sec, LeftTimeout: 15 * sec, LeaveTimeout: 16 * sec, BindAddrs: []string{"10.0.0.17"}, BindPort: 18,
		DialTimeout: 19 * sec, WriteTimeout: 20 * sec, Seeds: []string{"c"}, ObsoleteTimeout: 21 * sec, NotifyInterval: 22 * sec,
		LastWordsTimeout: 23 * sec, Interfaces: []string{"eth24"}, IPv6: true,
		ProbeInterval: ring.DefaultGossip().ProbeInterval, ProbeTimeout: ring.DefaultGossip().ProbeTimeout,
	}, *s.Ring.Gossip)
}

// Index files of a store that no period uses any more are listed as often as the others, so that the compactor can remove
// them as soon.
func TestListings(t *testing.T) {
	for store, want := range map[string]time.Duration{"boltdb-shipper": time.Minute, "tsdb": 2 * time.Minute} {
		s := of(t, "storage_config: {boltdb_shipper: {resync_interval: 1m}, tsdb_shipper: {resync_interval: 2m}}\n"+
			"schema_config: {configs: [{from: 2024-01-01, store: "+store+", object_store: filesystem, schema: v12, index: {period: 24h}}]}")
		require.Equal(t, []time.Duration{want, want}, []time.Duration{s.Index.ResyncInterval, s.Index.TSDB.ResyncInterval}, store)
	}
}
