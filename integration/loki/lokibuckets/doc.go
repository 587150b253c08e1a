// Package lokibuckets opens the buckets in integration/testdata/loki-buckets, which were written by Grafana Loki, with
// its configuration and its responses to queries. The README.md in that directory describes the cases.
//
// Each test unpacks its own copy of a Case, because a store that runs on a bucket changes it.
package lokibuckets
