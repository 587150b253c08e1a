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
  S3_ENDPOINT: ""
  S3_BUCKET: "logs"
  S3_REGION: "us-east-1"
  S3_ACCESS_KEY: ""
  S3_SECRET_KEY: ""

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
    common:
      path_prefix: /data
      replication_factor: 2
      ring: {kvstore: {store: memberlist}}
    memberlist: {join_members: ["dns+logs-logstore-gossip.logs.svc.cluster.local:7946"]}
    ingester: {wal: {dir: /data/wal}}
    schema_config:
      configs:
        - {from: "2024-01-01", store: boltdb-shipper, object_store: s3, schema: v13, index: {prefix: index_, period: 24h}}
    storage_config:
      aws: {endpoint: "${S3_ENDPOINT:}", bucketnames: "${S3_BUCKET}", access_key_id: "${S3_ACCESS_KEY:}", secret_access_key: "${S3_SECRET_KEY:}"}
    compactor: {retention_enabled: true}
    limits_config: {retention_period: 7d}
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
        checksum/config: a9763cb6fa6319c0b9e735ab7a063ae4446043a0a6b62377ec664da4e9e97376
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
            - {name: GOMEMLIMIT, value: "966367641"}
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
              memory: 1Gi
            requests:
              cpu: 100m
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
        resources:
          requests:
            storage: 20Gi
