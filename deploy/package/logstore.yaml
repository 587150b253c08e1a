## The configuration of logstore, in the format of Loki. `logstore config reference` explains every key.
## After a change: logstore config check /etc/logstore/logstore.yaml && systemctl restart logstore

common:
  path_prefix: /var/lib/logstore

server:
  http_listen_port: 3100
  http_listen_address: 127.0.0.1 # only this machine may push and query

auth_enabled: false # requests need no tenant
limits_config:
  reject_old_samples: false # lines of any age are accepted

## Delete lines that are older than 30 days, also those that are stored already.
#   retention_period: 30d
# compactor:
#   retention_enabled: true
