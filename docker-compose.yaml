# A cluster to try out: docker compose up, then Grafana at http://localhost:3000 and the API at http://localhost:3100.
# Three members behind a gateway share a bucket and the caches; a generator writes a log that Alloy ships. Only this machine reaches the ports.
# deploy/try has one store and Grafana alone.

x-member: &member
  image: logstore:latest
  # logstore-1 builds the image for all members, as several builds of one tag collide.
  pull_policy: never
  command: ["-config.file=/etc/logstore/logstore.yaml", "-config.expand-env=true"]
  environment:
    S3_URL: s3://logstore:logstore-secret@versitygw:7070/logstore-chunks
    S3_RULES_URL: s3://logstore:logstore-secret@versitygw:7070/logstore-rules
  depends_on:
    versitygw: {condition: service_started}
    redis: {condition: service_started}
  restart: unless-stopped
  stop_grace_period: 2m

services:
  logstore-1:
    <<: *member
    build: .
    hostname: logstore-1
    volumes: ["./deploy/logstore.yaml:/etc/logstore/logstore.yaml:ro", "logstore-1:/data"]
  logstore-2:
    <<: *member
    hostname: logstore-2
    volumes: ["./deploy/logstore.yaml:/etc/logstore/logstore.yaml:ro", "logstore-2:/data"]
  logstore-3:
    <<: *member
    hostname: logstore-3
    volumes: ["./deploy/logstore.yaml:/etc/logstore/logstore.yaml:ro", "logstore-3:/data"]

  gateway:
    image: nginx:1.28
    ports: ["127.0.0.1:3100:3100"]
    volumes: ["./deploy/nginx.conf:/etc/nginx/nginx.conf:ro"]
    depends_on: [logstore-1, logstore-2, logstore-3]
    restart: unless-stopped

  # Plain directories are buckets to it.
  buckets:
    image: busybox:1.37
    command: ["mkdir", "-p", "/buckets/logstore-chunks", "/buckets/logstore-rules"]
    volumes: ["buckets:/buckets"]
  versitygw:
    image: versity/versitygw:v1.8.0
    command: ["--port", ":7070", "--region", "us-east-1", "posix", "--sidecar", "/meta", "/buckets"]
    environment: {ROOT_ACCESS_KEY: logstore, ROOT_SECRET_KEY: logstore-secret}
    volumes: ["buckets:/buckets", "meta:/meta"]
    depends_on:
      buckets: {condition: service_completed_successfully}
    restart: unless-stopped

  redis:
    image: redis:7
    command: ["redis-server", "--save", "", "--maxmemory", "256mb", "--maxmemory-policy", "allkeys-lru"]
    restart: unless-stopped

  alertmanager:
    image: prom/alertmanager:v0.28.1
    command: ["--config.file=/etc/alertmanager/alertmanager.yml", "--storage.path=/alertmanager"]
    ports: ["127.0.0.1:9093:9093"]
    volumes: ["./deploy/alertmanager.yaml:/etc/alertmanager/alertmanager.yml:ro"]
    restart: unless-stopped

  prometheus:
    image: prom/prometheus:v3.5.0
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--web.enable-remote-write-receiver", "--storage.tsdb.path=/prometheus"]
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["./deploy/prometheus.yaml:/etc/prometheus/prometheus.yml:ro"]
    restart: unless-stopped

  generator:
    image: busybox:1.37
    command: ["sh", "/generate.sh", "/logs/app.log"]
    volumes: ["./deploy/generate.sh:/generate.sh:ro", "logs:/logs"]
    restart: unless-stopped
  alloy:
    image: grafana/alloy:v1.11.0
    command: ["run", "--disable-reporting", "--storage.path=/var/lib/alloy", "/etc/alloy/config.alloy"]
    # The volume alloy has the positions in the log, without which a new container sends all of it again.
    volumes: ["./deploy/config.alloy:/etc/alloy/config.alloy:ro", "logs:/logs:ro", "alloy:/var/lib/alloy"]
    depends_on: [gateway, generator]
    restart: unless-stopped

  grafana:
    image: grafana/grafana:12.2.0
    environment: {GF_AUTH_ANONYMOUS_ENABLED: "true", GF_AUTH_ANONYMOUS_ORG_ROLE: Editor, GF_ANALYTICS_REPORTING_ENABLED: "false"}
    ports: ["127.0.0.1:3000:3000"]
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/monitoring/dashboards:/var/lib/grafana/dashboards:ro
    depends_on: [gateway, prometheus]
    restart: unless-stopped

volumes:
  logstore-1:
  logstore-2:
  logstore-3:
  buckets:
  meta:
  logs:
  alloy:
