{{- if .Values.gateway.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "logstore.fullname" . }}-gateway
  labels: {{- include "logstore.labels" . | nindent 4 }}
data:
  nginx.conf: |
    {{- include "logstore.nginx" . | nindent 4 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "logstore.fullname" . }}-gateway
  labels: {{- include "logstore.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.gateway.replicas }}
  selector:
    matchLabels: {app.kubernetes.io/name: {{ .Chart.Name }}-gateway, app.kubernetes.io/instance: {{ .Release.Name }}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: {{ .Chart.Name }}-gateway, app.kubernetes.io/instance: {{ .Release.Name }}}
      annotations:
        checksum/config: {{ include "logstore.nginx" . | sha256sum }}
    spec:
      automountServiceAccountToken: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: {{ .Chart.Name }}-gateway, app.kubernetes.io/instance: {{ .Release.Name }}}
      securityContext: {runAsNonRoot: true, runAsUser: 101, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: nginx
          image: {{ .Values.gateway.image }}
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /healthz, port: http}}
          resources: {{- toYaml .Values.gateway.resources | nindent 12 }}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: config, mountPath: /etc/nginx/nginx.conf, subPath: nginx.conf}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tls.existingSecret }}
            - {name: tls, mountPath: /etc/logstore-tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ include "logstore.fullname" . }}-gateway}}
        - {name: tmp, emptyDir: {}}
        {{- with .Values.tls.existingSecret }}
        # The members' certificates, without their key.
        - name: tls
          secret: {secretName: {{ . }}, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "logstore.fullname" . }}-gateway
  labels:
    {{- include "logstore.labels" . | nindent 4 }}
    app.kubernetes.io/component: gateway
spec:
  selector: {app.kubernetes.io/name: {{ .Chart.Name }}-gateway, app.kubernetes.io/instance: {{ .Release.Name }}}
  ports: [{name: http, port: 80, targetPort: http}]
{{- end }}
