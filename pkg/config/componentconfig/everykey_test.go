package componentconfig

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/config"
	"logstore/pkg/limits"
)

// surroundings are files with the settings that some keys need to take effect, by the beginnings of these keys. They are JSON,
// which is valid YAML; PERIOD stands for the beginning of a schema period.
var surroundings = []struct{ key, file string }{
	{"", `{}`},
	{"server.", `{"server": {"http_tls_config": {"cert_file": "c", "key_file": "k"}, "grpc_tls_config": {"cert_file": "c", "key_file": "k"}}}`},
	{"server.http_tls_config.", `{"server": {"http_tls_config": {"cert_file": "c", "key_file": "k", "client_auth_type": "RequestClientCert"}}}`},
	{"server.grpc_tls_config.", `{"server": {"grpc_tls_config": {"cert_file": "c", "key_file": "k", "client_auth_type": "RequestClientCert"}}}`},
	{"ingester_client.", `{"memberlist": {"join_members": ["a"]}, "ingester_client": {"grpc_client_config": {"tls_enabled": true}}}`},
	{"common.", `{"memberlist": {"join_members": ["a"]}}`},
	{"ingester.", `{"memberlist": {"join_members": ["a"]}}`},
	{"logstore.", `{"memberlist": {"join_members": ["a"]}}`},
	{"logstore.syslog.", `{"auth_enabled": true, "logstore": {"syslog": {"listen_tls": ":6514", "tenant": "a", "tls_config": {"cert_file": "c", "key_file": "k"}}}}`},
	{"memberlist.", `{"memberlist": {"join_members": ["a"], "tls_enabled": true, "tls_cert_path": "c", "tls_key_path": "k"}}`},
	{"storage_config.aws.", `{"storage_config": {"aws": {"bucketnames": "a"}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"storage_config.aws.", `{"storage_config": {"aws": {"s3": "s3://k:s@h/b"}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"storage_config.aws.", `{"storage_config": {"aws": {"bucketnames": "a", "access_key_id": "a", "secret_access_key": "b"}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"storage_config.aws.sse.", `{"storage_config": {"aws": {"bucketnames": "a", "sse": {"type": "SSE-KMS"}}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"ruler.storage.", `{"ruler": {"storage": {"type": "s3", "s3": {"bucketnames": "a"}}}}`},
	{"ruler.storage.", `{"ruler": {"storage": {"type": "s3", "s3": {"bucketnames": "a", "access_key_id": "a", "secret_access_key": "b"}}}}`},
	{"ruler.storage.s3.sse.", `{"ruler": {"storage": {"type": "s3", "s3": {"bucketnames": "a", "sse": {"type": "SSE-KMS"}}}}}`},
	{"common.storage.s3.", `{"common": {"storage": {"s3": {"bucketnames": "a"}}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"common.storage.s3.", `{"common": {"storage": {"s3": {"bucketnames": "a", "access_key_id": "a", "secret_access_key": "b"}}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"common.storage.s3.sse.", `{"common": {"storage": {"s3": {"bucketnames": "a", "sse": {"type": "SSE-KMS"}}}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"common.storage.object_store.", `{"common": {"storage": {"object_store": {"s3": {"bucket_name": "a", "access_key_id": "a", "secret_access_key": "b"}}}}, "storage_config": {"use_thanos_objstore": true}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"common.storage.object_store.s3.sse.", `{"common": {"storage": {"object_store": {"s3": {"bucket_name": "a", "sse": {"type": "SSE-KMS"}}}}}, "storage_config": {"use_thanos_objstore": true}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"common.storage.object_store.filesystem.", `{"storage_config": {"use_thanos_objstore": true}}`},
	{"storage_config.object_store.", `{"storage_config": {"use_thanos_objstore": true, "object_store": {"s3": {"bucket_name": "a", "access_key_id": "a", "secret_access_key": "b"}}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"storage_config.object_store.s3.sse.", `{"storage_config": {"use_thanos_objstore": true, "object_store": {"s3": {"bucket_name": "a", "sse": {"type": "SSE-KMS"}}}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"storage_config.object_store.filesystem.", `{"storage_config": {"use_thanos_objstore": true}}`},
	{"ruler_storage.", `{"storage_config": {"use_thanos_objstore": true}, "ruler_storage": {"backend": "s3", "s3": {"bucket_name": "a", "access_key_id": "a", "secret_access_key": "b"}}}`},
	{"ruler_storage.s3.sse.", `{"storage_config": {"use_thanos_objstore": true}, "ruler_storage": {"backend": "s3", "s3": {"bucket_name": "a", "sse": {"type": "SSE-KMS"}}}}`},
	{"ruler_storage.", `{"storage_config": {"use_thanos_objstore": true}}`},
	{"ruler_storage.local.", `{"storage_config": {"use_thanos_objstore": true}, "ruler_storage": {"backend": "local"}}`},
	{"storage_config.gcs.", `{"storage_config": {"gcs": {"bucket_name": "a"}}, "schema_config": {"configs": [PERIOD "gcs"}]}}`},
	{"storage_config.azure.", `{"storage_config": {"azure": {"account_name": "a", "account_key": "YQ==", "container_name": "c"}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"storage_config.azure.", `{"storage_config": {"azure": {"account_name": "a", "container_name": "c", "use_service_principal": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"common.storage.azure.", `{"common": {"storage": {"azure": {"account_name": "a", "container_name": "c", "use_service_principal": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"ruler.storage.azure.", `{"ruler": {"storage": {"type": "azure", "azure": {"account_name": "a", "container_name": "c", "use_service_principal": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}}}`},
	{"storage_config.azure.", `{"storage_config": {"azure": {"account_name": "a", "container_name": "c", "use_managed_identity": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"common.storage.azure.", `{"common": {"storage": {"azure": {"account_name": "a", "container_name": "c", "use_managed_identity": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"ruler.storage.azure.", `{"ruler": {"storage": {"type": "azure", "azure": {"account_name": "a", "container_name": "c", "use_managed_identity": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}}}`},
	{"storage_config.azure.", `{"storage_config": {"azure": {"account_name": "a", "container_name": "c", "use_federated_token": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"common.storage.azure.", `{"common": {"storage": {"azure": {"account_name": "a", "container_name": "c", "use_federated_token": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"ruler.storage.azure.", `{"ruler": {"storage": {"type": "azure", "azure": {"account_name": "a", "container_name": "c", "use_federated_token": true, "client_id": "a", "client_secret": "b", "tenant_id": "c"}}}}`},
	{"common.storage.gcs.", `{"common": {"storage": {"gcs": {"bucket_name": "a"}}}, "schema_config": {"configs": [PERIOD "gcs"}]}}`},
	{"common.storage.azure.", `{"common": {"storage": {"azure": {"account_name": "a", "account_key": "YQ==", "container_name": "c"}}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"ruler.storage.gcs.", `{"ruler": {"storage": {"type": "gcs", "gcs": {"bucket_name": "a"}}}}`},
	{"ruler.storage.azure.", `{"ruler": {"storage": {"type": "azure", "azure": {"account_name": "a", "account_key": "YQ==", "container_name": "c"}}}}`},
	{"common.storage.object_store.gcs.", `{"common": {"storage": {"object_store": {"gcs": {"bucket_name": "a"}}}}, "storage_config": {"use_thanos_objstore": true}, "schema_config": {"configs": [PERIOD "gcs"}]}}`},
	{"storage_config.object_store.gcs.", `{"storage_config": {"use_thanos_objstore": true, "object_store": {"gcs": {"bucket_name": "a"}}}, "schema_config": {"configs": [PERIOD "gcs"}]}}`},
	{"ruler_storage.gcs.", `{"storage_config": {"use_thanos_objstore": true}, "ruler_storage": {"backend": "gcs", "gcs": {"bucket_name": "a"}}}`},
	{"common.storage.object_store.azure.", `{"common": {"storage": {"object_store": {"azure": {"account_name": "a", "account_key": "YQ==", "container_name": "c"}}}}, "storage_config": {"use_thanos_objstore": true}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"storage_config.object_store.azure.", `{"storage_config": {"use_thanos_objstore": true, "object_store": {"azure": {"account_name": "a", "account_key": "YQ==", "container_name": "c"}}}, "schema_config": {"configs": [PERIOD "azure"}]}}`},
	{"ruler_storage.azure.", `{"storage_config": {"use_thanos_objstore": true}, "ruler_storage": {"backend": "azure", "azure": {"account_name": "a", "account_key": "YQ==", "container_name": "c"}}}`},
	{"storage_config.object_store.named_stores.", `{"schema_config": {"configs": [PERIOD "x"}]}, "storage_config": {"use_thanos_objstore": true, "object_store": {"named_stores": {"gcs": {"x": {"bucket_name": "a"}}}}}}`},
	{"storage_config.", `{"storage_config": {"aws": {"bucketnames": "a"}, "hedging": {"at": "1s"}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"storage_config.", `{"storage_config": {"aws": {"bucketnames": "a"}}, "schema_config": {"configs": [{"from": "2024-01-01", "store": "tsdb", "schema": "v12", "index": {"period": "24h"}, "object_store": "s3"}]}}`},
	{"storage_config.named_stores.", `{"schema_config": {"configs": [PERIOD "x"}]}, "storage_config": {"named_stores": {"aws": {"x": {"bucketnames": "a"}}}}}`},
	{"storage_config.named_stores.filesystem", `{"schema_config": {"configs": [PERIOD "x"}]}, "storage_config": {"named_stores": {"filesystem": {"x": {"directory": "a"}}}}}`},
	{"storage_config.named_stores.gcs", `{"schema_config": {"configs": [PERIOD "x"}]}, "storage_config": {"named_stores": {"gcs": {"x": {"bucket_name": "a"}}}}}`},
	{"storage_config.named_stores.azure", `{"schema_config": {"configs": [PERIOD "x"}]}, "storage_config": {"named_stores": {"azure": {"x": {"account_name": "a"}}}}}`},
	{"storage_config.object_store.named_stores.azure", `{"schema_config": {"configs": [PERIOD "x"}]}, "storage_config": {"use_thanos_objstore": true, "object_store": {"named_stores": {"azure": {"x": {"account_name": "a", "container_name": "a"}}}}}}`},
	{"storage_config.object_store.named_stores.filesystem", `{"schema_config": {"configs": [PERIOD "x"}]}, "storage_config": {"use_thanos_objstore": true, "object_store": {"named_stores": {"filesystem": {"x": {"dir": "a"}}}}}}`},
	{"storage_config.use_thanos_objstore", `{"storage_config": {"aws": {"bucketnames": "a"}, "object_store": {"s3": {"bucket_name": "b"}}}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"common.storage.hedging.", `{"common": {"storage": {"hedging": {"at": "1s"}}}}`},
	{"compactor.", `{"storage_config": {"aws": {"bucketnames": "a"}}, "compactor": {"retention_enabled": true}, "schema_config": {"configs": [PERIOD "s3"}]}}`},
	{"pattern_ingester.", `{"pattern_ingester": {"enabled": true}}`},
	{"ruler.", `{"ruler": {"alertmanager_url": "http://a", "remote_write": {"enabled": true, "client": {"url": "http://a", "authorization": {"credentials": "x"}}}}}`},
	{"ruler.alertmanager_client.", `{"ruler": {"alertmanager_client": {"credentials": "x"}}}`},
	{"ruler.alertmanager_client.", `{"ruler": {"alertmanager_client": {"basic_auth_username": "x"}}}`},
	{"ruler.alertmanager_client.basic_auth.", `{"ruler": {"alertmanager_client": {"basic_auth": {"username": "x"}}}}`},
	{"ruler.alertmanager_client.authorization.", `{"ruler": {"alertmanager_client": {"authorization": {"credentials": "x"}}}}`},
	{"ruler.remote_write.client.", `{"ruler": {"remote_write": {"enabled": true, "client": {"url": "http://a"}}}}`},
	{"ruler.remote_write.client.", `{"ruler": {"remote_write": {"enabled": true, "client": {"url": "http://a", "basic_auth": {"username": "x"}}}}}`},
	{"query_range.instant_metric_results_cache.", `{"query_range": {"cache_instant_metric_results": true}}`},
}

// partners are settings that keys in certain blocks need to take effect: a part of the key's path, the key to set in the
// same block, and its value.
var partners = []struct {
	part, key string
	value     any
}{
	{".redis.", ".redis.endpoint", "a"},
	{".redis.", ".redis.endpoint", "a,b"},
	{".memcached", ".memcached_client.addresses", "a"},
	{".memcached_client.tls", ".memcached_client", map[string]any{"addresses": "a", "tls_enabled": true}},
	{".memcached_client.service", ".memcached_client", map[string]any{"host": "a"}},
	{".default_validity", ".redis.endpoint", "a"},
	{".fifocache.", ".enable_fifocache", true},
	{".background.", ".redis.endpoint", "a"},
	{".embedded_cache.", ".embedded_cache.enabled", true},
	{".alertmanager_client.tls_", ".alertmanager_client", map[string]any{"tls_cert_path": "c", "tls_key_path": "k"}},
	{".client.tls_config.", ".client.tls_config", map[string]any{"cert_file": "c", "key_file": "k"}},
	{".client.tls_config.", ".client.tls_config", map[string]any{"cert": "c", "key": "k"}},
	{".kvstore.memberlist.", ".kvstore.memberlist", map[string]any{"join_members": []string{"a"}, "tls_enabled": true, "tls_cert_path": "c", "tls_key_path": "k"}},
}

const period = `{"from": "2024-01-01", "store": "boltdb-shipper", "schema": "v12", "index": {"period": "24h", "prefix": "index_"}, "object_store":`

// documentsFor returns the files in which a key is tested, in their order.
func documentsFor(t *testing.T, path string) (docs []map[string]any) {
	t.Helper()
	for _, s := range surroundings {
		if !strings.HasPrefix(path, s.key) {
			continue
		}
		var doc map[string]any
		require.NoError(t, json.Unmarshal([]byte(strings.ReplaceAll(s.file, "PERIOD", period)), &doc), s.file)
		docs = append(docs, doc)
	}
	for _, doc := range slices.Clone(docs) {
		for _, p := range partners {
			if before, _, ok := strings.Cut(path, p.part); ok {
				docs = append(docs, put(doc, strings.Split(before+p.key, "."), p.value))
			}
		}
	}
	return docs
}

// others are values for keys that only accept certain ones, by the end of the key. Keys with nil are not tested, because
// only one value is allowed.
var others = map[string]any{
	"target": nil, "legacy_read_target": nil, "_shipper.mode": nil, "delete_request_store_db_type": nil, "signature_version": nil,
	"compactor.shared_store_key_prefix":    nil, // it must match the index
	"schema_config.configs":                nil, // its keys are tested
	"kvstore.store":                        "memberlist",
	"http_prefix":                          "/x",
	"http_path_prefix":                     "/x",
	"shared_store_key_prefix":              "x/",
	"tls_cipher_suites":                    []string{"TLS_RSA_WITH_AES_128_CBC_SHA"},
	"ruler.external_url":                   "http://x",
	"ruler.alertmanager_url":               "http://x",
	"ruler.alertmanager_external_url":      "http://x",
	"remote_write.client.url":              "http://x",
	"shared_store":                         "filesystem",
	"delete_request_store":                 "filesystem",
	"storage_class":                        "GLACIER",
	"s3.s3":                                "s3://k:s@h/b",
	"aws.s3":                               "s3://k:s@h/b",
	"ruler.storage.type":                   "local",
	"ruler_storage.backend":                "local",
	"logstore.tracing.endpoint":            "http://x",
	"syslog.listen_udp":                    ":1514",
	"syslog.listen_tcp":                    ":1514",
	"syslog.listen_tls":                    ":1514",
	"named_stores.aws":                     map[string]any{"x": map[string]any{"bucketnames": "b"}},
	"named_stores.gcs":                     map[string]any{"x": map[string]any{"bucket_name": "b"}},
	"named_stores.s3":                      map[string]any{"x": map[string]any{"bucket_name": "b"}},
	"named_stores.azure":                   map[string]any{"x": map[string]any{"account_name": "a", "account_key": "YQ==", "container_name": "c"}},
	"object_store.named_stores.filesystem": map[string]any{"x": map[string]any{"dir": "b"}},
	"service_account":                      `{"type": "authorized_user", "client_id": "a", "client_secret": "b", "refresh_token": "c"}`,
	"azure.connection_string":              "AccountName=b;AccountKey=YWI=",
	"azure.account_key":                    "YWI=",
	"azure.environment":                    "AzureChinaCloud",
	"active_directory_endpoint":            "https://x",
	"gcs.endpoint":                         "https://x",
	"named_stores.filesystem":              map[string]any{"x": map[string]any{"directory": "b"}},
}

// otherOf returns the value that others has for a key.
func otherOf(path string) (v any, ok bool) {
	longest := ""
	for end, value := range others {
		if strings.HasSuffix(path, end) && len(end) > len(longest) {
			longest, v, ok = end, value, true
		}
	}
	return v, ok
}

// keyOf is a configuration key with its type.
type keyOf struct {
	path  string
	t     reflect.Type
	allow []string
}

// keysOf lists the keys below a block. Limits are left out: the components read them for each tenant.
func keysOf(t reflect.Type, path string, out *[]keyOf) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("loki"), ",")
		if f.Anonymous && name == "" && f.Type != reflect.TypeFor[limits.Limits]() {
			keysOf(f.Type, path, out)
		}
		if name == "" {
			continue
		}
		p := strings.TrimPrefix(path+"."+name, ".")
		inner := f.Type
		if inner.Kind() == reflect.Pointer {
			inner = inner.Elem()
		}
		if inner.Kind() == reflect.Struct && inner != reflect.TypeFor[time.Time]() {
			keysOf(inner, p, out)
			continue
		}
		*out = append(*out, keyOf{path: p, t: inner, allow: strings.Split(f.Tag.Get("allow"), "|")})
	}
}

// another returns values of a type, at least one of which is not the value in effect.
func another(k keyOf) []any {
	if v, ok := otherOf(k.path); ok {
		return []any{v}
	}
	if len(k.allow) > 1 {
		var out []any
		for _, word := range k.allow {
			out = append(out, word)
		}
		return out
	}
	switch {
	case k.t == reflect.TypeFor[time.Duration]():
		return []any{"77h", "7ms"}
	case k.t.Kind() == reflect.Slice && k.t.Elem().Kind() == reflect.Struct:
		return []any{[]any{map[string]any{"source_labels": []string{"a"}, "action": "drop"}}}
	}
	switch k.t.Kind() {
	case reflect.Bool:
		return []any{true, false}
	case reflect.Float64:
		return []any{0.37}
	case reflect.String:
		return []any{"x", `{"a":"b"}`}
	case reflect.Slice:
		return []any{[]string{"x"}}
	case reflect.Map:
		if k.t.Elem().Kind() == reflect.Struct {
			return []any{map[string]any{"x": map[string]any{"url": "http://x"}}}
		}
		return []any{map[string]string{"x": "y"}}
	}
	return []any{7, 70_000_000}
}

// put returns a copy of a document in which a key is set.
func put(doc map[string]any, path []string, v any) map[string]any {
	out := maps.Clone(doc)
	if out == nil {
		out = map[string]any{}
	}
	if len(path) == 1 {
		out[path[0]] = v
		return out
	}
	below, _ := out[path[0]].(map[string]any)
	out[path[0]] = put(below, path[1:], v)
	return out
}

// sample reports whether a key is tested. Of blocks that occur many times and are read by the same code, one is tested
// completely, and of the others enough keys to show that they are read.
func sample(path string) bool {
	cached := regexp.MustCompile(`^(query_range\..*_cache\.cache|.*write_dedupe_cache_config|.*index_queries_cache_config)\.`)
	if block := cached.FindString(path); block != "" {
		return strings.HasSuffix(path, ".redis.endpoint") || strings.HasSuffix(path, ".embedded_cache.ttl")
	}
	if regexp.MustCompile(`\.(oauth2|sigv4|azuread)\.`).MatchString(path) {
		return false // TestCredentials tests them: a client accepts one kind, and only complete ones
	}
	if strings.Contains(path, ".kvstore.memberlist.") {
		return strings.HasSuffix(path, ".node_name") || strings.HasSuffix(path, ".advertise_port")
	}
	return true
}

// TestEveryKey checks that each key changes the Config of a component in one of the surroundings, unless it is listed as
// without effect.
func TestEveryKey(t *testing.T) {
	file := filepath.Join(t.TempDir(), "loki.yaml")
	try := func(doc map[string]any) (*Settings, *config.Setup) {
		text, err := json.Marshal(doc)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, text, 0o600))
		setup, err := config.Load([]string{"-config.file=" + file}, os.LookupEnv)
		if err != nil {
			return nil, nil
		}
		s, err := New(setup.Config, Host{Name: "here", Memory: 1 << 40})
		if err != nil {
			return nil, nil
		}
		s.cfg = nil
		return s, setup
	}
	made := map[string]*Settings{}
	settingsOf := func(doc map[string]any) *Settings {
		text := fmt.Sprint(doc)
		if made[text] == nil {
			made[text], _ = try(doc)
		}
		return made[text]
	}
	var keys []keyOf
	keysOf(reflect.TypeFor[config.Config](), "", &keys)
	differs := func(k keyOf) (changed, named bool) {
		for _, doc := range documentsFor(t, k.path) {
			before := settingsOf(doc)
			require.NotNil(t, before, "%s: %v", k.path, doc)
			for _, v := range another(k) {
				s, setup := try(put(doc, strings.Split(k.path, "."), v))
				if s == nil {
					continue
				}
				named = named || slices.Contains(setup.NoEffect, k.path)
				if !reflect.DeepEqual(before, s) {
					return true, named
				}
			}
		}
		return false, named
	}
	var silent, wrong []string
	for _, k := range testshort.Cases(keys) {
		if !sample(k.path) {
			continue
		}
		if v, ok := otherOf(k.path); ok && v == nil {
			continue
		}
		switch changed, named := differs(k); {
		case !changed && !named:
			silent = append(silent, k.path)
		case changed && named:
			wrong = append(wrong, k.path)
		}
	}
	require.Greater(t, len(keys), 600)
	require.Empty(t, silent, fmt.Sprintf("%d keys change nothing: obey them, or name them in pkg/config/unread.txt", len(silent)))
	require.Empty(t, wrong, "keys that are named as without effect and have one")
}
