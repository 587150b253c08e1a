# The suites that take too long for each push, and the check whose result changes without a commit.
name: scheduled

on:
  schedule:
    - cron: "17 3 * * 1,4"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    uses: ./.github/workflows/make.yaml
    with:
      command: make tools soak MODELTIME=1h
      minutes: 360
  deploy-test:
    uses: ./.github/workflows/make.yaml
    with:
      command: make tools deploy-test DOCKER=1
      micromamba: true
  planted-bugs:
    uses: ./.github/workflows/make.yaml
    with:
      command: make planted-bugs
  govulncheck:
    uses: ./.github/workflows/make.yaml
    with:
      command: make govulncheck
