# All that can be added: limits of tenants, a private authority for the bucket, a container beside each member.
s3: {existingSecret: only-the-keys, endpoint: "https://s3.example.com", bucket: company-logs, region: eu-central-1}
persistence: {enabled: false}
extraVolumes:
  - {name: overrides, configMap: {name: "{{ .Release.Name }}-overrides"}}
  - {name: authority, secret: {secretName: private-ca}}
extraVolumeMounts:
  - {name: overrides, mountPath: /etc/logstore-overrides}
  - {name: authority, mountPath: /etc/ssl/private-ca, readOnly: true}
extraEnv: [{name: SSL_CERT_DIR, value: "/etc/ssl/certs:/etc/ssl/private-ca"}]
extraArgs: ["-runtime-config.file=/etc/logstore-overrides/overrides.yaml"]
ingestRules: [{name: health, match: '{app="web"} |= "/healthz"', action: drop, keep: 0.01}]
extraContainers: [{name: shipper, image: "grafana/alloy:v1.5.0"}]
initContainers: [{name: wait, image: "busybox:1.37", command: ["true"]}]
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata: {name: "{{ .Release.Name }}-overrides"}
    data:
      overrides.yaml: |
        overrides: {acme: {retention_period: 48h}}
affinity:
  nodeAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]
ingress: {enabled: true, hosts: [logs.example.com, logs.internal], tlsSecret: logs-tls}
