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
# Source: logstore/templates/gateway.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: logs-logstore-gateway
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
data:
  nginx.conf: |
    worker_processes auto;
    pid /tmp/nginx.pid;
    error_log /dev/stderr warn;
    events { worker_connections 4096; }
    http {
      client_body_temp_path /tmp/body; proxy_temp_path /tmp/proxy; fastcgi_temp_path /tmp/f; uwsgi_temp_path /tmp/u; scgi_temp_path /tmp/s;
      access_log off;
      client_max_body_size 100m;
      resolver kube-dns.kube-system.svc.cluster.local valid=5s;
      map $http_upgrade $connection_upgrade { default upgrade; '' ''; }
      server {
        listen 8080;
        # A variable makes nginx ask for the addresses of the members while it runs, and try one after the other.
        set $members logs-logstore-gossip.logs.svc.cluster.local;
        proxy_http_version 1.1;
        proxy_set_header Host $http_host;
        proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
        # A client of HTTP/1.0 cannot see that an export was cut short, so members must know of it.
        proxy_set_header Via "$server_protocol nginx";
        proxy_set_header Upgrade $http_upgrade;
        proxy_set_header Connection $connection_upgrade;
        proxy_buffering off;
        proxy_connect_timeout 2s;
        proxy_read_timeout 3600s;
        # 504 is not listed: it says that a query took too long, which it would at every member.
        proxy_next_upstream error timeout http_502 http_503 non_idempotent;
        # A query goes to another member only in its first seconds, so one that has run for long is not run again.
        proxy_next_upstream_timeout 5s;
    
        location = /healthz { return 200; }
        # A push that a member refuses for a moment, or does not answer, is taken by another; entries that come twice count once.
        location ~ (/push|/v1/logs)$ {
          proxy_pass http://$members:3100;
          proxy_next_upstream_timeout 0;
        }
        location / {
          proxy_pass http://$members:3100;
        }
      }
    }
---
# Source: logstore/templates/gateway.yaml
apiVersion: v1
kind: Service
metadata:
  name: logs-logstore-gateway
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
    app.kubernetes.io/component: gateway
spec:
  selector: {app.kubernetes.io/name: logstore-gateway, app.kubernetes.io/instance: logs}
  ports: [{name: http, port: 80, targetPort: http}]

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
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
spec:
  type: LoadBalancer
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
# Source: logstore/templates/gateway.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: logs-logstore-gateway
  labels:
    app.kubernetes.io/name: logstore
    app.kubernetes.io/instance: logs
    app.kubernetes.io/version: "0.17.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: logstore-0.17.0
spec:
  replicas: 3
  selector:
    matchLabels: {app.kubernetes.io/name: logstore-gateway, app.kubernetes.io/instance: logs}
  template:
    metadata:
      labels: {app.kubernetes.io/name: logstore-gateway, app.kubernetes.io/instance: logs}
      annotations:
        checksum/config: ad2d8f13e032d159cf8c3596e8114a1ab2262f8fb69313d6c249e6e6a80b5d87
    spec:
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: logstore-gateway, app.kubernetes.io/instance: logs}
      securityContext: {runAsNonRoot: true, runAsUser: 101, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: nginx
          image: nginx:1.28-alpine
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /healthz, port: http}}
          resources:
            requests:
              cpu: 50m
              memory: 32Mi
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: config, mountPath: /etc/nginx/nginx.conf, subPath: nginx.conf}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: config, configMap: {name: logs-logstore-gateway}}
        - {name: tmp, emptyDir: {}}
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
        checksum/config: d773ec67e8b1206b39678d45a99cdd1d448f85a60da5c1d93b29ddec7f8db5c8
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
    alb.ingress.kubernetes.io/healthcheck-path: /healthz
    alb.ingress.kubernetes.io/target-type: ip
    cert-manager.io/cluster-issuer: letsencrypt
    nginx.ingress.kubernetes.io/proxy-body-size: 100m
spec:
  ingressClassName: nginx
  rules:
    - host: "logs.example.com"
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: logs-logstore-gateway
                port: {name: http}
  tls:
    - hosts: ["logs.example.com"]
      secretName: logs-example-com
