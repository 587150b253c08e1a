apiVersion: v1
kind: Service
metadata:
  name: {{ include "logstore.fullname" . }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
  {{- with merge (dict) (.Values.service.annotations | default dict) (include "logstore.serviceAnnotations" . | fromYaml) }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "logstore.selector" . | nindent 4 }}
  ports:
    - {name: http, port: 3100, targetPort: http{{ if include "logstore.ingressToTLS" . }}, appProtocol: https{{ end }}}
---
# Members find each other here: headless, and with those that are not ready, since nobody is ready before it joined.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "logstore.fullname" . }}-gossip
  labels: {{- include "logstore.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "logstore.selector" . | nindent 4 }}
  ports:
    - {name: gossip-tcp, port: 7946, targetPort: gossip-tcp}
    - {name: gossip-udp, port: 7946, targetPort: gossip-udp, protocol: UDP}
    - {name: grpc, port: 9095, targetPort: grpc}
