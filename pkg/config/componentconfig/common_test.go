package componentconfig

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/config"
)

// TestMistakesOfCommon has invalid values below `common`, which are only detected where they are used: each is reported
// once, at its position in the file (the mark), by its name there.
func TestMistakesOfCommon(t *testing.T) {
	const s3Schema = "schema_config: {configs: [{from: 2024-01-01, store: tsdb, object_store: s3, schema: v13, index: {period: 24h}}]}\n"
	const gossip = "\n  ring:\n    kvstore: {store: memberlist}\n"
	for text, want := range map[string]string{
		"common:" + gossip + "    heartbeat_period: ^0\ningester:\n  chunk_idle_period: 30m":                       "common.ring.heartbeat_period: heartbeat_period must be above 0",
		"common:" + gossip + "    heartbeat_period: ^-5s":                                                          "common.ring.heartbeat_period: -5s is not allowed, it must not be negative",
		"common:" + gossip + "    heartbeat_period: 15s\n    heartbeat_timeout: ^10s":                              "common.ring.heartbeat_timeout: heartbeat_timeout 10s must be above",
		"common:" + gossip + "    heartbeat_period: ^2m":                                                           "common.ring.heartbeat_period: heartbeat_timeout 1m0s must be above",
		"common:" + gossip + "    num_tokens: ^0":                                                                  "common.ring.num_tokens: 0 is not allowed",
		"common:" + gossip + "    num_tokens: ^100000000":                                                          "common.ring.num_tokens: ",
		"common:" + gossip + "    instance_id: ^" + strings.Repeat("a", 300):                                       "common.ring.instance_id: ",
		"common:" + gossip + "    instance_port: ^70000":                                                           "common.ring.instance_port: 70000 is not allowed, expected a value from 0 to 65535",
		"common:" + gossip + "    replication_factor: ^0":                                                          "common.ring.replication_factor: 0 is not allowed",
		"common:\n  replication_factor: ^0":                                                                        "common.replication_factor: 0 is not allowed",
		"common:\n  instance_addr: ^a b" + gossip:                                                                  `common.instance_addr: "a b" is neither`,
		"common:\n  storage:\n    s3: ^{region: eu}\n" + s3Schema:                                                  "common.storage.s3: the bucket is missing",
		"common:\n  storage:\n    s3: {bucketnames: a, storage_class: ^none}\n" + s3Schema:                         "common.storage.s3.storage_class: ",
		"common:\n  storage:\n    s3: {bucketnames: a, http_config: {ca_file: ^/nowhere}}\n" + s3Schema:            "common.storage.s3.http_config.ca_file: ",
		"common:\n  storage:\n    hedging: {at: 1s, up_to: ^0}\n" + s3Schema[:0]:                                   "common.storage.hedging.up_to: ",
		"common:\n  path_prefix: x\n  ring: {kvstore: {store: memberlist}, tokens_file_path: ^/}":                  "common.ring.tokens_file_path: / is a directory",
		"storage_config:\n  aws: {bucketnames: a, storage_class: ^none}\ncommon: {storage: {s3: {}}}\n" + s3Schema: "storage_config.aws.storage_class: ",
	} {
		before, _, ok := strings.Cut(text, "^")
		require.True(t, ok)
		line, col := 1+strings.Count(before, "\n"), len(before)-strings.LastIndexByte(before, '\n')
		file := filepath.Join(t.TempDir(), "loki.yaml")
		require.NoError(t, os.WriteFile(file, []byte(strings.Replace(text, "^", "", 1)), 0o600))
		setup, err := config.Load([]string{"-config.file=" + file}, os.LookupEnv)
		if err == nil {
			_, err = Check(setup.Config, host)
		}
		require.Error(t, err, text)
		require.Contains(t, err.Error(), "loki.yaml:"+strconv.Itoa(line)+":"+strconv.Itoa(col)+": "+want, text)
		require.NotContains(t, err.Error(), "\n", "one mistake")
	}
	_, err := config.Load([]string{"-common.storage.ring.instance-port=70000"}, os.LookupEnv)
	require.ErrorContains(t, err, "flag -common.storage.ring.instance-port: common.ring.instance_port: 70000 is not allowed")
}
