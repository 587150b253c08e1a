---
# Source: logstore/templates/policy.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: logstore
      app.kubernetes.io/instance: logstore

---
# Source: logstore/templates/policy.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
---
# Source: logstore/templates/shipper.yaml
apiVersion: v1
kind: ServiceAccount
metadata: {name: logstore-events, namespace: "logs"}
---
# Source: logstore/templates/config.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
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
# Source: logstore/templates/config.yaml
# What the secret says of the bucket comes before this.
apiVersion: v1
kind: ConfigMap
metadata:
  name: logstore-s3
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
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
metadata: {name: "logstore-events:logs:logstore"}
rules: [{apiGroups: [""], resources: [pods, events], verbs: [list, watch]}]
---
# Source: logstore/templates/shipper.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "logstore-events:logs:logstore"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "logstore-events:logs:logstore"}
subjects: [{kind: ServiceAccount, name: logstore-events, namespace: "logs"}]

---
# Source: logstore/templates/service.yaml
apiVersion: v1
kind: Service
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
  ports:
    - {name: http, port: 3100, targetPort: http}
---
# Source: logstore/templates/service.yaml
# Members find each other here: headless, and with those that are not ready, since nobody is ready before it joined.
apiVersion: v1
kind: Service
metadata:
  name: logstore-gossip
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
  ports:
    - {name: gossip-tcp, port: 7946, targetPort: gossip-tcp}
    - {name: gossip-udp, port: 7946, targetPort: gossip-udp, protocol: UDP}
    - {name: grpc, port: 9095, targetPort: grpc}

---
# Source: logstore/templates/shipper.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: logstore-shipper, namespace: "logs", labels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-shipper"}}
spec:
  selector: {matchLabels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-shipper"}}
  template:
    metadata: {labels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-shipper"}}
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
          args: ["push","-listen=:9100","-follow","-node=$(NODE)","-positions=/positions/positions.json","/var/log/pods"]
          env:
            - {name: LOKI_ADDR, value: "http://logstore:3100"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          ports: [{name: push-metrics, containerPort: 9100}]
          resources: {"requests":{"cpu":"200m","memory":"128Mi"}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: pods, mountPath: /var/log/pods, readOnly: true}
            - {name: docker, mountPath: /var/lib/docker/containers, readOnly: true}
            - {name: positions, mountPath: /positions}
      volumes:
        - {name: pods, hostPath: {path: /var/log/pods}}
        # With Docker as the runtime, the pods' files are links to here.
        - {name: docker, hostPath: {path: /var/lib/docker/containers}}
        - {name: positions, hostPath: {path: /var/lib/logstore-shipper/logs/logstore, type: DirectoryOrCreate}}
---
# Source: logstore/templates/shipper.yaml
apiVersion: apps/v1
kind: Deployment
metadata: {name: logstore-events, namespace: "logs", labels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-events"}}
spec:
  selector: {matchLabels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-events"}}
  template:
    metadata: {labels: {"app.kubernetes.io/instance":"logstore","app.kubernetes.io/name":"logstore-events"}}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      serviceAccountName: logstore-events
      tolerations: []
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: push
          image: "logstore:0.17.0"
          imagePullPolicy: IfNotPresent
          args: ["push","-listen=:9100","-kubernetes-events"]
          env:
            - {name: LOKI_ADDR, value: "http://logstore:3100"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          ports: [{name: push-metrics, containerPort: 9100}]
          resources: {"requests":{"cpu":"10m","memory":"64Mi"}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
      volumes:
---
# Source: logstore/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logstore
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  replicas: 3
  serviceName: logstore-gossip
  # With OrderedReady an update stops no member while another is not ready. The policy of a StatefulSet cannot change.
  podManagementPolicy: Parallel
  # An update goes on to the next member when this one has been seen as ready by the others.
  minReadySeconds: 15
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: logstore
      app.kubernetes.io/instance: logstore
  template:
    metadata:
      labels:
        app.kubernetes.io/name: logstore
        app.kubernetes.io/instance: logstore
      annotations:
        checksum/config: af7abb582f1d639b54a8fd3ec3852797b1e3d1ab04122c619ed4082b1788b713
    spec:
      serviceAccountName: logstore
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
            - configMapRef: {name: logstore-s3}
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
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: logstore
                    app.kubernetes.io/instance: logstore
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: logstore
              app.kubernetes.io/instance: logstore
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - name: config
          configMap: {name: logstore}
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
