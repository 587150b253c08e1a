#!/usr/bin/env bash
# Lints what differs from a commit, by default from where the branch left main: check.sh [COMMIT]
# Then runs the unit tests of the changed packages, the short forms of those of their importers, and the whole random
# comparisons of both. Results that are still valid are reused.
set -euo pipefail
cd "$(dirname "$0")/.."
base=${1:-$(git merge-base HEAD origin/main 2>/dev/null || git merge-base HEAD main 2>/dev/null || echo HEAD)}
files=()
while IFS= read -r file; do files+=("$file"); done < <(git diff --name-only --no-renames "$base" && git ls-files --others --exclude-standard)
if [[ ${#files[@]} -eq 0 ]]; then
  echo "no file differs from $(git rev-parse --short "$base")"
  exit 0
fi
PATH=$PWD/bin:$PATH command -v golangci-lint >/dev/null || ./scripts/install-test-tools.sh local
./scripts/lint.sh "${files[@]}"
# The tests of internal/lint read the whole tree.
packages=$(./scripts/affected-packages.sh internal/lint "${files[@]}")
changed=() importers=()
for package in $packages; do
  if [[ " ${files[*]}" == *" ${package#*/}/"* ]]; then changed+=("$package"); else importers+=("$package"); fi
done
status=0
((${#changed[@]} == 0)) || ./scripts/unit.sh "${changed[@]}" || status=$?
((${#importers[@]} == 0)) || GOFLAGS="$(go env GOFLAGS) -short" ./scripts/unit.sh "${importers[@]}" || status=$?
# The short forms miss bugs that the whole comparisons find.
# shellcheck disable=SC2086 # Each word is a package.
./scripts/comparisons.sh $packages || status=$?
exit "$status"
