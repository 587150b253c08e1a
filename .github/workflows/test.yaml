name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  quick:
    uses: ./.github/workflows/make.yaml
    with:
      command: make test
  test:
    strategy:
      fail-fast: false
      matrix:
        # race skips the long tests that unit and comparisons run, so the three share a job.
        parts:
          - lint deploy-check model
          - integration-serial
          - integration-parallel
          - comparisons unit race
    uses: ./.github/workflows/make.yaml
    with:
      command: .ci/run ${{ matrix.parts }}
  arm64:
    uses: ./.github/workflows/make.yaml
    with:
      command: .ci/run unit
      runner: ubuntu-24.04-arm
  macos:
    runs-on: macos-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true
      - run: brew install redis memcached
      # Some tests need Linux, so skips are allowed here.
      - run: env -u CI make test-all PARTS=unit
