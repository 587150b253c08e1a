#!/usr/bin/env bash
# Lints and tests the packages that differ from a commit, by default from where the branch left main: check.sh [COMMIT]
set -euo pipefail
cd "$(dirname "$0")/.."
base=${1:-$(git merge-base HEAD origin/main 2>/dev/null || git merge-base HEAD main 2>/dev/null || echo HEAD)}
mapfile -t packages < <(
  { git diff --name-only "$base" -- '*.go'; git ls-files --others --exclude-standard -- '*.go'; } |
    grep -E '^(cmd|pkg|internal)/' | grep -v /testdata/ | xargs -r -n 1 dirname | sort -u | while read -r dir; do
      compgen -G "$dir/*.go" >/dev/null && echo "./$dir"
    done
)
if [[ ${#packages[@]} -eq 0 ]]; then
  echo "no package differs from $(git rev-parse --short "$base")"
  exit 0
fi
echo "checking ${packages[*]}"
files=$(gofmt -l "${packages[@]}")
[[ -z $files ]] || { echo "$files"; echo "gofmt the files above"; exit 1; }
[[ -x bin/golangci-lint ]] || ./scripts/install-test-tools.sh
bin/golangci-lint run "${packages[@]}"
go test -count=1 -vet=off -ldflags=-w "${packages[@]}"
