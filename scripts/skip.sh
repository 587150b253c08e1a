#!/usr/bin/env bash
# Reports that a check other than a Go test cannot run on this machine: skip.sh TARGET CHECK REASON
# make test-all lists the check with the skipped tests. If CI is set, a skip is a failure.
set -euo pipefail

echo "make $1: skipped $2: $3"
if [[ -n ${TEST_RESULTS:-} ]]; then
	printf '{"Action":"skip","Package":"make %s","Test":"%s","Output":"%s"}\n' "$@" >>"$TEST_RESULTS/tests.checks"
fi
[[ -z ${CI:-} ]]
