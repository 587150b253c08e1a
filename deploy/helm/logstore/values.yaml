# How many equal members run. Each stream is on two of them, so that one may die at any time; three keep two copies then.
replicas: 3

# OrderedReady: members start one after the other, and an update stops none while another is not ready. Parallel: they start together,
# and an update does not look at the others. Empty: as the running StatefulSet has it, and OrderedReady for a new one. Tools that only
# render the chart, such as helm template and Argo CD, cannot see which it is and get Parallel: set OrderedReady there for a new release.
podManagementPolicy: ""

image:
  repository: logstore
  # The chart's appVersion if empty.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The configuration, in Loki's own format. It is a template: .Values and .Release may be used in it.
# ${...} is filled from the environment of the process (-config.expand-env=true), where the secret of s3 below arrives.
config: |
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
      s3forcepathstyle: {{ .Values.s3.pathStyle }}
      insecure: {{ .Values.s3.insecure }}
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
    storage: {type: s3, s3: *bucket}
  compactor:
    working_directory: /data/compactor
    retention_enabled: {{ ne .Values.retention "0s" }}
  limits_config:
    retention_period: {{ .Values.retention }}

# More of the configuration, as blocks of Loki's file. It goes into config and comes before what stands there; lists are replaced as a whole.
# From Loki's chart, loki.schemaConfig and loki.limits_config go here as they are, as schema_config and limits_config.
extraConfig: {}

# Rules that drop and mask pushed lines (docs/ingest-rules.md). Members reload changed rules without a restart.
ingestRules: []
#  - {name: secrets, match: '{service_name=~".+"}', action: mask, detect: [card, bearer]}

# Where the bucket is. existingSecret names a secret with S3_ACCESS_KEY and S3_SECRET_KEY; S3_ENDPOINT, S3_BUCKET and S3_REGION may be
# there as well, and come before what stands here. Without it the chart makes a secret of the keys that stand here. With a role of the
# cloud, leave the keys empty.
s3:
  existingSecret: ""
  endpoint: ""
  bucket: logs
  region: us-east-1
  accessKey: ""
  secretKey: ""
  pathStyle: true
  insecure: false

# How long logs are kept, such as 720h; 0s: for good.
retention: 0s

# Caches that the members share, host:port. Without it each has its own in memory, which is enough to begin with.
# A password comes as REDIS_PASSWORD by extraEnvFrom.
redis:
  endpoint: ""

# Whether requests name their tenant in X-Scope-OrgID. Otherwise all belong to one.
multiTenant: false

# Built-in authentication: a secret with users.yaml, the users with the hashes of their passwords and tokens (logstore auth hash, logstore
# auth token), and CLUSTER_SECRET, which members show to each other. OLD_CLUSTER_SECRET may be there as well while the secret changes.
# Use it with TLS.
auth:
  existingSecret: ""

# A secret of type kubernetes.io/tls with ca.crt, as cert-manager makes it. HTTP, calls between members and gossip speak TLS then;
# the certificate must name the service (the release's full name).
tls:
  existingSecret: ""

clusterDomain: cluster.local

# The volume of each member: the log of what is not yet in the bucket, and copies of index files.
persistence:
  # false, for a try: a member that moves to another node has lost what was not in the bucket yet.
  enabled: true
  size: 20Gi
  # The cluster's default if empty.
  storageClass: ""

resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}
# The memory within which the garbage collector keeps a member (GOMEMLIMIT), such as 1800MiB; empty: nine tenths of limits.memory.
goMemLimit: ""

# The largest push as it comes, for the ingress and the gateway. It fits distributor.max_recv_msg_size, which is 100 MB.
maxBodySize: 100m

# A member that is asked to stop flushes what it holds into the bucket. This must be enough for it.
terminationGracePeriodSeconds: 300

# Members take their zone from the label topology.kubernetes.io/zone of their pod, which Kubernetes 1.35 and later copies from the
# node; older ones leave it empty, and copies are placed without regard to zones. With a zone, the two copies of a stream are in
# different ones.
zoneFromNode: true
# Spread over the zones of the cluster.
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway

# hard: two members never share a node. soft: if it can be helped.
antiAffinity: soft
# In the place of the rules that antiAffinity makes, if it is set.
affinity: {}
nodeSelector: {}
tolerations: []
podAnnotations: {}
priorityClassName: ""

serviceAccount:
  create: true
  name: ""
  # For roles of the cloud (IRSA, workload identity).
  annotations: {}

extraArgs: []
extraEnv: []
extraEnvFrom: []

# Files for the members, such as runtime_config.file with the limits of tenants, a private authority, or rules. Volumes, containers and
# objects may use .Values and .Release as config does.
extraVolumes: []
#  - name: overrides
#    configMap: {name: logs-overrides}
extraVolumeMounts: []
#  - {name: overrides, mountPath: /etc/logstore-overrides}
# Containers beside each member, and before it.
extraContainers: []
initContainers: []
# Whole objects that are installed with the release. A change of a ConfigMap or Secret among them restarts the pods that use it.
extraObjects: []

service:
  type: ClusterIP
  annotations: {}

# Members receive syslog behind a service of its own: UDP and TCP on port 514, and with tls.existingSecret TLS on port 6514. Plain syslog
# has no authentication. tenant is required with multiTenant.
syslog:
  enabled: false
  tenant: ""
  serviceType: ClusterIP
  annotations: {}

ingress:
  enabled: false
  className: ""
  host: logs.example.com
  # In the place of host, if there are several.
  hosts: []
  # ingress-nginx is told maxBodySize; others need their own annotation for it.
  annotations: {}
  tlsSecret: ""

# An nginx before the members: it asks the next one when a member does not answer. It is not needed: every member answers
# everything, and clients try again.
gateway:
  enabled: false
  replicas: 2
  image: nginx:1.28-alpine
  # The DNS server of the cluster, by which the gateway finds members that come and go.
  resolver: kube-dns.kube-system.svc.cluster.local
  resources:
    requests: {cpu: 50m, memory: 32Mi}

# Readers answer queries and take no pushes (-target=read). They have no volume and no streams, so they may come and go at any time.
# The gateway and the ingress send queries to them. All that is not set here is as for members.
readers:
  enabled: false
  replicas: 2
  # Those of the members if empty.
  resources: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  # Nine tenths of the limit of memory if empty.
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
  # With auth.existingSecret above, /metrics is for users with the scope metrics: who Prometheus is there, by password, by token,
  # or by a client certificate (tls.clientSecret below). The secrets are in the release's namespace.
  basicAuth:
    existingSecret: ""
    usernameKey: username
    passwordKey: password
  bearer:
    existingSecret: ""
    key: token
  # With tls.existingSecret above, Prometheus asks by https and trusts the authority in that secret. enabled is for a store that
  # speaks TLS by a configuration of your own.
  tls:
    enabled: false
    caSecret: ""
    caKey: ca.crt
    # The release's full name if empty.
    serverName: ""
    # A secret of type kubernetes.io/tls to show to the store.
    clientSecret: ""
    insecureSkipVerify: false
  # More of the endpoint, or something else of it, such as relabelings, scrapeTimeout or oauth2.
  endpoint: {}
prometheusRule:
  enabled: false
  labels: {}

# Members hold state, so adding some is cheap and removing some means a flush: scale down slowly, by one, and never below two.
autoscaling:
  enabled: false
  minReplicas: 3
  maxReplicas: 9
  targetCPU: 70

# Lets only members reach the ports of gossip and gRPC. Whoever reaches those can read and write everything.
networkPolicy:
  enabled: false
