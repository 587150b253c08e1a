# Services that were written for Loki's image, for scripts/compose-test.sh.
x-loki: &loki
  image: logstore:latest
  pull_policy: never
  network_mode: none
  command: -config.file=/etc/loki/loki.yaml
  volumes: ["./loki.yaml:/etc/loki/loki.yaml:ro"]

services:
  own-check:
    <<: *loki
    user: "1000"
    healthcheck:
      test: [CMD, /usr/bin/loki, -health, "-health.url=http://localhost:3200/ready"]
      interval: 2s
      retries: 30
  root:
    <<: *loki
    user: root
  read-only:
    <<: *loki
    user: nobody:nogroup
    init: true
    read_only: true
    tmpfs: [/tmp/loki]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
  manual:
    <<: *loki
    user: loki
