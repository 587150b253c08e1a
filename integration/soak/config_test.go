package soak

import "fmt"

// inS3 returns the configuration of one process with an index store and a schema, whose bucket is {{S3}}.
func inS3(store, schema string) string {
	return fmt.Sprintf(`
auth_enabled: false
common:
  path_prefix: {{DIR}}
  replication_factor: 1
  ring: {kvstore: {store: inmemory}}
schema_config:
  configs:
    - {from: 2020-01-01, store: %s, object_store: s3, schema: %s, index: {prefix: index_, period: 24h}}
storage_config:
  aws: {s3: "{{S3}}", s3forcepathstyle: true, insecure: true}
`, store, schema)
}
