{{/* A duration, such as 31d or 1h30m, in whole seconds. */}}
{{- define "logstore.seconds" -}}
{{- $units := dict "s" 1 "m" 60 "h" 3600 "d" 86400 "w" 604800 "y" 31536000 -}}
{{- $sum := 0.0 -}}
{{- range regexFindAll "[0-9.]+[a-z]+" (toString .) -1 -}}
{{- $unit := regexFind "[a-z]+" . -}}
{{- $sum = addf $sum (mulf (trimSuffix $unit .) (get $units $unit | default 0)) -}}
{{- end -}}
{{- int64 $sum -}}
{{- end -}}

{{/* Refuses a retention_period of extraConfig that has no effect, or that deletes lines earlier than retention says. */}}
{{- define "logstore.checkRetention" -}}
{{- $key := "extraConfig.limits_config.retention_period" -}}
{{- $period := toString (((.Values.extraConfig).limits_config).retention_period | default "0s") -}}
{{- $seconds := include "logstore.seconds" $period | int64 -}}
{{- $fromEnvironment := contains "$" $period -}}
{{- if or $seconds $fromEnvironment -}}
{{- $enabled := ((include "logstore.config" . | fromYaml).compactor).retention_enabled -}}
{{- $enabledByFlag := regexMatch "-compactor\\.retention-enabled(=true)?( |$)" (join " " .Values.extraArgs) -}}
{{- if not (or $enabled $enabledByFlag) -}}
{{- fail (printf "%s is %s, but nothing would expire, because compactor.retention_enabled is off: to delete older logs, move it to the value retention; to keep them, remove it" $key $period) -}}
{{- end -}}
{{- $stated := include "logstore.seconds" .Values.retention | int64 -}}
{{- $mayShorten := or $fromEnvironment (not $stated) (lt $seconds $stated) -}}
{{- if and $mayShorten (not (has (toString .Values.retention) (list "0s" $period))) -}}
{{- fail (printf "%s is %s, which takes precedence, and may delete logs that retention (%v) would keep: remove it, and set only retention" $key $period .Values.retention) -}}
{{- end -}}
{{- end -}}
{{- end -}}
