{{- $policy := include "logstore.podManagementPolicy" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "logstore.fullname" . }}
  labels: {{- include "logstore.labels" . | nindent 4 }}
spec:
  {{- with include "logstore.memberReplicas" . }}
  replicas: {{ . }}
  {{- end }}
  serviceName: {{ include "logstore.fullname" . }}-gossip
  # With OrderedReady an update stops no member while another is not ready. The policy of a StatefulSet cannot change.
  podManagementPolicy: {{ $policy }}
  # An update goes on to the next member when this one has been seen as ready by the others.
  minReadySeconds: 15
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels: {{- include "logstore.selector" . | nindent 6 }}
  template:
    {{- include "logstore.pod" (dict "root" . "parallel" (eq $policy "Parallel")) }}
  {{- if include "logstore.persistent" . }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
  {{- end }}
