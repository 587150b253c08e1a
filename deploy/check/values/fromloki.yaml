# The values of a release of Loki's chart with its data, as docs/migration.md says.
multiTenant: true
retention: 720h
s3: {endpoint: s3.eu-west-1.amazonaws.com, region: eu-west-1, bucket: company-logs, accessKey: key, secretKey: secret, pathStyle: false}
extraConfig:
  schema_config:
    configs:
      - {from: "2024-04-01", store: tsdb, object_store: s3, schema: v13, index: {prefix: loki_index_, period: 24h}}
  limits_config: {retention_period: 720h, ingestion_rate_mb: 20, max_query_series: 5000}
  ruler: {alertmanager_url: "http://alertmanager:9093", storage: {s3: {bucketnames: company-rules}}}
persistence: {size: 50Gi, storageClass: fast}
ingress: {enabled: true, className: nginx, hosts: [loki.company.test]}
