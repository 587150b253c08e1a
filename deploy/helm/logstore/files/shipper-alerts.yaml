# Alert rules for the shippers. The chart adds them to those of alerts.yaml.
groups:
  - name: logstore-shipper
    rules:
      # A shipper that keeps up has a second's lines unread. The second condition finds an outage on a quiet node.
      - alert: LogstoreShipperBacklog
        expr: >-
          logstore_push_unread_bytes > 10e6
          or logstore_push_unread_bytes > 0 and time() - logstore_push_last_success_timestamp_seconds > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The shipper {{ $labels.pod }} has lines that the store has not taken
          description: The store is down, refuses lines, or is slower than the pods. The shipper's log says which.
      - alert: LogstoreShipperLostLines
        # A new pod finds what was deleted in its absence before it is first scraped.
        expr: >-
          increase(logstore_push_lost_bytes_total[30m]) > 0
          or logstore_push_lost_bytes_total > 0 unless logstore_push_lost_bytes_total offset 30m
        labels: {severity: warning}
        annotations:
          summary: The shipper {{ $labels.pod }} has lost lines
          description: A file was deleted before it was read, or the store has refused lines for good. The shipper's log says which.
