{{/* The configuration of the gateway. */}}
{{- define "logstore.nginx" -}}
{{- $scheme := include "logstore.scheme" . | lower -}}
worker_processes auto;
pid /tmp/nginx.pid;
error_log /dev/stderr warn;
events { worker_connections 4096; }
http {
  client_body_temp_path /tmp/body; proxy_temp_path /tmp/proxy; fastcgi_temp_path /tmp/f; uwsgi_temp_path /tmp/u; scgi_temp_path /tmp/s;
  access_log off;
  client_max_body_size {{ .Values.maxBodySize | default "100m" }};
  resolver {{ .Values.gateway.resolver }} valid=5s;
  map $http_upgrade $connection_upgrade { default upgrade; '' ''; }
  server {
    listen 8080;
    # A variable makes nginx ask for the addresses of the members while it runs, and try one after the other.
    set $members {{ include "logstore.gossip" . }};
    {{- if .Values.tls.existingSecret }}
    proxy_ssl_verify on;
    proxy_ssl_name {{ include "logstore.fullname" . }};
    proxy_ssl_server_name on;
    proxy_ssl_trusted_certificate /etc/logstore-tls/ca.crt;
    {{- end }}
    proxy_http_version 1.1;
    proxy_set_header Host $http_host;
    proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    # A client of HTTP/1.0 cannot see that an export was cut short, so members must know of it.
    proxy_set_header Via "$server_protocol nginx";
    proxy_set_header Upgrade $http_upgrade;
    proxy_set_header Connection $connection_upgrade;
    proxy_buffering off;
    proxy_connect_timeout 2s;
    proxy_read_timeout 3600s;
    # 504 is not listed: it says that a query took too long, which it would at every member.
    proxy_next_upstream error timeout http_502 http_503 non_idempotent;
    # A query goes to another member only in its first seconds, so one that has run for long is not run again.
    proxy_next_upstream_timeout 5s;

    location = /healthz { return 200; }
    # A push that a member refuses for a moment, or does not answer, is taken by another; entries that come twice count once.
    location ~ (/push|/v1/logs)$ {
      proxy_pass {{ $scheme }}://$members:3100;
      proxy_next_upstream_timeout 0;
    }
    {{- if include "logstore.readers" . }}
    location ~ ^({{ include "logstore.readPaths" . | replace " " "|" }})(/|$) {
      set $readers {{ include "logstore.fullname" . }}-read.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }};
      proxy_pass {{ $scheme }}://$readers:3100;
      error_page 502 504 = @members;
    }
    # Members answer a query that has reached no reader. They are spared a query over which a reader has died.
    location @members {
      if ($upstream_connect_time ~ [0-9]) { return 502; }
      proxy_pass {{ $scheme }}://$members:3100;
    }
    {{- end }}
    location / {
      proxy_pass {{ $scheme }}://$members:3100;
    }
  }
}
{{- end -}}
