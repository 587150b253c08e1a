{{- if (.Values.shipper).enabled }}
{{- $shipper := .Values.shipper }}
{{- $name := include "logstore.fullname" . }}
{{- $role := printf "logstore-events:%s:%s" .Release.Namespace .Release.Name }}
{{- if and .Values.auth.existingSecret (not $shipper.existingSecret) }}
{{- fail "shipper: pushes are guarded by auth.existingSecret: set shipper.existingSecret to a Secret with the token, or the username and password, of a user with the scope write" }}
{{- end }}
{{- if and (or .Values.multiTenant (include "logstore.config" . | fromYaml).auth_enabled) (not $shipper.tenant) }}
{{- fail "shipper: the store has tenants: set shipper.tenant to the one that gets the cluster's logs" }}
{{- end }}
{{- if eq (toString ((include "logstore.config" . | fromYaml).limits_config).unordered_writes) "false" }}
{{- fail "shipper: two commands write to each stream, so the store would refuse lines: remove limits_config.unordered_writes" }}
{{- end }}
{{- range $part := list "shipper" "events" }}
{{- $follows := eq $part "shipper" }}
{{- $labels := dict "app.kubernetes.io/name" (print $.Chart.Name "-" $part) "app.kubernetes.io/instance" $.Release.Name | toJson }}
---
apiVersion: apps/v1
kind: {{ ternary "DaemonSet" "Deployment" $follows }}
metadata: {name: {{ $name }}-{{ $part }}, namespace: {{ $.Release.Namespace | quote }}, labels: {{ $labels }}}
spec:
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata: {labels: {{ $labels }}}
    spec:
      nodeSelector: {kubernetes.io/os: linux}
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets: {{ toJson . }}
      {{- end }}
      {{- if $follows }}
      automountServiceAccountToken: false
      # The kubelet evicts pods of any lower class when the node runs short, which is when its logs matter most.
      priorityClassName: {{ $shipper.priorityClassName | default "system-node-critical" }}
      tolerations: [{operator: Exists}]
      # A shipper that stops during an outage copies the unread lines of deleted pods.
      terminationGracePeriodSeconds: 60
      # Only root may read the pods' files.
      securityContext: {runAsUser: 0, seccompProfile: {type: RuntimeDefault}}
      {{- else }}
      serviceAccountName: {{ $name }}-events
      tolerations: {{ toJson $.Values.tolerations }}
      securityContext: {runAsNonRoot: true, runAsUser: 10001, seccompProfile: {type: RuntimeDefault}}
      {{- end }}
      containers:
        - name: push
          image: "{{ $.Values.image.repository }}:{{ $.Values.image.tag | default $.Chart.AppVersion }}"
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          {{- $args := ternary (list "-follow" "-node=$(NODE)" "-positions=/positions/positions.json" "/var/log/pods") (list "-kubernetes-events") $follows }}
          args: {{ concat (list "push" "-listen=:9100") ($shipper.extraArgs | default list) $args | toJson }}
          env:
            - {name: LOKI_ADDR, value: "{{ include "logstore.scheme" $ | lower }}://{{ $name }}:3100"}
            - {name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- with $shipper.tenant }}
            - {name: LOKI_ORG_ID, value: {{ quote . }}}
            {{- end }}
            {{- with $shipper.existingSecret }}
            - {name: LOKI_BEARER_TOKEN, valueFrom: {secretKeyRef: {name: {{ . }}, key: token, optional: true}}}
            - {name: LOKI_USERNAME, valueFrom: {secretKeyRef: {name: {{ . }}, key: username, optional: true}}}
            - {name: LOKI_PASSWORD, valueFrom: {secretKeyRef: {name: {{ . }}, key: password, optional: true}}}
            {{- end }}
            {{- if $.Values.tls.existingSecret }}
            - {name: LOKI_CA_CERT_PATH, value: /etc/logstore-tls/ca.crt}
            {{- end }}
          ports: [{name: push-metrics, containerPort: 9100}]
          resources: {{ $shipper.resources | default (dict "requests" (dict "cpu" (ternary "200m" "10m" $follows) "memory" (ternary "128Mi" "64Mi" $follows))) | toJson }}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            {{- if $follows }}
            - {name: pods, mountPath: /var/log/pods, readOnly: true}
            - {name: docker, mountPath: /var/lib/docker/containers, readOnly: true}
            - {name: positions, mountPath: /positions}
            {{- end }}
            {{- if $.Values.tls.existingSecret }}
            - {name: ca, mountPath: /etc/logstore-tls, readOnly: true}
            {{- end }}
      volumes:
        {{- if $follows }}
        - {name: pods, hostPath: {path: /var/log/pods}}
        # With Docker as the runtime, the pods' files are links to here.
        - {name: docker, hostPath: {path: /var/lib/docker/containers}}
        {{- $positions := printf "/var/lib/logstore-shipper/%s/%s" $.Release.Namespace $.Release.Name }}
        - {name: positions, hostPath: {path: {{ $shipper.positionsDirectory | default $positions }}, type: DirectoryOrCreate}}
        {{- end }}
        {{- with $.Values.tls.existingSecret }}
        - {name: ca, secret: {secretName: {{ . }}, items: [{key: ca.crt, path: ca.crt}]}}
        {{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: {{ $name }}-events, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: {{ quote $role }}}
rules: [{apiGroups: [""], resources: [pods, events], verbs: [list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ quote $role }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}-events, namespace: {{ .Release.Namespace | quote }}}]
{{- if .Values.serviceMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: {{ $name }}-shipper, labels: {{ toJson .Values.serviceMonitor.labels }}}
spec:
  selector:
    matchLabels: {app.kubernetes.io/instance: {{ quote .Release.Name }}}
    matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [{{ .Chart.Name }}-shipper, {{ .Chart.Name }}-events]}]
  podMetricsEndpoints: [{port: push-metrics, interval: {{ .Values.serviceMonitor.interval }}}]
{{- end }}
{{- end }}
