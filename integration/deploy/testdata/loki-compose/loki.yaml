# A file for Loki 2, which names each directory and has no path_prefix.
auth_enabled: false
server: {http_listen_port: 3200}
ingester:
  wal: {dir: /tmp/loki/wal}
  lifecycler:
    address: 127.0.0.1
    ring: {kvstore: {store: inmemory}, replication_factor: 1}
schema_config:
  configs:
    - {from: 2024-01-01, store: boltdb-shipper, object_store: filesystem, schema: v11, index: {prefix: index_, period: 24h}}
storage_config:
  boltdb_shipper: {active_index_directory: /tmp/loki/index, cache_location: /tmp/loki/cache, shared_store: filesystem}
  filesystem: {directory: /tmp/loki/chunks}
compactor: {working_directory: /tmp/loki/compactor, shared_store: filesystem}
