# What the packages for Debian, Fedora and their kin have in them. scripts/package.sh fills in the variables.
name: logstore
arch: ${ARCH}
platform: linux
version: ${VERSION}
section: admin
priority: optional
maintainer: logstore maintainers <maintainers@localhost>
description: |
  A drop-in replacement for Grafana Loki.
  It takes pushes of promtail, Alloy, Fluent Bit, Vector and OTLP, and answers LogQL.
license: Apache-2.0
depends: []
recommends: [ca-certificates]
contents:
  - {src: "${STAGE}/logstore", dst: /usr/bin/logstore, expand: true, file_info: {mode: 0755}}
  # postinstall.sh copies the configuration to /etc once. An upgrade would replace a packaged file that nobody has edited.
  - {src: deploy/package/logstore.yaml, dst: /usr/share/logstore/logstore.yaml, file_info: {mode: 0644}}
  - {dst: /etc/logstore, type: dir, file_info: {mode: 0755}}
  # Earlier releases packaged the file, and rpm would remove it with them.
  - {dst: /etc/logstore/logstore.yaml, type: ghost, packager: rpm, file_info: {mode: 0640, group: logstore}}
  - {src: deploy/package/logstore.service, dst: /usr/lib/systemd/system/logstore.service, file_info: {mode: 0644}}
  - {src: deploy/package/logstore-push.service, dst: /usr/lib/systemd/system/logstore-push.service, file_info: {mode: 0644}}
  - {src: deploy/package/logstore-push.env, dst: /etc/default/logstore-push, type: config|noreplace, file_info: {mode: 0600}}
  - {dst: /var/lib/logstore, type: dir, file_info: {mode: 0750, owner: logstore, group: logstore}}
  - {src: "${STAGE}/logstore.1.gz", dst: /usr/share/man/man1/logstore.1.gz, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/completion.bash", dst: /usr/share/bash-completion/completions/logstore, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/completion.zsh", dst: /usr/share/zsh/vendor-completions/_logstore, expand: true, file_info: {mode: 0644}}
  - {src: "${STAGE}/completion.fish", dst: /usr/share/fish/vendor_completions.d/logstore.fish, expand: true, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/doc/logstore/copyright, file_info: {mode: 0644}}
  - {src: "${STAGE}/THIRD-PARTY-NOTICES", dst: /usr/share/doc/logstore/THIRD-PARTY-NOTICES, expand: true, file_info: {mode: 0644}}
scripts:
  preinstall: deploy/package/preinstall.sh
  postinstall: deploy/package/postinstall.sh
  preremove: deploy/package/preremove.sh
  postremove: deploy/package/postremove.sh
