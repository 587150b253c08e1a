apiVersion: v2
name: logstore
description: A Loki-compatible log store in one binary. N equal members that gossip, keep each stream twice, and need nothing but an S3 bucket.
type: application
version: 0.17.0
appVersion: "0.17.0"
keywords: [logs, loki, grafana]
