// Package config parses Loki's command line and YAML into one typed Config. No other package parses flags or the YAML of the
// configuration.
//
// Terms:
//
//   - key: a dotted path of the file, such as server.http_listen_port.
//   - block: a key that has other keys below it.
//   - flag: sets a key on the command line.
//   - Setup: a Config, and the other options of the command line.
//
// # Keys
//
// Every documented key of Loki 2.0 to 4.0 is accepted or rejected explicitly (lokikeys.tsv, documented.txt). There are three
// kinds:
//
//   - It has a field in Config. Then it has an effect, unless no code reads the field yet (unread.txt). If a package uses
//     keys as they are in the file, the fields belong to its own type, such as ingester.Keys.
//   - It has no field. Then it is accepted and named in Setup.NoEffect, which is logged in one line.
//   - Its value is rejected (unsupported.go, schema.go), because the store would lose, hide or mix data without it. Examples
//     are unsupported index and object stores, rings in Consul or etcd, delete requests in SQLite, pushes through Kafka, and
//     targets other than all.
//
// An unknown key is an error.
//
// # Order
//
// First come the defaults (the tag `default` of each field), then the file, then the flags. Then derive.go
// copies the values of `common` and of keys of old releases to the keys that were not set, and thanos_choice.go decides
// which blocks name the object stores. At the end everything is validated.
// All errors are reported at once, each with file, line, column and key.
//
// # Defaults
//
// The defaults are those of Loki 3.7, with these exceptions (a test has the list):
//
//   - Without a file and flags the store runs by itself: schema v13 with boltdb-shipper in a directory, no authentication,
//     files under ./data. With a file, auth_enabled is true unless the file says otherwise, as in Loki.
//   - common.path_prefix is ./data. Paths that are empty in Loki are below it.
//   - replication_factor is 1 with a ring in memory. With gossip it is 3, as in Loki.
//   - ingester.chunk_encoding is zstd instead of gzip. It is smaller and faster to read, and Loki can read it.
//   - ruler.storage.type is filesystem, a directory that the API may write to. Loki's local can only be read.
//   - Embedded caches are enabled if there is no Redis.
//   - pattern_ingester.enabled is true: patterns are mined on request.
//
// # Caveats
//
// With -config.expand-env, variables are replaced in the text before the YAML is read, as in Loki. So a value with a
// line break or a leading quotation mark can change the meaning of the text after it. A key without a value keeps its
// default. Secrets are never part of an error, a warning or the output of WriteYAML: a field that holds one has the tag
// option `secret` or `url`.
package config
