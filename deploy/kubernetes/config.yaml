# Rendered from deploy/helm/logstore by make manifests.
apiVersion: v1
kind: ConfigMap
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
data:
  loki.yaml: |
    auth_enabled: false
    # After the signal to stop, a member serves on for as long as load balancers need to see that it is not ready.
    shutdown_delay: 5s
    server:
      http_listen_port: 3100
      grpc_listen_port: 9095
    memberlist:
      join_members: ["dns+logstore-gossip.logs.svc.cluster.local:7946"]
      cluster_label: logs-logstore
    common:
      path_prefix: /data
      replication_factor: 2
      ring:
        kvstore: {store: memberlist}
    ingester:
      wal: {dir: /data/wal}
      lifecycler:
        tokens_file_path: /data/tokens
        final_sleep: 0s
    schema_config:
      configs:
        - from: "2024-01-01"
          store: boltdb-shipper
          object_store: s3
          schema: v13
          index: {prefix: index_, period: 24h}
    storage_config:
      boltdb_shipper:
        active_index_directory: /data/index
        cache_location: /data/index-cache
      aws: &bucket
        endpoint: ${S3_ENDPOINT:}
        bucketnames: ${S3_BUCKET}
        region: ${S3_REGION:us-east-1}
        access_key_id: '${S3_ACCESS_KEY:}'
        secret_access_key: '${S3_SECRET_KEY:}'
        s3forcepathstyle: true
        insecure: false
    # Rules are where all members find them.
    ruler:
      storage: {type: s3, s3: *bucket}
    compactor:
      working_directory: /data/compactor
      retention_enabled: false
    limits_config:
      retention_period: 0s
---
# What the secret says of the bucket comes before this.
apiVersion: v1
kind: ConfigMap
metadata:
  name: logstore-s3
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
data:
  S3_ENDPOINT: ""
  S3_BUCKET: "logs"
  S3_REGION: "us-east-1"

