{{/*
These helpers look at what runs in the cluster. helm install and helm upgrade see it. helm template does not, and
lookup then returns nothing, not even an empty list.
*/}}

{{/*
The policy of the StatefulSet. Kubernetes refuses to change it, and earlier versions of the chart set Parallel. So the
default is OrderedReady only where it is certain that no StatefulSet exists yet.
*/}}
{{- define "logstore.podManagementPolicy" -}}
{{- $policy := .Values.podManagementPolicy -}}
{{- if not $policy -}}
{{- $sets := lookup "apps/v1" "StatefulSet" .Release.Namespace "" -}}
{{- $policy = ternary "Parallel" "OrderedReady" (empty $sets) -}}
{{- range $sets.items -}}
{{- if eq .metadata.name (include "logstore.fullname" $) }}{{ $policy = .spec.podManagementPolicy }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $policy -}}
{{- end -}}

{{/*
The replicas of a workload under an autoscaler: as many as it has now. If the field were left out, an upgrade would
reset it to 1. A new workload gets the minimum, or as many as there are pods for it to adopt. The result is empty if the
cluster cannot be seen, as any number might then undo what the autoscaler has done.
*/}}
{{- define "logstore.scaledReplicas" -}}
{{- $namespace := .root.Release.Namespace -}}
{{- $running := lookup "apps/v1" .kind $namespace .name -}}
{{- if $running -}}
{{- $running.spec.replicas -}}
{{- else -}}
{{- with lookup "v1" "Pod" $namespace "" -}}
{{- $pods := 0 -}}
{{- range .items -}}
{{- if regexMatch (printf "^%s-[0-9]+$" $.name) .metadata.name }}{{ $pods = add1 $pods }}{{ end -}}
{{- end -}}
{{- max $pods $.least -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "logstore.memberReplicas" -}}
{{- if .Values.autoscaling.enabled -}}
{{- $least := max 2 (int .Values.autoscaling.minReplicas) -}}
{{- include "logstore.scaledReplicas" (dict "root" . "kind" "StatefulSet" "name" (include "logstore.fullname" .) "least" $least) -}}
{{- else -}}
{{- include "logstore.defaultReplicas" . }}{{ .Values.replicas -}}
{{- end -}}
{{- end -}}
