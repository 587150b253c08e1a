#!/usr/bin/env bash
# Runs the tests beside the code, by default all: unit.sh [PACKAGE...]
# EXCEPT may list packages to leave out, one on a line. EXCEPT_TESTS may be a pattern of tests to leave out.
set -euo pipefail
cd "$(dirname "$0")/.."

export TEST_REUSE=1
if [[ -n ${EXCEPT_TESTS:-} ]]; then
	GOFLAGS="$(go env GOFLAGS) -skip=$EXCEPT_TESTS"
	export GOFLAGS
fi
on_disk=()
in_memory=()
packages=${*:-$(go list ./pkg/... ./internal/... ./cmd/...)}
for package in $packages; do
	case ${package##*/} in
	# These packages depend on what a real file system does, such as reusing inodes. No other part runs them on one.
	atomicfile | diskbudget | mapped | wal | logfile | pushtool) on_disk+=("$package") ;;
	*) grep -qxF "$package" <<<"${EXCEPT:-}" || in_memory+=("$package") ;;
	esac
done

status=0
((${#in_memory[@]} == 0)) || ./scripts/go-test.sh "${in_memory[@]}" || status=$?
((${#on_disk[@]} == 0)) || TEST_ON_DISK=1 ./scripts/go-test.sh "${on_disk[@]}" || status=$?
(($# > 0)) || (cd bench && ../scripts/go-test.sh ./...) || status=$?
exit "$status"
