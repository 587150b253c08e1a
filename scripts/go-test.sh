#!/usr/bin/env bash
# Runs go test as all parts of make test do: go-test.sh [FLAG...] PACKAGE...
#
# Tests always run, and lint has done what go vet does. Without debug information and symbols, which stack traces do not
# need, a test binary links faster. If TEST_RESULTS names a directory, the results go there for test-summary.sh.
#
# Temporary files are in memory if there is room, because the tests spend much of their time in fsync otherwise.
# TEST_ON_DISK=1 leaves them in the usual directory.
set -euo pipefail
# One more package than processors runs at a time, because some tests wait.
flags=(-count=1 -vet=off '-ldflags=-s -w' -p $(($(getconf _NPROCESSORS_ONLN) + 1)))

free_kilobytes=$(df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 { print $4 }') || true
if [[ -z ${TEST_ON_DISK:-}${LOGSTORE_SOAK:-} ]] && ((${free_kilobytes:-0} > 6000000)) &&
	! grep -q ' /dev/shm .*noexec' /proc/mounts; then
	TMPDIR=$(mktemp -d /dev/shm/test.XXXX)
	export TMPDIR
	trap 'rm -rf "$TMPDIR"' EXIT
	chmod 1777 "$TMPDIR"
fi

if [[ -n ${TEST_RESULTS:-} ]]; then
	"$(dirname "$0")/../bin/gotestsum" --format=standard-quiet --hide-summary=skipped \
		--jsonfile="$(mktemp "$TEST_RESULTS/tests.XXXXXX")" -- "${flags[@]}" "$@"
else
	"${GO:-go}" test "${flags[@]}" "$@"
fi
