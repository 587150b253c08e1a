#!/usr/bin/env bash
# Runs all parts of make test, prints the time of each, and counts the tests that have not run.
set -euo pipefail
cd "$(dirname "$0")/.."
TEST_RESULTS=$(mktemp -d)
export TEST_RESULTS
trap 'rm -rf "$TEST_RESULTS"' EXIT

# part TARGET [COMMAND...] makes a target, through the command if there is one, and records its time and its failure.
part() {
	local TIMEFORMAT
	TIMEFORMAT="$(printf '%-21s' "$1") %0R s elapsed, %0U s user, %0S s system"
	if ! { time "${@:2}" make --no-print-directory "$1" 2>&1; } 2>>"$TEST_RESULTS/times"; then
		echo "FAILED make $1" | tee -a "$TEST_RESULTS/failed"
	fi
}

part tools
part build
[[ ! -e $TEST_RESULTS/failed ]] || exit 1

# The serial integration tests mostly wait, but must get a processor at once when they need one. The parts beside them
# take only the idle time, and do not depend on the clock. A pipe joins the two sides, so that Ctrl-C ends both.
{
	for target in lint deploy-check model; do part "$target" nice -n 19; done >&3 | part integration-serial
} 3>&1

part integration-parallel
# A package whose tests all run whole under the race detector does not run a second time without it.
part unit env EXCEPT="$(./scripts/race.sh -list-whole)"
part race
part fuzz

echo
cat "$TEST_RESULTS/times"
printf '%-21s %d s elapsed\n' all "$SECONDS"
[[ ! -e $TEST_RESULTS/failed ]] || cat "$TEST_RESULTS/failed"
./scripts/test-summary.sh "$TEST_RESULTS"/tests.*
[[ ! -e $TEST_RESULTS/failed ]]
