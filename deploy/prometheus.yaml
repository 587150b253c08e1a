global: {scrape_interval: 15s}
scrape_configs:
  - job_name: logstore
    static_configs:
      - targets: ["logstore-1:3100", "logstore-2:3100", "logstore-3:3100"]
        labels: {namespace: compose}
    # The dashboards tell members apart by the label pod, which they have in Kubernetes.
    relabel_configs:
      - {source_labels: [__address__], regex: "(.*):[0-9]+", target_label: pod}
