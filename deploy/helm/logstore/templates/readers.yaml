{{- if include "logstore.readers" . }}
{{- $name := print (include "logstore.fullname" .) "-read" }}
{{- /* An upgrade with --reuse-values has only the values of readers that it sets. */}}
{{- $readers := deepCopy .Values.readers }}
{{- range $key := list "resources" "nodeSelector" "tolerations" "affinity" }}
{{- $_ := set $readers $key (get $readers $key | default (get $.Values $key)) }}
{{- end }}
{{- $scaling := merge ($readers.autoscaling | default dict) (dict "minReplicas" 2 "maxReplicas" 10 "targetCPU" 70) }}
{{- $replicas := toString (dig "replicas" 2 $readers) }}
{{- if $scaling.enabled }}
{{- $replicas = include "logstore.scaledReplicas" (dict "root" . "kind" "Deployment" "name" $name "least" $scaling.minReplicas) }}
{{- end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
spec:
  {{- with $replicas }}
  replicas: {{ . }}
  {{- end }}
  selector:
    matchLabels: {{- include "logstore.readerSelector" . | nindent 6 }}
  template:
    {{- include "logstore.pod" (dict "root" . "readers" $readers) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
  {{- with include "logstore.serviceAnnotations" . }}
  annotations: {{- . | nindent 4 }}
  {{- end }}
spec:
  selector: {{- include "logstore.readerSelector" . | nindent 4 }}
  ports:
    - {name: http, port: 3100, targetPort: http{{ if include "logstore.ingressToTLS" . }}, appProtocol: https{{ end }}}
{{- if $scaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: {{ $name }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ $name }}}
  minReplicas: {{ $scaling.minReplicas }}
  maxReplicas: {{ $scaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ $scaling.targetCPU }}}
{{- end }}
{{- end }}
