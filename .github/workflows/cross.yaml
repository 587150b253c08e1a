name: cross

on: [push, pull_request]

permissions:
  contents: read

jobs:
  cross:
    uses: ./.github/workflows/make.yaml
    with:
      command: make cross
