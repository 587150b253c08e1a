---
# Source: logstore/templates/policy.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: logstore
      app.kubernetes.io/instance: logs

---
# Source: logstore/templates/policy.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
---
# Source: logstore/templates/shipper.yaml
apiVersion: v1
kind: ServiceAccount
metadata: {name: logs-logstore-events, namespace: "logs"}
---
# Source: logstore/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
data:
  loki.yaml: |
    auth_enabled: true
    # After the signal to stop, a member serves on for as long as load balancers need to see that it is not ready.
    shutdown_delay: 5s
    server:
      http_listen_port: 3100
      grpc_listen_port: 9095
      http_tls_config:
        cert_file: /etc/logstore-tls/tls.crt
        key_file: /etc/logstore-tls/tls.key
        # A certificate of the same authority may stand for a user, instead of a password or token.
        client_ca_file: /etc/logstore-tls/ca.crt
        client_auth_type: VerifyClientCertIfGiven
      grpc_tls_config:
        cert_file: /etc/logstore-tls/tls.crt
        key_file: /etc/logstore-tls/tls.key
        client_auth_type: RequireAndVerifyClientCert
        client_ca_file: /etc/logstore-tls/ca.crt
    ingester_client:
      grpc_client_config:
        tls_enabled: true
        tls_cert_path: /etc/logstore-tls/tls.crt
        tls_key_path: /etc/logstore-tls/tls.key
        tls_ca_path: /etc/logstore-tls/ca.crt
        tls_server_name: logs-logstore
    memberlist:
      join_members: ["dns+logs-logstore-gossip.logs.svc.cluster.local:7946"]
      cluster_label: logs-logs-logstore
      tls_enabled: true
      tls_cert_path: /etc/logstore-tls/tls.crt
      tls_key_path: /etc/logstore-tls/tls.key
      tls_ca_path: /etc/logstore-tls/ca.crt
      tls_server_name: logs-logstore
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
    logstore:
      auth:
        file: /etc/logstore-auth/users.yaml
        cluster_secret: '${CLUSTER_SECRET}'
        old_cluster_secret: '${OLD_CLUSTER_SECRET:}'
    # Rules are where all members find them.
    ruler:
      storage: {type: s3, s3: *bucket}
    compactor:
      working_directory: /data/compactor
      retention_enabled: false
    limits_config:
      retention_period: 0s
---
# Source: logstore/templates/config.yaml
# What the secret says of the bucket comes before this.
apiVersion: v1
kind: ConfigMap
metadata:
  name: logs-logstore-s3
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
data:
  S3_ENDPOINT: ""
  S3_BUCKET: "logs"
  S3_REGION: "us-east-1"

---
# Source: logstore/templates/shipper.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "logstore-events:logs:logs"}
rules: [{apiGroups: [""], resources: [pods, events], verbs: [list, watch]}]
---
# Source: logstore/templates/shipper.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "logstore-events:logs:logs"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "logstore-events:logs:logs"}
subjects: [{kind: ServiceAccount, name: logs-logstore-events, namespace: "logs"}]
---
# Source: logstore/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
  ports:
    - {name: http, port: 3100, targetPort: http}
---
# Source: logstore/templates/service.yaml
# Members find each other here: headless, and with those that are not ready, since nobody is ready before it joined.
apiVersion: v1
kind: Service
metadata:
  name: logs-logstore-gossip
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
  ports:
    - {name: gossip-tcp, port: 7946, targetPort: gossip-tcp}
    - {name: gossip-udp, port: 7946, targetPort: gossip-udp, protocol: UDP}
    - {name: grpc, port: 9095, targetPort: grpc}

---
# Source: logstore/templates/shipper.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: logs-logstore-shipper, namespace: "logs", labels: {"app.kubernetes.io/instance":"logs","app.kubernetes.io/name":"logstore-shipper"}}
spec:
  selector: {matchLabels: {"app.kubernetes.io/instance":"logs","app.kubernetes.io/name":"logstore-shipper"}}
  template:
    metadata: {labels: {"app.kubernetes.io/instance":"logs","app.kubernetes.io/name":"logstore-shipper"}}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      automountServiceAccountToken: false
      # The kubelet evicts pods of any lower class when the node runs short, which is when its logs matter most.
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      # A shipper that stops during an outage copies the unread lines of deleted pods.
      terminationGracePeriodSeconds: 60
      # Only root may read the pods' files.
      securityContext: {runAsUser: 0, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: push
          image: "logstore:0.17.0"
          imagePullPolicy: IfNotPresent
          args: ["push","-listen=:9100","-label=cluster=eu1","-follow","-node=$(NODE)","-positions=/positions/positions.json","/var/log/pods"]
          env:
            - {name: LOKI_ADDR, value: "https://logs-logstore:3100"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: LOKI_ORG_ID, value: "cluster"}
            - {name: LOKI_BEARER_TOKEN, valueFrom: {secretKeyRef: {name: shipper-user, key: token, optional: true}}}
            - {name: LOKI_USERNAME, valueFrom: {secretKeyRef: {name: shipper-user, key: username, optional: true}}}
            - {name: LOKI_PASSWORD, valueFrom: {secretKeyRef: {name: shipper-user, key: password, optional: true}}}
            - {name: LOKI_CA_CERT_PATH, value: /etc/logstore-tls/ca.crt}
          ports: [{name: push-metrics, containerPort: 9100}]
          resources: {"requests":{"cpu":"200m","memory":"128Mi"}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: pods, mountPath: /var/log/pods, readOnly: true}
            - {name: docker, mountPath: /var/lib/docker/containers, readOnly: true}
            - {name: positions, mountPath: /positions}
            - {name: ca, mountPath: /etc/logstore-tls, readOnly: true}
      volumes:
        - {name: pods, hostPath: {path: /var/log/pods}}
        # With Docker as the runtime, the pods' files are links to here.
        - {name: docker, hostPath: {path: /var/lib/docker/containers}}
        - {name: positions, hostPath: {path: /var/lib/logstore-shipper/logs/logs, type: DirectoryOrCreate}}
        - {name: ca, secret: {secretName: members-tls, items: [{key: ca.crt, path: ca.crt}]}}
---
# Source: logstore/templates/shipper.yaml
apiVersion: apps/v1
kind: Deployment
metadata: {name: logs-logstore-events, namespace: "logs", labels: {"app.kubernetes.io/instance":"logs","app.kubernetes.io/name":"logstore-events"}}
spec:
  selector: {matchLabels: {"app.kubernetes.io/instance":"logs","app.kubernetes.io/name":"logstore-events"}}
  template:
    metadata: {labels: {"app.kubernetes.io/instance":"logs","app.kubernetes.io/name":"logstore-events"}}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      serviceAccountName: logs-logstore-events
      tolerations: []
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: push
          image: "logstore:0.17.0"
          imagePullPolicy: IfNotPresent
          args: ["push","-listen=:9100","-label=cluster=eu1","-kubernetes-events"]
          env:
            - {name: LOKI_ADDR, value: "https://logs-logstore:3100"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            - {name: LOKI_ORG_ID, value: "cluster"}
            - {name: LOKI_BEARER_TOKEN, valueFrom: {secretKeyRef: {name: shipper-user, key: token, optional: true}}}
            - {name: LOKI_USERNAME, valueFrom: {secretKeyRef: {name: shipper-user, key: username, optional: true}}}
            - {name: LOKI_PASSWORD, valueFrom: {secretKeyRef: {name: shipper-user, key: password, optional: true}}}
            - {name: LOKI_CA_CERT_PATH, value: /etc/logstore-tls/ca.crt}
          ports: [{name: push-metrics, containerPort: 9100}]
          resources: {"requests":{"cpu":"10m","memory":"64Mi"}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: ca, mountPath: /etc/logstore-tls, readOnly: true}
      volumes:
        - {name: ca, secret: {secretName: members-tls, items: [{key: ca.crt, path: ca.crt}]}}
---
# Source: logstore/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  replicas: 3
  serviceName: logs-logstore-gossip
  # With OrderedReady an update stops no member while another is not ready. The policy of a StatefulSet cannot change.
  podManagementPolicy: Parallel
  # An update goes on to the next member when this one has been seen as ready by the others.
  minReadySeconds: 15
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: logstore
      app.kubernetes.io/instance: logs
  template:
    metadata:
      labels:
        app.kubernetes.io/name: logstore
        app.kubernetes.io/instance: logs
      annotations:
        checksum/config: eda1eb6e976527aaf6d85b114b4b4a9575de8ee51a9ab7199e584922a8f3de26
    spec:
      serviceAccountName: logs-logstore
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: logstore
          image: "logstore:0.17.0"
          imagePullPolicy: IfNotPresent
          args:
            - -config.file=/etc/logstore/loki.yaml
            - -config.expand-env=true
            - -ingester.lifecycler.ID=$(POD_NAME)
            - -ingester.availability-zone=$(ZONE)
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # Empty where the pod has no such label.
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # The garbage collector works harder before the limit of memory is met.
            - {name: GOMEMLIMIT, value: "1932735283"}
            - name: CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: members-auth, key: CLUSTER_SECRET}}
            - name: OLD_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: members-auth, key: OLD_CLUSTER_SECRET, optional: true}}
          envFrom:
            - configMapRef: {name: logs-logstore-s3}
            - secretRef: {name: logstore-s3}
          ports:
            - {name: http, containerPort: 3100}
            - {name: grpc, containerPort: 9095}
            - {name: gossip-tcp, containerPort: 7946}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
          # A member that replays its log, or has lost its bucket, is not ready, and a restart would not help it. So it is
          # restarted only when its port is closed.
          livenessProbe:
            tcpSocket: {port: http}
            initialDelaySeconds: 10
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: http, scheme: HTTPS}
            periodSeconds: 5
            timeoutSeconds: 3
            # Before Kubernetes 1.34, an update with the policy Parallel ignores minReadySeconds. This waits as long.
            successThreshold: 4
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 1Gi
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/logstore}
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            - {name: tls, mountPath: /etc/logstore-tls, readOnly: true}
            - {name: auth, mountPath: /etc/logstore-auth, readOnly: true}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: logstore
                    app.kubernetes.io/instance: logs
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: logstore
              app.kubernetes.io/instance: logs
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - name: config
          configMap: {name: logs-logstore}
        - name: tmp
          emptyDir: {}
        - name: tls
          secret: {secretName: members-tls, defaultMode: 0440}
        - name: auth
          secret: {secretName: members-auth, defaultMode: 0440, items: [{key: users.yaml, path: users.yaml}]}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi

---
# Source: logstore/templates/shipper.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: logs-logstore-shipper, labels: {}}
spec:
  selector:
    matchLabels: {app.kubernetes.io/instance: "logs"}
    matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [logstore-shipper, logstore-events]}]
  podMetricsEndpoints: [{port: push-metrics, interval: 30s}]

---
# Source: logstore/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  # Alert rules for Prometheus. Each says what a person has to do.
  #
  # One event keeps rate(...[5m]) above zero for five minutes. So `for` is longer than the window, and the difference is
  # how long a fault may last unreported. Only rules that must report a single event, or a state that does not pass by
  # itself, have no `for`.
  #
  # A counter shows a lasting fault only as often as something is tried. So the conditions with `offset` fire for failures
  # that recur. They cannot tell those from separate brief faults, and prefer to fire.
  groups:
    - name: logstore
      rules:
        # Most of the others say so: one that is cut off says it of all others.
        - alert: LogstoreMemberUnhealthy
          expr: avg by (namespace, member) (logstore_ring_member_up) <= 0.5
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: The member {{ $labels.member }} is not responding to its peers
            description: Other members are handling its pushes and queries. Restart it; after some minutes its peers remove it from the ring.
        # up is Prometheus' own: it goes on when the others have forgotten the member.
        - alert: LogstoreMemberDown
          expr: up == 0 and on (namespace, job) group by (namespace, job) (max_over_time(logstore_ring_member_up[1d]))
          for: 3m
          labels: {severity: warning}
          annotations:
            summary: Prometheus cannot scrape {{ or $labels.pod $labels.instance }}
            description: The process is down, hung or unreachable. Check its log. If the member was removed permanently, remove it from Prometheus' targets.
        - alert: LogstoreDegradedWrites
          expr: >-
            sum by (namespace) (rate(logstore_distributor_degraded_writes_total[5m])) > 0
            or sum by (namespace) (increase(logstore_distributor_degraded_writes_total[15m])) > 0
            and sum by (namespace) (increase(logstore_distributor_degraded_writes_total[1h] offset 15m)) > 0
            and sum by (namespace) (increase(logstore_distributor_degraded_writes_total[1h] offset 75m)) > 0
            unless sum by (namespace) (logstore_distributor_under_replicated_streams) == 0
          for: 10m
          labels: {severity: critical}
          annotations:
            summary: Streams are stored with fewer copies than configured
            description: >-
              Too few members are healthy for the replication factor. If a disk fails now, its unflushed lines may be lost. Bring members back.{{ with query (printf "avg by (member) (logstore_ring_member_up{namespace=\"%s\"}) <= 0.5" $labels.namespace) }} Not answering:{{ range . }} {{ .Labels.member }}{{ end }}.{{ end }}
        - alert: LogstoreIncompleteReads
          expr: >-
            sum by (namespace) (rate(logstore_querier_incomplete_reads_total[5m])) > 0
            or sum by (namespace) (increase(logstore_querier_incomplete_reads_total[15m])) > 0
            and sum by (namespace) (increase(logstore_querier_incomplete_reads_total[1d] offset 30m)) > 0
          for: 8m
          labels: {severity: critical}
          annotations:
            summary: Query results may be missing lines from unresponsive members
            description: >-
              More members are down than there are spare replicas, or a member is unresponsive or rejects calls. The lines reappear when it recovers.{{ with query (printf "avg by (member) (logstore_ring_member_up{namespace=\"%s\"}) <= 0.5" $labels.namespace) }} Not answering:{{ range . }} {{ .Labels.member }}{{ end }}.{{ end }}
        # The gauge remembers one message for ten minutes.
        - alert: LogstoreSplitByLabel
          expr: >-
            max by (namespace) (logstore_ring_foreign_cluster_labels) > 0
            or max by (namespace) (max_over_time(logstore_ring_foreign_cluster_labels[6m])) > 0
            and max by (namespace) (max_over_time(logstore_ring_foreign_cluster_labels[1h] offset 20m)) > 0
          for: 13m
          labels: {severity: critical}
          annotations:
            summary: Received gossip with a different cluster label
            description: If it is a member of this cluster, the cluster is split. /memberlist shows both labels. Set memberlist.cluster_label to the same value on all members.
        - alert: LogstoreFlushFailing
          expr: >-
            sum by (namespace, pod) (rate(loki_ingester_chunks_flush_failures_total[10m])) > 0
            or sum by (namespace, pod) (increase(loki_ingester_chunks_flush_failures_total[20m])) > 0
            and sum by (namespace, pod) (increase(loki_ingester_chunks_flush_failures_total[1h] offset 20m)) > 0
            and sum by (namespace, pod) (increase(loki_ingester_chunks_flush_failures_total[1h] offset 80m)) > 0
            unless sum by (namespace, pod) (increase(loki_ingester_chunks_flushed_total[20m])) > 0
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: Chunks cannot be stored in the bucket
            description: They stay in memory and in the write-ahead log and are tried again. When memory is full, pushes are refused with 503. Check the bucket and its credentials.
        - alert: LogstoreMemoryNearlyFull
          expr: logstore_ingester_memory_bytes / logstore_ingester_memory_limit_bytes > 0.9
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: The ingester's memory is {{ $value | humanizePercentage }} full
            description: Over the limit pushes are refused with 503 and clients wait. Add memory or members, or find out why flushes are slow.
        # It does not wait, because shippers retry only for some minutes.
        - alert: LogstoreDiskFull
          expr: increase(loki_ingester_wal_disk_full_failures_total[10m]) > 0
          labels: {severity: critical}
          annotations:
            summary: The disk of the write-ahead log is full
            description: This member refuses pushes; the others accept them. Queries still work. Free space or enlarge the volume.
        # A process with no descriptor left cannot read its own limit, so the series ends.
        - alert: LogstoreTooManyOpenFiles
          expr: >-
            (process_open_fds / process_max_fds > 0.8 or max_over_time(process_max_fds[1d]) unless process_max_fds)
            and on (namespace, job, instance) logstore_ring_member_up
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ or $labels.pod $labels.instance }} is running out of file descriptors"
            description: At the limit it accepts no connections and opens no files. Find the client that holds the connections, or raise the limit.
        # Readiness is judged for each member, because some member is not ready throughout a rolling restart.
        - alert: LogstoreRequestErrors
          expr: >-
            sum by (namespace, route) (rate(loki_request_duration_seconds_count{route!="ready", status_code=~"5.."}[5m]))
            / sum by (namespace, route) (rate(loki_request_duration_seconds_count[5m])) > 0.05
            or sum by (namespace, route, pod, instance) (rate(loki_request_duration_seconds_count{route="ready", status_code=~"5.."}[5m]))
            / sum by (namespace, route, pod, instance) (rate(loki_request_duration_seconds_count[5m])) > 0.05
            or sum by (namespace, route) (rate(loki_request_duration_seconds_count{route!="ready", status_code=~"5.."}[15m]))
            / sum by (namespace, route) (rate(loki_request_duration_seconds_count[15m])) == 1
            and sum by (namespace, route) (increase(loki_request_duration_seconds_count{status_code=~"5.."}[1h] offset 15m)) > 0
            and sum by (namespace, route) (increase(loki_request_duration_seconds_count{status_code=~"5.."}[1h] offset 75m)) > 0
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.route }} fail"
        - alert: LogstorePanic
          expr: increase(loki_panic_total[10m]) > 0
          labels: {severity: warning}
          annotations:
            summary: A request ended in a panic; the log has its stack
        # A new pod finds damage on its disk before its first scrape, so its counter is never seen to grow.
        - alert: LogstoreCorruption
          expr: >-
            increase(logstore_store_corrupt_chunks_total[1h]) > 0 or increase(logstore_store_lost_chunks_total[1h]) > 0
            or increase(logstore_index_corrupt_files_total[1h]) > 0 or increase(loki_ingester_wal_corruptions_total[1h]) > 0
            or logstore_index_corrupt_files_total > 0 unless last_over_time(logstore_index_corrupt_files_total[1d] offset 1h)
            or loki_ingester_wal_corruptions_total > 0 unless last_over_time(loki_ingester_wal_corruptions_total[1d] offset 1h)
          labels: {severity: warning}
          annotations:
            summary: Damaged data was found
            description: The log names the object or file. Run logstore check over the bucket; logstore rebuild-index rebuilds index files.
        - alert: LogstoreDamagedObjects
          expr: max by (namespace) (logstore_compactor_damaged_objects) > 0
          labels: {severity: warning}
          annotations:
            summary: "{{ $value }} object(s) in the bucket are damaged and were quarantined"
            description: The store keeps working. /compactor/status lists the objects. Rebuild index files with logstore rebuild-index -write -replace; other objects can be removed after inspection.
        # The gauge keeps its value until the next compaction, by default for ten minutes.
        - alert: LogstoreClockOff
          expr: abs(logstore_compactor_clock_skew_seconds) > 300
          for: 15m
          labels: {severity: critical}
          annotations:
            summary: The clocks of a member and of the object store disagree
            description: Nothing is compacted, deleted or expired until they agree. Check the machine's time synchronization (NTP).
        - alert: LogstoreIndexNotUploaded
          expr: min_over_time(logstore_index_files_not_uploaded[5m]) > 8
          for: 55m
          labels: {severity: warning}
          annotations:
            summary: Index files have not been uploaded for an hour
            description: The other members do not see what this one flushed, except by asking it. Check the bucket and its credentials.
        - alert: LogstoreCacheDown
          expr: logstore_cache_breaker_open > 0
          for: 15m
          labels: {severity: info}
          annotations:
            summary: A cache does not answer
            description: Queries still work without it, but more slowly.
        - alert: LogstoreDiskNearlyFull
          expr: max by (namespace, pod, instance) (loki_ingester_wal_disk_usage_percent) > 0.8
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: The disk of {{ or $labels.pod $labels.instance }} is {{ $value | humanizePercentage }} full
            description: When it is full this member refuses pushes. Free space or enlarge the volume.
        - alert: LogstoreCompactionStuck
          expr: time() - max by (namespace) (loki_boltdb_shipper_compact_tables_operation_last_successful_run_timestamp_seconds) > 3600
          for: 1h
          labels: {severity: warning}
          annotations:
            summary: No compactor run has succeeded for an hour
            description: Queries become slower, and nothing is deleted. /compactor/status of the member where loki_compactor_running is 1 has the error.
        - alert: LogstoreCompactorBehind
          expr: max by (namespace, work) (logstore_compactor_lag_seconds{work="index"} > 3600 or logstore_compactor_lag_seconds{work="skip_indexes"} > 43200)
          for: 15m
          labels: {severity: warning}
          annotations:
            summary: Work of the compactor ({{ $labels.work }}) has been waiting for {{ $value | humanizeDuration }}
            description: Queries become slower, and with work=index retention and delete requests wait. The log of the member where loki_compactor_running is 1 has the error or the limit.
        # The later conditions are for passes that are further apart. The series begins with the first failure, which
        # increase() does not count.
        - alert: LogstoreRetentionStuck
          expr: >-
            (sum by (namespace) (increase(loki_compactor_apply_retention_operation_total{status="failure"}[20m])) > 0
            or sum by (namespace) (increase(loki_compactor_apply_retention_operation_total{status="failure"}[90m])) > 0
            and sum by (namespace) (increase(loki_compactor_apply_retention_operation_total{status="failure"}[90m] offset 90m)) > 0
            or sum by (namespace) (increase(loki_compactor_apply_retention_operation_total{status="failure"}[3h])) > 0
            and sum by (namespace) (increase(loki_compactor_apply_retention_operation_total{status="failure"}[2d] offset 3h) > 0
            or loki_compactor_apply_retention_operation_total{status="failure"} offset 3h > 0 unless loki_compactor_apply_retention_operation_total{status="failure"} offset 2d)
            unless sum by (namespace) (increase(loki_boltdb_shipper_compact_tables_operation_total{status="success"}[3h])) > 0)
            unless sum by (namespace) (increase(loki_compactor_apply_retention_operation_total{status="success"}[3h])) > 0
          for: 30m
          labels: {severity: warning}
          annotations:
            summary: Retention fails
            description: Expired logs and lines matched by delete requests are not being removed. /compactor/status has the error.
        - alert: LogstoreLogsAboutToExpire
          expr: max by (namespace, tenant) (logstore_retention_pending_bytes) > 0
          labels: {severity: warning}
          annotations:
            summary: A changed retention or a size limit is about to delete {{ $value | humanize1024 }}B of the logs of {{ $labels.tenant }}
            description: The Operate page and /compactor/status say which days, and when. If this is a mistake, correct the settings.
        - alert: LogstoreRetentionConflict
          expr: max by (namespace) (logstore_retention_conflicting_clusters) > 0
          for: 30m
          labels: {severity: warning}
          annotations:
            summary: Another cluster uses the same bucket with another retention
            description: The longer retention applies to both. The Operate page and /compactor/status name the other cluster.
        - alert: LogstoreRulesFailing
          expr: >-
            sum by (namespace, pod, instance, user, rule_group) (logstore_ruler_failing_rules) > 0
            or sum by (namespace, pod, instance, user, rule_group) (rate(loki_prometheus_rule_evaluation_failures_total[5m])) > 0
          for: 10m
          labels: {severity: warning}
          annotations:
            summary: Rules of {{ $labels.rule_group }} of the tenant {{ $labels.user }} fail or skip data
            description: >-
              A rule that fails or has missing data may miss new alerts, and resolves none. An alerting rule that only skips unparsable lines,
              or series beyond max_query_series, fires and resolves alerts for the rest. /ui/#/rules shows the error.
        - alert: LogstoreRulesNotLoaded
          expr: max by (namespace, pod, instance) (logstore_ruler_bad_rules) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: "{{ or $labels.pod $labels.instance }} cannot read or parse rules"
            description: These rules are not evaluated, or only in an earlier version, so alerts about logs may not fire. The log and /ui/#/alerts show the error.
        - alert: LogstoreRulesNotShared
          expr: max by (namespace) (logstore_ruler_divergent_tenants) > 0
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: Members have different rules
            description: Some rule groups are not evaluated. Keep the rules where all members read them (ruler.storage).
        - alert: LogstoreAlertsUndelivered
          expr: >-
            sum by (namespace, pod, instance) (increase(loki_prometheus_notifications_dropped_total[5m])) > 0
            or sum by (namespace, pod, instance) (increase(loki_prometheus_notifications_dropped_total[15m])) > 0
            and sum by (namespace, pod, instance) (increase(loki_prometheus_notifications_dropped_total[1d] offset 15m) > 0
            or loki_prometheus_notifications_dropped_total offset 15m > 0 unless loki_prometheus_notifications_dropped_total offset 2d)
            or sum by (namespace, pod, instance) (increase(loki_prometheus_notifications_errors_total[5m])) > 0
            or min by (namespace, pod, instance, user) (loki_prometheus_notifications_alertmanagers_discovered) == 0
          for: 8m
          labels: {severity: critical}
          annotations:
            summary: An Alertmanager is not accepting alerts from {{ or $labels.pod $labels.instance }}
            description: Alerts about logs may reach nobody. The log names the Alertmanager and its answer, or the name that does not resolve.
        - alert: LogstoreCertificateExpires
          expr: min by (namespace, pod, instance, of) (logstore_tls_certificate_expiry_timestamp_seconds) - time() < 7 * 86400
          labels: {severity: warning}
          annotations:
            summary: The {{ $labels.of }} certificate of {{ or $labels.pod $labels.instance }} expires in {{ $value | humanizeDuration }}
            description: Replace the certificate files. They are reloaded automatically.
        # Releases up to 0.13.0 report a failure if there is no runtime file.
        - alert: LogstoreFileNotReloaded
          expr: >-
            min by (namespace, pod, instance) (logstore_auth_last_reload_successful) == 0
            or min by (namespace, pod, instance) (logstore_tls_last_reload_successful) == 0
            or min by (namespace, pod, instance) (logstore_ingest_rules_last_reload_successful) == 0
            or min by (namespace, pod, instance) (loki_runtime_config_last_reload_successful) == 0
            unless on (namespace, pod, instance) loki_build_info{version=~"0[.](.|1[0-2])[.].*|0[.]13[.]0"}
          for: 5m
          labels: {severity: warning}
          annotations:
            summary: The users' file, the overrides, the ingest rules or the certificates of {{ or $labels.pod $labels.instance }} cannot be read
            description: The last good ones stay in force, but the member would not start again. The log says what is wrong.
        - alert: LogstoreLinesDiscarded
          expr: >-
            sum by (namespace, tenant, reason) (rate(loki_discarded_samples_total[5m])) > 0
            or sum by (namespace, tenant, reason) (increase(loki_discarded_samples_total[20m])) > 0
            and sum by (namespace, tenant, reason) (increase(loki_discarded_samples_total[1h] offset 20m)) > 0
            and sum by (namespace, tenant, reason) (increase(loki_discarded_samples_total[1h] offset 80m)) > 0
          for: 15m
          labels: {severity: info}
          annotations:
            summary: "Lines of {{ $labels.tenant }} are refused: {{ $labels.reason }}"
            description: The tenant has reached a limit, or is sending invalid data. Its clients receive an error.
  
    - name: logstore-shipper
      rules:
      - alert: LogstoreShipperBacklog
        annotations:
          description: The store is down, refuses lines, or is slower than the pods. The
            shipper's log says which.
          summary: The shipper {{ $labels.pod }} has lines that the store has not taken
        expr: logstore_push_unread_bytes > 10e6 or logstore_push_unread_bytes > 0 and
          time() - logstore_push_last_success_timestamp_seconds > 300
        for: 10m
        labels:
          severity: warning
      - alert: LogstoreShipperLostLines
        annotations:
          description: A file was deleted before it was read, or the store has refused
            lines for good. The shipper's log says which.
          summary: The shipper {{ $labels.pod }} has lost lines
        expr: increase(logstore_push_lost_bytes_total[30m]) > 0 or logstore_push_lost_bytes_total
          > 0 unless logstore_push_lost_bytes_total offset 30m
        labels:
          severity: warning

---
# Source: logstore/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: logstore
      app.kubernetes.io/instance: logs
    # The gateway would answer with the metrics of any member.
    matchExpressions: [{key: app.kubernetes.io/component, operator: NotIn, values: [gateway]}]
  endpoints:
    - authorization:
        credentials:
          key: token
          name: prometheus
        type: Bearer
      interval: 30s
      port: http
      scheme: https
      tlsConfig:
        ca:
          secret:
            key: ca.crt
            name: members-tls
        serverName: logs-logstore
