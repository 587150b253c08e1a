target: querier
common:
  ring:
    kvstore:
      store: consul
      consul:
        host: consul:8500
  storage:
    swift:
      container_name: logs
ingester:
  lifecycler:
    ring:
      kvstore:
        store: etcd
  kafka_ingestion:
    enabled: true
query_scheduler:
  scheduler_ring:
    kvstore:
      store: multi
storage_config:
  boltdb_shipper:
    shared_store: swift
    mode: WO
compactor:
  delete_request_store_db_type: sqlite
  backup_delete_request_store_db_type: sqlite
