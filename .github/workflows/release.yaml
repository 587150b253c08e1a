# Publishes a tag. The repository's variable IMAGE names the image, with its registry. The secrets REGISTRY_USER and
# REGISTRY_PASSWORD are needed only for a registry that does not accept the token of the workflow.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/make.yaml
    with:
      command: .ci/run
  release:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    env:
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
          cache: false
      - uses: docker/setup-buildx-action@v3
      - uses: anchore/sbom-action/download-syft@v0
      - name: Log in to the registry
        run: |
          : "${IMAGE:?set the variable IMAGE of the repository to REGISTRY/NAME}"
          docker login "${IMAGE%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER || github.actor }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
      - run: make release
        env:
          GITHUB_TOKEN: ${{ github.token }}
