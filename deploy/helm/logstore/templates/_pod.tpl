{{/*
The pod template of members and of readers, with the indentation that it has in its workload. The argument has the
chart's context as root, parallel for members that are managed in parallel, and the values of readers as readers.
*/}}
{{- define "logstore.pod" -}}
{{- $root := .root -}}
{{- $parallel := .parallel -}}
{{- $readers := .readers -}}
{{- $own := $readers | default $root.Values -}}
{{- $selector := include (ternary "logstore.selector" "logstore.readerSelector" (empty $readers)) $root -}}
{{- $syslog := and (not $readers) ($root.Values.syslog).enabled -}}
{{- with $root }}
    metadata:
      labels: {{- $selector | nindent 8 }}
      annotations:
        checksum/config: {{ include "logstore.podInputs" . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "logstore.serviceAccount" . }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: logstore
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - -config.file=/etc/logstore/loki.yaml
            - -config.expand-env=true
            - -ingester.lifecycler.ID=$(POD_NAME)
            {{- if .Values.zoneFromNode }}
            - -ingester.availability-zone=$(ZONE)
            {{- end }}
            {{- if $syslog }}
            - -logstore.syslog.listen-udp=:1514
            - -logstore.syslog.listen-tcp=:1514
            {{- if .Values.tls.existingSecret }}
            - -logstore.syslog.listen-tls=:6514
            {{- end }}
            {{- with .Values.syslog.tenant }}
            - {{ print "-logstore.syslog.tenant=" . | quote }}
            {{- end }}
            {{- end }}
            {{- if .Values.ingestRules }}
            - -logstore.ingest-rules.file=/etc/logstore/ingest-rules.yaml
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ . | quote }}
            {{- end }}
            {{- if $readers }}
            - -target=read
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- if .Values.zoneFromNode }}
            # Empty where the pod has no such label.
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            {{- with include "logstore.goMemLimit" (dict "Values" $own) }}
            # The garbage collector works harder before the limit of memory is met.
            - {name: GOMEMLIMIT, value: {{ . | quote }}}
            {{- end }}
            {{- with .Values.auth.existingSecret }}
            - name: CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: {{ . }}, key: CLUSTER_SECRET}}
            - name: OLD_CLUSTER_SECRET
              valueFrom: {secretKeyRef: {name: {{ . }}, key: OLD_CLUSTER_SECRET, optional: true}}
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          envFrom:
            {{- if .Values.s3.existingSecret }}
            - configMapRef: {name: {{ include "logstore.fullname" . }}-s3}
            {{- end }}
            - secretRef: {name: {{ include "logstore.secret" . }}}
            {{- with .Values.extraEnvFrom }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: http, containerPort: 3100}
            - {name: grpc, containerPort: 9095}
            - {name: gossip-tcp, containerPort: 7946}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            {{- if $syslog }}
            - {name: syslog-udp, containerPort: 1514, protocol: UDP}
            - {name: syslog-tcp, containerPort: 1514}
            {{- if .Values.tls.existingSecret }}
            - {name: syslog-tls, containerPort: 6514}
            {{- end }}
            {{- end }}
          # A member that replays its log, or has lost its bucket, is not ready, and a restart would not help it. So it is
          # restarted only when its port is closed.
          livenessProbe:
            tcpSocket: {port: http}
            initialDelaySeconds: 10
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: http, scheme: {{ include "logstore.scheme" . }}}
            periodSeconds: 5
            timeoutSeconds: 3
            {{- if $parallel }}
            # Before Kubernetes 1.34, an update with the policy Parallel ignores minReadySeconds. This waits as long.
            successThreshold: 4
            {{- end }}
          resources: {{- toYaml $own.resources | nindent 12 }}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/logstore}
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.tls.existingSecret }}
            - {name: tls, mountPath: /etc/logstore-tls, readOnly: true}
            {{- end }}
            {{- if .Values.auth.existingSecret }}
            - {name: auth, mountPath: /etc/logstore-auth, readOnly: true}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.extraContainers }}{{ tpl (toYaml .) $root | nindent 8 }}{{ end }}
      {{- with .Values.initContainers }}
      initContainers: {{- tpl (toYaml .) $root | nindent 8 }}
      {{- end }}
      affinity:
        {{- if $own.affinity }}
        {{- toYaml $own.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          {{- if eq ($own.antiAffinity | default "soft") "hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- $selector | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $selector | nindent 20 }}
          {{- end }}
        {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - labelSelector:
            matchLabels: {{- $selector | nindent 14 }}
          {{- toYaml . | nindent 10 }}
        {{- end }}
      {{- end }}
      {{- with $own.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $own.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      volumes:
        - name: config
          configMap: {name: {{ include "logstore.fullname" . }}}
        - name: tmp
          emptyDir: {}
        {{- if or $readers (not (include "logstore.persistent" .)) }}
        - name: data
          emptyDir: {}
        {{- end }}
        {{- with .Values.tls.existingSecret }}
        - name: tls
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
        {{- with .Values.auth.existingSecret }}
        - name: auth
          secret: {secretName: {{ . }}, defaultMode: 0440, items: [{key: users.yaml, path: users.yaml}]}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ tpl (toYaml .) $root | nindent 8 }}{{ end }}
{{- end }}
{{- end }}

{{/*
All that a pod reads from other objects of the release. Its checksum is in the pod template, so a change restarts the
pods. An extra object counts if it is a ConfigMap or Secret whose name the pod mentions.
*/}}
{{- define "logstore.podInputs" -}}
{{- $v := .Values -}}
{{ include "logstore.config" . }}
{{ include "logstore.bucketEnv" . }}
{{- $mentioned := tpl (list $v.extraVolumes $v.extraContainers $v.initContainers | toYaml) . -}}
{{- $secrets := list $v.s3.existingSecret $v.tls.existingSecret $v.auth.existingSecret -}}
{{- $mentioned = print $mentioned "\n" (list $v.extraEnv $v.extraEnvFrom $secrets | toYaml) -}}
{{- $words := regexSplit "[^A-Za-z0-9.-]+" $mentioned -1 -}}
{{- range $v.extraObjects -}}
{{- range regexSplit "(?m)^---" (tpl (ternary . (toYaml .) (kindIs "string" .)) $) -1 -}}
{{- $object := fromYaml . -}}
{{- if and (has $object.kind (list "ConfigMap" "Secret")) (has (dig "metadata" "name" "-" $object) $words) }}
{{ pick $object "data" "stringData" "binaryData" | toYaml }}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The variables that name the bucket. They have its keys unless an existing secret does. */}}
{{- define "logstore.bucketEnv" -}}
S3_ENDPOINT: {{ .Values.s3.endpoint | quote }}
S3_BUCKET: {{ .Values.s3.bucket | quote }}
S3_REGION: {{ .Values.s3.region | quote }}
{{- if not .Values.s3.existingSecret }}
S3_ACCESS_KEY: {{ .Values.s3.accessKey | quote }}
S3_SECRET_KEY: {{ .Values.s3.secretKey | quote }}
{{- end }}
{{- end -}}
