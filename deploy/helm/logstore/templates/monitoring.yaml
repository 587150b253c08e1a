{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "logstore.fullname" . }}
  labels:
    {{- include "logstore.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "logstore.selector" . | nindent 6 }}
    # The gateway would answer with the metrics of any member.
    matchExpressions: [{key: app.kubernetes.io/component, operator: NotIn, values: [gateway]}]
  endpoints:
    - {{ include "logstore.endpoint" . | indent 6 | trim }}
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "logstore.fullname" . }}
  labels:
    {{- include "logstore.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- .Files.Get "files/alerts.yaml" | nindent 2 }}
  {{- if (.Values.shipper).enabled }}{{ (.Files.Get "files/shipper-alerts.yaml" | fromYaml).groups | toYaml | nindent 4 }}{{ end }}
{{- end }}
