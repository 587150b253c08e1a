{{- include "logstore.checkValues" (dict "values" .Values "at" "" "root" .) }}
{{- include "logstore.checkRetention" . }}
{{- include "logstore.checkStorage" . }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "logstore.fullname" . }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
data:
  loki.yaml: |
    {{- include "logstore.config" . | nindent 4 }}
  {{- with .Values.ingestRules }}
  ingest-rules.yaml: |
    {{- dict "rules" . | toYaml | nindent 4 }}
  {{- end }}
---
{{- if .Values.s3.existingSecret }}
# What the secret says of the bucket comes before this.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "logstore.fullname" . }}-s3
  labels: {{- include "logstore.labels" . | nindent 4 }}
data:
  {{- include "logstore.bucketEnv" . | nindent 2 }}
{{- else }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "logstore.secret" . }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
type: Opaque
stringData:
  {{- include "logstore.bucketEnv" . | nindent 2 }}
{{- end }}
