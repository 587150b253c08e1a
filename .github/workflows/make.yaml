# Runs one command on a machine that has all the rights that the tests need. The other workflows call it.
name: make

on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      runner:
        type: string
        default: ubuntu-latest
      minutes:
        type: number
        default: 90
      micromamba:
        description: Whether the command installs programs from conda-forge
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  run:
    name: ${{ inputs.command }}
    runs-on: ${{ inputs.runner }}
    timeout-minutes: ${{ inputs.minutes }}
    # make tools installs Debian's packages, and the tests create namespaces and mount disks. So they run as root, in a
    # privileged container. Ubuntu has Chromium only as a snap. Overlay mounts need a /tmp that is not an overlay itself.
    container:
      image: golang:1.27-bookworm
      # scripts/go-test.sh uses /dev/shm if it has 6 GB free and may hold programs, which --shm-size does not allow.
      options: --privileged --init --tmpfs /dev/shm:exec,size=8g
      volumes: [/tmp]
    steps:
      - uses: actions/checkout@v5
        with:
          # The linters compare scripts/old-files.txt with its earlier versions, and make soak builds earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - name: Let git read a checkout that belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # A cache cannot be changed once it is saved. So each commit saves its own, and starts from the newest one.
      - uses: actions/cache@v4
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
          key: go-${{ runner.arch }}-${{ inputs.command }}-${{ hashFiles('go.sum') }}-${{ github.sha }}
          restore-keys: |
            go-${{ runner.arch }}-${{ inputs.command }}-${{ hashFiles('go.sum') }}-
            go-${{ runner.arch }}-${{ inputs.command }}-
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - if: inputs.micromamba
        uses: mamba-org/setup-micromamba@v2
      - run: bash -c "$COMMAND"
        env:
          COMMAND: ${{ inputs.command }}
