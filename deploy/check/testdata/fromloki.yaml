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
# Source: logstore/templates/config.yaml
apiVersion: v1
kind: Secret
metadata:
  name: logs-logstore-s3
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
type: Opaque
stringData:
  S3_ENDPOINT: "s3.eu-west-1.amazonaws.com"
  S3_BUCKET: "company-logs"
  S3_REGION: "eu-west-1"
  S3_ACCESS_KEY: "key"
  S3_SECRET_KEY: "secret"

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
    common:
      path_prefix: /data
      replication_factor: 2
      ring:
        kvstore:
          store: memberlist
    compactor:
      retention_enabled: true
      working_directory: /data/compactor
    ingester:
      lifecycler:
        final_sleep: 0s
        tokens_file_path: /data/tokens
      wal:
        dir: /data/wal
    limits_config:
      ingestion_rate_mb: 20
      max_query_series: 5000
      retention_period: 720h
    memberlist:
      cluster_label: logs-logs-logstore
      join_members:
      - dns+logs-logstore-gossip.logs.svc.cluster.local:7946
    ruler:
      alertmanager_url: http://alertmanager:9093
      storage:
        s3:
          access_key_id: '${S3_ACCESS_KEY:}'
          bucketnames: company-rules
          endpoint: '${S3_ENDPOINT:}'
          insecure: false
          region: '${S3_REGION:us-east-1}'
          s3forcepathstyle: false
          secret_access_key: '${S3_SECRET_KEY:}'
        type: s3
    schema_config:
      configs:
      - from: "2024-04-01"
        index:
          period: 24h
          prefix: loki_index_
        object_store: s3
        schema: v13
        store: tsdb
    server:
      grpc_listen_port: 9095
      http_listen_port: 3100
    shutdown_delay: 5s
    storage_config:
      aws:
        access_key_id: '${S3_ACCESS_KEY:}'
        bucketnames: '${S3_BUCKET}'
        endpoint: '${S3_ENDPOINT:}'
        insecure: false
        region: '${S3_REGION:us-east-1}'
        s3forcepathstyle: false
        secret_access_key: '${S3_SECRET_KEY:}'
      boltdb_shipper:
        active_index_directory: /data/index
        cache_location: /data/index-cache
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
        checksum/config: ce215521a37130b6b0f817a1fe8c8216be3e77e929ffc32de27c8ba4b95fad8f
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
          envFrom:
            - secretRef: {name: logs-logstore-s3}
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
            httpGet: {path: /ready, port: http, scheme: HTTP}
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
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        resources:
          requests:
            storage: 50Gi

---
# Source: logstore/templates/ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
  annotations:
    alb.ingress.kubernetes.io/healthcheck-path: /ready
    alb.ingress.kubernetes.io/target-type: ip
    nginx.ingress.kubernetes.io/proxy-body-size: 100m
spec:
  ingressClassName: nginx
  rules:
    - host: "loki.company.test"
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: logs-logstore
                port: {name: http}
