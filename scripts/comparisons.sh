#!/usr/bin/env bash
# Runs the whole random comparisons, of all packages or of some: comparisons.sh [PACKAGE...]
# With -pattern it prints the pattern of their names.
#
# The build tags add the check for reads after mapped.Pins.Release, and further rounds in which shortcuts are off.
set -euo pipefail
cd "$(dirname "$0")/.."

pattern='Test.*(Against(Plain|Lines|WholeChunks)|AgreesWith|RandomSearches).*'
[[ $* != -pattern ]] || exec echo "$pattern"

(($# > 0)) || set -- ./pkg/... ./internal/... ./cmd/...
packages=()
for package in $("${GO:-go}" list "$@"); do
	if grep -qsE "^func ($pattern)\(" "${package#*/}"/*_test.go; then packages+=("$package"); fi
done
# Only the importers of the packages mapped and shortcut are compiled again for the tags.
((${#packages[@]} == 0)) || TEST_REUSE=1 ./scripts/go-test.sh -tags invariants,shortcuts -run "$pattern" "${packages[@]}"
