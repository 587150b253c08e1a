auth_enabled: false
server:
  http_listen_address: 127.0.0.1
  http_listen_port: ${PORT}
  grpc_listen_address: 127.0.0.1
  grpc_listen_port: ${GRPC_PORT}
common: {path_prefix: "${DATA}"}
ingester: {wal: {dir: "${DATA}/wal"}}
query_range: {cache_results: false}
limits_config:
  ingestion_rate_mb: 10000
  ingestion_burst_size_mb: 10000
  per_stream_rate_limit: 10GB
  per_stream_rate_limit_burst: 10GB
  max_global_streams_per_user: 0
  max_query_series: 100000
  max_entries_limit_per_query: 1000000
  max_query_length: 0
  reject_old_samples: false
