{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "logstore.serviceAccount" . }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "logstore.fullname" . }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.podDisruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{- include "logstore.selector" . | nindent 6 }}
{{- end }}
{{- if .Values.autoscaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ include "logstore.fullname" . }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ include "logstore.fullname" . }}}
  minReplicas: {{ max 2 (int .Values.autoscaling.minReplicas) }}
  maxReplicas: {{ .Values.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ .Values.autoscaling.targetCPU }}}
  behavior:
    # A member that goes flushes first; the next one must not go before the ring has settled.
    scaleDown:
      stabilizationWindowSeconds: 1800
      policies:
        - {type: Pods, value: 1, periodSeconds: 600}
{{- end }}
{{- if .Values.networkPolicy.enabled }}
---
# HTTP is open to whom the cluster lets in; gossip and calls between members are among members and readers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "logstore.fullname" . }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
spec:
  {{- $names := list .Chart.Name (print .Chart.Name "-read") }}
  {{- $pods := dict "matchLabels" (dict "app.kubernetes.io/instance" .Release.Name) }}
  {{- $_ := set $pods "matchExpressions" (list (dict "key" "app.kubernetes.io/name" "operator" "In" "values" $names)) }}
  podSelector: {{- toYaml $pods | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: http}]
    {{- if (.Values.syslog).enabled }}
    - ports: [{port: syslog-udp, protocol: UDP}, {port: syslog-tcp}, {port: syslog-tls}]
    {{- end }}
    - ports: [{port: grpc}, {port: gossip-tcp}, {port: gossip-udp, protocol: UDP}]
      from:
        - podSelector: {{- toYaml $pods | nindent 12 }}
{{- end }}
