# Number of members. Each stream is stored on two, so any one may fail. With three, new lines still get two replicas then.
# If empty, there are three, or one with storage: filesystem.
replicas: ""

# Where logs and rules are kept: s3, or filesystem, which runs a single member on its volume. Changing it moves no data.
storage: s3

# Ship the logs of all pods, and a line for each container that dies (docs/kubernetes-logs.md).
shipper:
  enabled: false
  # Required with multiTenant.
  tenant: ""
  # Required with auth.existingSecret: a Secret with the token, or the username and password, of a user with the scope write.
  existingSecret: ""
  # Flags of logstore push, such as -exclude=/var/log/pods/kube-system_* or -label=cluster=eu1.
  extraArgs: []
  # If empty: /var/lib/logstore-shipper/NAMESPACE/RELEASE on each node.
  positionsDirectory: ""
  # If empty: system-node-critical.
  priorityClassName: ""
  # If empty, the pods request what a node with 110 busy pods and a cluster of 10,000 need (bench/costs.md), and have no limits.
  resources: {}

# OrderedReady starts members one at a time, and an update never stops one while another is not ready.
# Parallel starts them together, and an update ignores the state of the others.
# If empty, an existing StatefulSet keeps its policy, and a new one gets OrderedReady. Tools that only render the chart, such as
# helm template and Argo CD, cannot look the policy up and get Parallel: with these, set OrderedReady for a new release.
podManagementPolicy: ""

image:
  repository: logstore
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The configuration, in Loki's format. It is a template that may use .Values and .Release.
# ${...} is expanded from the environment (-config.expand-env=true), which includes the S3 Secret described below.
config: |
  {{- $local := eq (toString .Values.storage) "filesystem" -}}
  auth_enabled: {{ .Values.multiTenant }}
  # After the signal to stop, a member serves on for as long as load balancers need to see that it is not ready.
  shutdown_delay: 5s
  server:
    http_listen_port: 3100
    grpc_listen_port: 9095
    {{- if .Values.tls.existingSecret }}
    http_tls_config:
      cert_file: /etc/logstore-tls/tls.crt
      key_file: /etc/logstore-tls/tls.key
      {{- if .Values.auth.existingSecret }}
      # A certificate of the same authority may stand for a user, instead of a password or token.
      client_ca_file: /etc/logstore-tls/ca.crt
      client_auth_type: VerifyClientCertIfGiven
      {{- end }}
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
      tls_server_name: {{ include "logstore.fullname" . }}
    {{- end }}
  memberlist:
    join_members: ["dns+{{ include "logstore.gossip" . }}:7946"]
    cluster_label: {{ .Release.Namespace }}-{{ include "logstore.fullname" . }}
    {{- if .Values.tls.existingSecret }}
    tls_enabled: true
    tls_cert_path: /etc/logstore-tls/tls.crt
    tls_key_path: /etc/logstore-tls/tls.key
    tls_ca_path: /etc/logstore-tls/ca.crt
    tls_server_name: {{ include "logstore.fullname" . }}
    {{- end }}
  common:
    path_prefix: /data
    replication_factor: {{ min 2 (int .Values.replicas) }}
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
        object_store: {{ ternary "filesystem" "s3" $local }}
        schema: v13
        index: {prefix: index_, period: 24h}
  storage_config:
    boltdb_shipper:
      active_index_directory: /data/index
      cache_location: /data/index-cache
    {{- if $local }}
    filesystem: {directory: /data/chunks}
    {{- else }}
    aws: &bucket
      endpoint: ${S3_ENDPOINT:}
      bucketnames: ${S3_BUCKET}
      region: ${S3_REGION:us-east-1}
      access_key_id: '${S3_ACCESS_KEY:}'
      secret_access_key: '${S3_SECRET_KEY:}'
      s3forcepathstyle: {{ .Values.s3.pathStyle }}
      insecure: {{ .Values.s3.insecure }}
    {{- end }}
    {{- if .Values.redis.endpoint }}
    index_queries_cache_config:
      redis: {endpoint: {{ .Values.redis.endpoint | quote }}, password: "${REDIS_PASSWORD:}", expiration: 1h}
  chunk_store_config:
    chunk_cache_config:
      redis: {endpoint: {{ .Values.redis.endpoint | quote }}, password: "${REDIS_PASSWORD:}", expiration: 1h}
  query_range:
    cache_results: true
    results_cache:
      cache:
        redis: {endpoint: {{ .Values.redis.endpoint | quote }}, password: "${REDIS_PASSWORD:}", expiration: 1h}
    {{- end }}
  {{- if .Values.auth.existingSecret }}
  logstore:
    auth:
      file: /etc/logstore-auth/users.yaml
      cluster_secret: '${CLUSTER_SECRET}'
      old_cluster_secret: '${OLD_CLUSTER_SECRET:}'
  {{- end }}
  # Rules are where all members find them.
  ruler:
    storage: {{ ternary "{type: filesystem, local: {directory: /data/rules}}" "{type: s3, s3: *bucket}" $local }}
  compactor:
    working_directory: /data/compactor
    retention_enabled: {{ ne .Values.retention "0s" }}
  limits_config:
    retention_period: {{ .Values.retention }}

# Additional blocks of the configuration. They are merged into config and take precedence; lists are replaced, not merged.
# When moving from Loki's chart, copy loki.schemaConfig and loki.limits_config here as schema_config and limits_config.
# Move its retention_period to retention: the chart refuses one that has no effect, or is shorter than retention.
extraConfig: {}

# Rules that drop and mask pushed lines (docs/ingest-rules.md). Members reload changed rules without a restart.
ingestRules: []
#  - {name: secrets, match: '{service_name=~".+"}', action: mask, detect: [card, bearer]}

# The S3 bucket. existingSecret names a Secret with S3_ACCESS_KEY and S3_SECRET_KEY. It may also set S3_ENDPOINT, S3_BUCKET and
# S3_REGION, which override the values here. Without existingSecret, the chart creates a Secret from accessKey and secretKey. With
# an IAM role or workload identity, leave the keys empty.
s3:
  existingSecret: ""
  endpoint: ""
  bucket: logs
  region: us-east-1
  accessKey: ""
  secretKey: ""
  pathStyle: true
  insecure: false

# How long logs are kept, such as 720h. 0s keeps them forever.
retention: 0s

# Redis server (host:port) for shared caches. Without it, each member has its own caches, which is enough to begin with.
# Pass a password as REDIS_PASSWORD through extraEnvFrom.
redis:
  endpoint: ""

# Whether requests must name their tenant in X-Scope-OrgID. If false, all logs belong to one tenant.
multiTenant: false

# Built-in authentication; use it with TLS. The Secret must contain users.yaml, which lists the users and their password and token
# hashes (logstore auth hash, logstore auth token), and CLUSTER_SECRET, with which members authenticate to each other. Add
# OLD_CLUSTER_SECRET while you rotate that secret.
auth:
  existingSecret: ""

# A Secret of type kubernetes.io/tls that includes ca.crt, as cert-manager creates it. It enables TLS for HTTP, for calls between
# members and for gossip. The certificate must be valid for the service name (the release's full name).
tls:
  existingSecret: ""

clusterDomain: cluster.local

# Each member's volume, which holds the write-ahead log and cached index files.
persistence:
  # Set to false only for a trial: a member that moves to another node then loses its unflushed lines.
  enabled: true
  size: 20Gi
  # The cluster's default if empty.
  storageClass: ""

resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}
# The garbage collector's memory target (GOMEMLIMIT), such as 1800MiB. If empty, it is 90% of limits.memory.
goMemLimit: ""

# Maximum request body for the ingress and the gateway. It matches distributor.max_recv_msg_size, which is 100 MB.
maxBodySize: 100m

# Must be long enough for a stopping member to flush its lines to the bucket.
terminationGracePeriodSeconds: 300

# Take each member's zone from its pod's label topology.kubernetes.io/zone, so that a stream's two replicas are in different
# zones. Kubernetes 1.35 and later copy that label from the node. In older versions it is empty, and replicas ignore zones.
zoneFromNode: true
# Spread over the zones of the cluster.
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway

# hard: two members never share a node. soft: they avoid it where possible.
antiAffinity: soft
# If set, replaces the rules that antiAffinity generates.
affinity: {}
nodeSelector: {}
tolerations: []
podAnnotations: {}
priorityClassName: ""

serviceAccount:
  create: true
  name: ""
  # For IRSA or workload identity.
  annotations: {}

extraArgs: []
extraEnv: []
extraEnvFrom: []

# Additional files for the members, such as per-tenant limits (runtime_config.file), a private CA, or rules. Like config, the
# extra volumes, containers and objects may use .Values and .Release.
extraVolumes: []
#  - name: overrides
#    configMap: {name: logs-overrides}
extraVolumeMounts: []
#  - {name: overrides, mountPath: /etc/logstore-overrides}
# Sidecar and init containers for each member.
extraContainers: []
initContainers: []
# Additional objects to install. Changing a ConfigMap or Secret among them restarts the pods that use it.
extraObjects: []

service:
  type: ClusterIP
  annotations: {}

# Receive syslog through a separate Service: UDP and TCP on port 514, and TLS on port 6514 if tls.existingSecret is set. Plain
# syslog has no authentication. tenant is required with multiTenant.
syslog:
  enabled: false
  tenant: ""
  serviceType: ClusterIP
  annotations: {}

ingress:
  enabled: false
  className: ""
  host: logs.example.com
  # Use instead of host if there are several.
  hosts: []
  # maxBodySize is passed to ingress-nginx. Other controllers need their own annotation for it.
  annotations: {}
  tlsSecret: ""

# An optional nginx in front of the members, which tries the next member when one does not respond. Any member can serve any
# request, and shippers retry by themselves.
gateway:
  enabled: false
  replicas: 2
  image: nginx:1.28-alpine
  # The cluster's DNS server, which the gateway uses to discover members.
  resolver: kube-dns.kube-system.svc.cluster.local
  resources:
    requests: {cpu: 50m, memory: 32Mi}

# Readers answer queries but accept no pushes (-target=read). They are stateless, so you can scale them at any time. The gateway
# and the ingress send queries to them. Settings that are not listed here are the same as for members.
readers:
  enabled: false
  replicas: 2
  # Defaults to the members' resources.
  resources: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  # Defaults to 90% of the memory limit.
  goMemLimit: ""
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 10
    targetCPU: 70

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
  # With auth.existingSecret, /metrics requires a user with the scope metrics. Give Prometheus that user's password, token or
  # client certificate (tls.clientSecret below). The Secrets must be in the release's namespace.
  basicAuth:
    existingSecret: ""
    usernameKey: username
    passwordKey: password
  bearer:
    existingSecret: ""
    key: token
  # With tls.existingSecret, Prometheus scrapes over HTTPS and trusts the CA in that Secret. Set enabled only if you turned TLS on
  # in your own configuration.
  tls:
    enabled: false
    caSecret: ""
    caKey: ca.crt
    # The release's full name if empty.
    serverName: ""
    # A Secret of type kubernetes.io/tls with Prometheus' client certificate.
    clientSecret: ""
    insecureSkipVerify: false
  # Adds or overrides fields of the endpoint, such as relabelings, scrapeTimeout or oauth2.
  endpoint: {}
prometheusRule:
  enabled: false
  labels: {}

# Adding members is cheap, but each one that is removed must flush. Scale down slowly, one at a time, and never below two.
autoscaling:
  enabled: false
  minReplicas: 3
  maxReplicas: 9
  targetCPU: 70

# Allow only members to reach the gossip and gRPC ports. Anyone who can reach these ports can read and write all logs.
networkPolicy:
  enabled: false
