#!/usr/bin/env bash
# Runs the parts of make test: all, or those that PARTS names. The last lines have the time of each part, the tests that
# have not run, and the command that installs what they need.
set -euo pipefail
cd "$(dirname "$0")/.."

all='lint deploy-check model integration-serial integration-parallel unit race'
parts=${PARTS:-$all}
for target in $parts; do
	[[ " $all " == *" $target "* ]] || { echo "make test: unknown part $target: expected some of $all" >&2 && exit 2; }
done

TEST_RESULTS=$(mktemp -d)
export TEST_RESULTS
trap 'rm -rf "$TEST_RESULTS"' EXIT

chosen() { [[ " tools build $parts " == *" $1 "* ]]; }

# part TARGET [COMMAND...] makes a target, through the command if there is one, and records its time and its failure.
part() {
	chosen "$1" || return 0
	local TIMEFORMAT
	TIMEFORMAT="$(printf '%-21s' "$1") %0R s elapsed, %0U s user, %0S s system"
	if ! { time "${@:2}" make --no-print-directory "$1" 2>&1; } 2>>"$TEST_RESULTS/times"; then
		echo "FAILED make $1" | tee -a "$TEST_RESULTS/failed"
	fi
}

part tools
part build
[[ ! -e $TEST_RESULTS/failed ]] || exit 1

# The serial integration tests mostly wait, but must get a processor at once when they need one. So only lint runs beside
# them, with a low priority. On a busy machine, a long test would starve there until it times out.
# A pipe joins the two sides, so that Ctrl-C ends both.
{
	for target in lint deploy-check; do part "$target" nice -n 10; done >&3 | part integration-serial
} 3>&1

part model
part integration-parallel
# A package whose tests all run whole under the race detector does not run a second time without it.
left_to_race=
if chosen race; then left_to_race=$(./scripts/race.sh -list-whole) || true; fi
part unit env EXCEPT="$left_to_race"
part race

echo
cat "$TEST_RESULTS/times"
printf '%-21s %d s elapsed\n' all "$SECONDS"
status=0
# lint leaves no results of tests.
if compgen -G "$TEST_RESULTS/tests.*" >/dev/null; then
	cat "$TEST_RESULTS"/tests.* | go run ./integration/harness/testsummary || status=1
fi
if [[ -e $TEST_RESULTS/failed ]]; then
	cat "$TEST_RESULTS/failed"
	status=1
fi
./scripts/missing-tools.sh advice
exit "$status"
