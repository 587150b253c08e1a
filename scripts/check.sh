#!/usr/bin/env bash
# Lints and tests what differs from a commit, by default from where the branch left main: check.sh [COMMIT]
set -euo pipefail
cd "$(dirname "$0")/.."
base=${1:-$(git merge-base HEAD origin/main 2>/dev/null || git merge-base HEAD main 2>/dev/null || echo HEAD)}
mapfile -t files < <(git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard)
if [[ ${#files[@]} -eq 0 ]]; then
  echo "no file differs from $(git rev-parse --short "$base")"
  exit 0
fi
mapfile -t packages < <(
  printf '%s\n' "${files[@]}" | grep -E '^(cmd|pkg|internal)/.*\.go$' | grep -v /testdata/ |
    xargs -r -n 1 dirname | sort -u | while read -r dir; do
      compgen -G "$dir/*.go" >/dev/null && echo "./$dir"
    done
)
if ! [[ -x bin/golangci-lint && -x ui/node_modules/.bin/biome ]] || ! command -v shellcheck >/dev/null; then
  ./scripts/install-test-tools.sh
fi
./scripts/lint.sh "${files[@]}"
if [[ ${#packages[@]} -gt 0 ]]; then
  ./scripts/go-test.sh "${packages[@]}"
fi
