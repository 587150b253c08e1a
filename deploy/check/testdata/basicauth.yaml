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
    auth_enabled: false
    # After the signal to stop, a member serves on for as long as load balancers need to see that it is not ready.
    shutdown_delay: 5s
    server:
      http_listen_port: 3100
      grpc_listen_port: 9095
    memberlist:
      join_members: ["dns+logs-logstore-gossip.logs.svc.cluster.local:7946"]
      cluster_label: logs-logs-logstore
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
        checksum/config: 61b83f998b3edca25dd7beae6a818b78ad6be97a5bf800851c35166d57a91acc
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
              valueFrom: {secretKeyRef: {name: logstore-users, key: CLUSTER_SECRET}}
            - name: OLD_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: logstore-users, key: OLD_CLUSTER_SECRET, optional: true}}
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
        - name: auth
          secret: {secretName: logstore-users, defaultMode: 0440, items: [{key: users.yaml, path: users.yaml}]}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi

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
    - basicAuth:
        password:
          key: password
          name: logstore-metrics
        username:
          key: user
          name: logstore-metrics
      interval: 30s
      port: http
