---
# Source: logstore/templates/policy.yaml
# HTTP is open to whom the cluster lets in; gossip and calls between members are among members and readers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: logs-logstore
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  podSelector:
    matchExpressions:
    - key: app.kubernetes.io/name
      operator: In
      values:
      - logstore
      - logstore-read
    matchLabels:
      app.kubernetes.io/instance: logs
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}]
    - ports: [{port: syslog-udp, protocol: UDP}, {port: syslog-tcp}, {port: syslog-tls}]
    - ports: [{port: grpc}, {port: gossip-tcp}, {port: gossip-udp, protocol: UDP}]
      from:
        - podSelector:
            matchExpressions:
            - key: app.kubernetes.io/name
              operator: In
              values:
              - logstore
              - logstore-read
            matchLabels:
              app.kubernetes.io/instance: logs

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
    auth_enabled: true
    # After the signal to stop, a member serves on for as long as load balancers need to see that it is not ready.
    shutdown_delay: 5s
    server:
      http_listen_port: 3100
      grpc_listen_port: 9095
      http_tls_config:
        cert_file: /etc/logstore-tls/tls.crt
        key_file: /etc/logstore-tls/tls.key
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
# Source: logstore/templates/syslog.yaml
apiVersion: v1
kind: Service
metadata:
  name: logs-logstore-syslog
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  type: LoadBalancer
  # The members see the addresses of the senders, which become the label host of messages that name none.
  externalTrafficPolicy: Local
  # One member gets all messages of a sender, and keeps them in order.
  sessionAffinity: ClientIP
  selector:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
  ports:
    - {name: syslog-udp, port: 514, targetPort: syslog-udp, protocol: UDP}
    - {name: syslog-tcp, port: 514, targetPort: syslog-tcp}
    - {name: syslog-tls, port: 6514, targetPort: syslog-tls}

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
        checksum/config: 1eca3d22a4057376aa87d84529935f798a60aff730c8e3d5f908985095a2b2a4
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
            - -logstore.syslog.listen-udp=:1514
            - -logstore.syslog.listen-tcp=:1514
            - -logstore.syslog.listen-tls=:6514
            - "-logstore.syslog.tenant=network"
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # Empty where the pod has no such label.
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            # The garbage collector works harder before the limit of memory is met.
            - {name: GOMEMLIMIT, value: "1932735283"}
          envFrom:
            - configMapRef: {name: logs-logstore-s3}
            - secretRef: {name: logstore-s3}
          ports:
            - {name: http, containerPort: 3100}
            - {name: grpc, containerPort: 9095}
            - {name: gossip-tcp, containerPort: 7946}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            - {name: syslog-udp, containerPort: 1514, protocol: UDP}
            - {name: syslog-tcp, containerPort: 1514}
            - {name: syslog-tls, containerPort: 6514}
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
          secret: {secretName: logstore-tls, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
