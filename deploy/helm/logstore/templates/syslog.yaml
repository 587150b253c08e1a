{{- if (.Values.syslog).enabled }}
{{- $type := .Values.syslog.serviceType | default "ClusterIP" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "logstore.fullname" . }}-syslog
  labels: {{- include "logstore.labels" . | nindent 4 }}
  {{- with .Values.syslog.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- if ne $type "ClusterIP" }}
  # The members see the addresses of the senders, which become the label host of messages that name none.
  externalTrafficPolicy: Local
  {{- end }}
  # One member gets all messages of a sender, and keeps them in order.
  sessionAffinity: ClientIP
  selector: {{- include "logstore.selector" . | nindent 4 }}
  ports:
    - {name: syslog-udp, port: 514, targetPort: syslog-udp, protocol: UDP}
    - {name: syslog-tcp, port: 514, targetPort: syslog-tcp}
    {{- if .Values.tls.existingSecret }}
    - {name: syslog-tls, port: 6514, targetPort: syslog-tls}
    {{- end }}
{{- end }}
