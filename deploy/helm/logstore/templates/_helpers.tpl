{{- define "logstore.fullname" -}}
{{- if contains .Chart.Name .Release.Name -}}{{ .Release.Name | trunc 52 | trimSuffix "-" }}{{- else -}}{{ printf "%s-%s" .Release.Name .Chart.Name | trunc 52 | trimSuffix "-" }}{{- end -}}
{{- end -}}

{{- define "logstore.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{- define "logstore.readerSelector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}-read
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end -}}

{{/* Whether there are readers. An upgrade with --reuse-values from a chart without readers has no such value. */}}
{{- define "logstore.readers" -}}
{{- if dig "enabled" false (.Values.readers | default dict) }}true{{ end -}}
{{- end -}}

{{/* The paths that go to readers, each with all paths below it, separated by spaces. */}}
{{- define "logstore.readPaths" -}}
{{- range list "query" "query_range" "labels" "label" "series" "index" "patterns" "tail" "detected_labels" "detected_fields" "detected_field" -}}
/loki/api/v1/{{ . }}{{ " " }}
{{- end -}}
/api/prom/query /api/prom/label /api/prom/series /api/prom/tail /logstore/api/v1/changed /logstore/api/v1/export /logstore/api/v1/search /logstore/api/v1/services /logstore/api/v1/nearest /mcp
{{- end -}}

{{/* Whether an ingress passes requests to pods that speak TLS. The gateway speaks plain HTTP. */}}
{{- define "logstore.ingressToTLS" -}}
{{- if and .Values.ingress.enabled .Values.tls.existingSecret (not .Values.gateway.enabled) }}true{{ end -}}
{{- end -}}

{{- define "logstore.serviceAnnotations" -}}
{{- if include "logstore.ingressToTLS" . }}traefik.ingress.kubernetes.io/service.serversscheme: https{{ end -}}
{{- end -}}

{{- define "logstore.labels" -}}
{{ include "logstore.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}

{{- define "logstore.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}{{ .Values.serviceAccount.name | default (include "logstore.fullname" .) }}{{- else -}}{{ .Values.serviceAccount.name | default "default" }}{{- end -}}
{{- end -}}

{{- define "logstore.secret" -}}
{{ .Values.s3.existingSecret | default (printf "%s-s3" (include "logstore.fullname" .)) }}
{{- end -}}

{{- define "logstore.gossip" -}}
{{ include "logstore.fullname" . }}-gossip.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "logstore.scheme" -}}
{{ if .Values.tls.existingSecret }}HTTPS{{ else }}HTTP{{ end }}
{{- end -}}

{{/* What Prometheus asks, with what it shows and trusts there. */}}
{{- define "logstore.endpoint" -}}
{{- $m := .Values.serviceMonitor -}}
{{- $e := dict "port" "http" "interval" $m.interval -}}
{{- if and $m.basicAuth.existingSecret $m.bearer.existingSecret -}}
{{- fail "serviceMonitor: only one of basicAuth and bearer can be used" -}}
{{- end -}}
{{- with $m.basicAuth -}}
{{- if .existingSecret -}}
{{- $_ := set $e "basicAuth" (dict "username" (dict "name" .existingSecret "key" .usernameKey) "password" (dict "name" .existingSecret "key" .passwordKey)) -}}
{{- end -}}
{{- end -}}
{{- with $m.bearer -}}
{{- if .existingSecret -}}
{{- $_ := set $e "authorization" (dict "type" "Bearer" "credentials" (dict "name" .existingSecret "key" .key)) -}}
{{- end -}}
{{- end -}}
{{- if or .Values.tls.existingSecret $m.tls.enabled -}}
{{- $t := dict "serverName" ($m.tls.serverName | default (include "logstore.fullname" .)) -}}
{{- if $m.tls.insecureSkipVerify -}}
{{- $_ := set $t "insecureSkipVerify" true -}}
{{- else -}}
{{- with $m.tls.caSecret | default .Values.tls.existingSecret -}}
{{- $_ := set $t "ca" (dict "secret" (dict "name" . "key" $m.tls.caKey)) -}}
{{- end -}}
{{- end -}}
{{- with $m.tls.clientSecret -}}
{{- $_ := set $t "cert" (dict "secret" (dict "name" . "key" "tls.crt")) -}}
{{- $_ := set $t "keySecret" (dict "name" . "key" "tls.key") -}}
{{- end -}}
{{- $_ := set $e "scheme" "https" -}}
{{- $_ := set $e "tlsConfig" $t -}}
{{- end -}}
{{- $e = mergeOverwrite $e (deepCopy $m.endpoint) -}}
{{- if and .Values.auth.existingSecret (not (or $e.basicAuth $e.authorization $e.oauth2 $e.bearerTokenSecret (and $e.tlsConfig (or $e.tlsConfig.cert $e.tlsConfig.certFile)))) -}}
{{- fail "serviceMonitor: /metrics is guarded by auth.existingSecret: set basicAuth, bearer or tls.clientSecret to the credentials of a user with the scope metrics" -}}
{{- end -}}
{{- toYaml $e -}}
{{- end -}}

{{/* Nine tenths of the limit of memory, in bytes, unless goMemLimit says otherwise; empty without a limit. */}}
{{- define "logstore.goMemLimit" -}}
{{- $limit := toString (dig "limits" "memory" "" .Values.resources) -}}
{{- if .Values.goMemLimit -}}
{{- .Values.goMemLimit -}}
{{- else if $limit -}}
{{- $unit := regexFind "[A-Za-z]*$" $limit -}}
{{- $units := dict "m" 1e-3 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 -}}
{{- if not (hasKey $units $unit) }}{{ fail (printf "resources.limits.memory: the unit of %s is not known" $limit) }}{{ end -}}
{{- mulf (float64 (trimSuffix $unit $limit)) (get $units $unit) 0.9 | int64 -}}
{{- end -}}
{{- end }}

{{/* The configuration, with extraConfig in it. */}}
{{- define "logstore.config" -}}
{{- include "logstore.defaultReplicas" . -}}
{{- $text := tpl .Values.config . -}}
{{- if .Values.extraConfig -}}
{{- /* What comes from the environment stays between quotes: it may hold anything. */ -}}
{{- $merged := mustMergeOverwrite (fromYaml $text) (deepCopy .Values.extraConfig) | toYaml -}}
{{- regexReplaceAll "(?m): (\\$\\{[^}]*\\})$" $merged ": '${1}'" -}}
{{- else -}}
{{- $text -}}
{{- end -}}
{{- end -}}

{{/* Fills in an empty value replicas, which the templates among the values read, too. */}}
{{- define "logstore.defaultReplicas" -}}
{{- if eq (toString .Values.replicas) "" -}}
{{- $_ := set .Values "replicas" (ternary 1 3 (eq (toString .Values.storage) "filesystem")) -}}
{{- end -}}
{{- end -}}

{{/* Refuses a directory as the store for anything but one member with a volume: other pods would not see its lines. */}}
{{- define "logstore.checkStorage" -}}
{{- if eq (toString .Values.storage) "filesystem" -}}
{{- if not (contains "filesystem" (include "logstore.config" .)) -}}
{{- fail "storage is filesystem, but config does not use it: remove storage, or your own config" -}}
{{- else if or (gt (int .Values.replicas) 1) (include "logstore.readers" .) .Values.autoscaling.enabled (not (include "logstore.persistent" .)) -}}
{{- fail "storage: filesystem is for one member on its volume: for more replicas, readers, autoscaling or no persistence, use storage: s3" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Whether members have volumes. An upgrade with --reuse-values from a chart without this value has none, and its members have volumes. */}}
{{- define "logstore.persistent" -}}
{{- if ne (toString .Values.persistence.enabled) "false" }}true{{ end -}}
{{- end -}}

{{/*
Refuses a value that is neither in files/values.txt nor of use, as it is probably misspelt. Those of your own may begin with x-, as YAML anchors
do, or be used as .Values in config and the other templates among the values.
*/}}
{{- define "logstore.checkValues" -}}
{{- $known := .root.Files.Get "files/values.txt" | splitList "\n" -}}
{{- $v := .root.Values -}}
{{- $used := list $v.config $v.extraObjects $v.extraVolumes $v.extraContainers $v.initContainers | toYaml -}}
{{- range $key, $value := .values -}}
{{- $path := print $.at $key -}}
{{- if has $path $known -}}
{{- if and (kindIs "map" $value) (regexMatch (printf "(?m)^%s\\." (regexQuoteMeta $path)) (join "\n" $known)) -}}
{{- include "logstore.checkValues" (dict "values" $value "at" (print $path ".") "root" $.root) -}}
{{- end -}}
{{- else if not (or (hasPrefix "x-" $key) (regexMatch (printf "[.\"]%s\\b" (regexQuoteMeta $key)) $used)) -}}
{{- fail (printf "the value %s is not known, and config does not use it: see values.yaml for the valid names, or begin a custom name with x-" $path) -}}
{{- end -}}
{{- end -}}
{{- end -}}
