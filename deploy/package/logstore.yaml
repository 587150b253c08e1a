## The configuration of logstore, in the format of Loki. `logstore config reference` explains every key.
## After a change: logstore config check /etc/logstore/logstore.yaml && systemctl restart logstore

common:
  path_prefix: /var/lib/logstore

server:
  http_listen_port: 3100
  # http_listen_address: 127.0.0.1 # only this machine may push and query

auth_enabled: false # requests need no tenant
limits_config:
  reject_old_samples: false # lines of any age are accepted

## Delete lines that are older than 30 days, also those that are stored already.
#   retention_period: 30d
# compactor:
#   retention_enabled: true
#   delete_request_store: filesystem

## Store in S3, with the keys in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. If the store has lines
## already, change the second date to tomorrow (UTC). Earlier days stay on the disk, and queries read both.
# storage_config:
#   aws: {bucketnames: my-logs, region: us-east-1}
# schema_config:
#   configs:
#     - {from: 1971-01-01, object_store: filesystem, store: boltdb-shipper, schema: v13, index: {prefix: index_, period: 24h}}
#     - {from: 1971-01-02, object_store: s3, store: boltdb-shipper, schema: v13, index: {prefix: index_, period: 24h}}
