# Run by: promtool test rules deploy/monitoring/alerts_test.yaml
# integration/deploy/alert_faults_test.go tries each rule with a passing and a lasting fault.
rule_files: [../helm/logstore/files/alerts.yaml, ../helm/logstore/files/shipper-alerts.yaml]
evaluation_interval: 1m
tests:
  # The member c dies in minute 10. Its own metrics end, and the others forget it after five minutes.
  - interval: 30s
    input_series:
      - {series: 'up{job="logs", namespace="n", pod="a"}', values: '1x120'}
      - {series: 'up{job="logs", namespace="n", pod="b"}', values: '1x120'}
      - {series: 'up{job="logs", namespace="n", pod="c"}', values: '1x20 0x100'}
      - {series: 'up{job="other", namespace="n", pod="x"}', values: '0x120'}
      - {series: 'logstore_ring_member_up{job="logs", namespace="n", pod="a", member="a"}', values: '1x120'}
      - {series: 'logstore_ring_member_up{job="logs", namespace="n", pod="a", member="b"}', values: '1x120'}
      - {series: 'logstore_ring_member_up{job="logs", namespace="n", pod="a", member="c"}', values: '1x22 0x8 stale'}
      - {series: 'logstore_ring_member_up{job="logs", namespace="n", pod="b", member="a"}', values: '1x120'}
      - {series: 'logstore_ring_member_up{job="logs", namespace="n", pod="b", member="b"}', values: '1x120'}
      - {series: 'logstore_ring_member_up{job="logs", namespace="n", pod="b", member="c"}', values: '1x22 0x8 stale'}
      - {series: 'logstore_ring_member_up{job="logs", namespace="n", pod="c", member="c"}', values: '1x20 stale'}
    alert_rule_test:
      - {eval_time: 9m, alertname: LogstoreMemberUnhealthy}
      - eval_time: 13m
        alertname: LogstoreMemberUnhealthy
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, member: c}
            exp_annotations:
              summary: The member c is not responding to its peers
              description: Other members are handling its pushes and queries. Restart it; after some minutes its peers remove it from the ring.
      - eval_time: 40m
        alertname: LogstoreMemberDown
        exp_alerts:
          - exp_labels: {severity: warning, job: logs, namespace: n, pod: c}
            exp_annotations:
              summary: Prometheus cannot scrape c
              description: The process is down, hung or unreachable. Check its log. If the member was removed permanently, remove it from Prometheus' targets.
  # The member c is cut off: it says that the others are dead, and is the only one that is named.
  - interval: 30s
    input_series:
      - {series: 'logstore_ring_member_up{pod="a", member="a"}', values: '1x20'}
      - {series: 'logstore_ring_member_up{pod="a", member="b"}', values: '1x20'}
      - {series: 'logstore_ring_member_up{pod="a", member="c"}', values: '0x20'}
      - {series: 'logstore_ring_member_up{pod="b", member="a"}', values: '1x20'}
      - {series: 'logstore_ring_member_up{pod="b", member="b"}', values: '1x20'}
      - {series: 'logstore_ring_member_up{pod="b", member="c"}', values: '0x20'}
      - {series: 'logstore_ring_member_up{pod="c", member="a"}', values: '0x20'}
      - {series: 'logstore_ring_member_up{pod="c", member="b"}', values: '0x20'}
      - {series: 'logstore_ring_member_up{pod="c", member="c"}', values: '1x20'}
    promql_expr_test:
      - expr: count by (member, alertstate) (ALERTS{alertname="LogstoreMemberUnhealthy"})
        eval_time: 5m
        exp_samples: [{labels: '{member="c", alertstate="firing"}', value: 1}]
  # A member that causes query warnings stays in the ring, and the alert names it.
  - interval: 1m
    input_series:
      - {series: 'logstore_ring_member_up{namespace="n", pod="a", member="a"}', values: '1x20'}
      - {series: 'logstore_ring_member_up{namespace="n", pod="a", member="c"}', values: '0x20'}
      - {series: 'logstore_querier_incomplete_reads_total{namespace="n", pod="a"}', values: '0+1x20'}
    alert_rule_test:
      - eval_time: 14m
        alertname: LogstoreIncompleteReads
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n}
            exp_annotations:
              summary: Query results may be missing lines from unresponsive members
              description: "More members are down than there are spare replicas, or a member is unresponsive or rejects calls. The lines reappear when it recovers. Not answering: c."
  # In a slow rolling restart, each member fails its readiness probes for three minutes.
  - interval: 1m
    input_series:
      - {series: 'loki_request_duration_seconds_count{pod="a", route="ready", status_code="503"}', values: '0+6x3 18x20'}
      - {series: 'loki_request_duration_seconds_count{pod="b", route="ready", status_code="503"}', values: '0x3 6+6x2 18x20'}
      - {series: 'loki_request_duration_seconds_count{pod="c", route="ready", status_code="503"}', values: '0x6 6+6x2 18x20'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[20m])', eval_time: 20m}
  # A cluster in good health has no alert, right after a start and later.
  - interval: 1m
    input_series:
      - {series: 'up{job="logs", pod="a"}', values: '1x300'}
      - {series: 'logstore_ring_member_up{job="logs", pod="a", member="a"}', values: '1x300'}
      - {series: 'loki_boltdb_shipper_compact_tables_operation_last_successful_run_timestamp_seconds{pod="a"}', values: '0+60x300'}
      - {series: 'loki_compactor_apply_retention_operation_total{pod="a", status="failure"}', values: '0 1x300'}
      - {series: 'loki_compactor_apply_retention_operation_total{pod="a", status="success"}', values: '0+1x300'}
      - {series: 'loki_ingester_wal_disk_usage_percent{pod="a"}', values: '0.5x300'}
      - {series: 'logstore_compactor_lag_seconds{pod="a", work="index"}', values: '600x300'}
      - {series: 'logstore_retention_conflicting_clusters{pod="a"}', values: '0x300'}
      - {series: 'logstore_compactor_lag_seconds{pod="a", work="skip_indexes"}', values: '4000x300'}
      - {series: 'logstore_tls_certificate_expiry_timestamp_seconds{pod="a", of="http"}', values: '9000000x300'}
      - {series: 'logstore_auth_last_reload_successful{pod="a"}', values: '1x300'}
      - {series: 'process_open_fds{job="logs", pod="a"}', values: '100x300'}
      - {series: 'process_max_fds{job="logs", pod="a"}', values: '1024x300'}
      # Other programs export these metrics, too.
      - {series: 'process_open_fds{job="other"}', values: '1000x300'}
      - {series: 'process_max_fds{job="other"}', values: '1024x300'}
    promql_expr_test:
      - {expr: 'sum_over_time(count(ALERTS)[5h:1m])', eval_time: 299m}
  # The shipper a keeps up, b loses the store in minute 10, and c has no lines to send. b loses a file in minute 40, and d begins with a loss.
  - interval: 1m
    input_series:
      - {series: 'logstore_push_unread_bytes{pod="a"}', values: '900000x60'}
      - {series: 'logstore_push_last_success_timestamp_seconds{pod="a"}', values: '0+60x60'}
      - {series: 'logstore_push_unread_bytes{pod="b"}', values: '0x10 500x50'}
      - {series: 'logstore_push_last_success_timestamp_seconds{pod="b"}', values: '0+60x10 600x50'}
      - {series: 'logstore_push_lost_bytes_total{pod="b"}', values: '0x40 500x20'}
      - {series: 'logstore_push_lost_bytes_total{pod="d"}', values: '_x40 500x20'}
      - {series: 'logstore_push_unread_bytes{pod="c"}', values: '0x60'}
      - {series: 'logstore_push_last_success_timestamp_seconds{pod="c"}', values: '0x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 20m, exp_samples: []}
      - expr: count by (pod, alertname) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - {labels: '{pod="b", alertname="LogstoreShipperBacklog"}', value: 1}
          - {labels: '{pod="b", alertname="LogstoreShipperLostLines"}', value: 1}
          - {labels: '{pod="d", alertname="LogstoreShipperLostLines"}', value: 1}
