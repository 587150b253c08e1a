# A tag such as v1.2.3 starts the workflow release, which runs: IMAGE=registry/name make release
# To try it out without publishing: make release-snapshot
version: 2
project_name: logstore

# The packages for Debian and Fedora are those of make package.
before:
  hooks:
    - rm -rf bin/packages bin/documents
    - scripts/documents.sh bin/documents LICENSE deploy/logstore.yaml deploy/monitoring/dashboards
    - scripts/package.sh {{ .Version }} bin/packages amd64 arm64

release:
  prerelease: auto
  extra_files: &packages
    - glob: bin/packages/*.deb
    - glob: bin/packages/*.rpm

builds:
  - id: logstore
    main: ./cmd/logstore
    binary: logstore
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags:
      - -s -w
      - -X main.version={{ .Version }} -X main.revision={{ .ShortCommit }} -X main.branch={{ .Branch }}
      - -X main.buildDate={{ .CommitDate }} -X main.buildUser=goreleaser
    # The time of the commit, so that the same source gives the same bytes.
    mod_timestamp: "{{ .CommitTimestamp }}"
    goos: [linux, darwin]
    goarch: [amd64, arm64]
    hooks:
      post: scripts/notices.sh {{ .Path }} dist/notices/{{ .Os }}_{{ .Arch }}/THIRD-PARTY-NOTICES

archives:
  - formats: [tar.gz]
    name_template: "{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    files:
      - {src: "dist/notices/{{ .Os }}_{{ .Arch }}/THIRD-PARTY-NOTICES", strip_parent: true}
      - {src: bin/documents, dst: .}

checksum:
  name_template: checksums.txt
  extra_files: *packages

# What each archive is made of, in the format of CycloneDX, read from the binaries by syft.
sboms:
  - artifacts: archive
    documents: ["{{ .ArtifactName }}.cdx.json"]
    args: ["$artifact", "--output", "cyclonedx-json=$document", "--enrich", "all"]

# One image for both processors; its binary is the archive's. What it is made of is attached to it.
dockers_v2:
  - id: logstore
    dockerfile: Dockerfile
    build_args: {PREBUILT: "1"}
    extra_files: [go.mod, go.sum, LICENSE, scripts/image.sh, scripts/notices.sh, pkg/api/ui/dist/assets/licences.txt, deploy/local-config.yaml]
    platforms: [linux/amd64, linux/arm64]
    images: ["{{ .Env.IMAGE }}"]
    # A pre-release is not the latest.
    tags: ["{{ .Version }}", "{{ if not .Prerelease }}latest{{ end }}"]
    labels:
      org.opencontainers.image.title: logstore
      org.opencontainers.image.version: "{{ .Version }}"
      org.opencontainers.image.revision: "{{ .FullCommit }}"
      org.opencontainers.image.created: "{{ .CommitDate }}"
      org.opencontainers.image.licenses: Apache-2.0
    sbom: true

snapshot:
  version_template: "{{ incpatch .Version }}-next"

changelog:
  sort: asc
  filters:
    exclude: ["^integration", "^docs:"]
