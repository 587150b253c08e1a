#!/usr/bin/env bash
# Runs the parts of make test or of make test-all, or those that PARTS names: test.sh quick|all
# The last lines have the time of each part, and the tests that have not run.
# TEST_RESULTS may name a new directory by its absolute path, in which the times and the results then stay.
set -euo pipefail
cd "$(dirname "$0")/.."

quick='short model-short smoke'
all='lint deploy-check model comparisons integration-serial integration-parallel unit race'
case ${1:-} in
quick) parts=${PARTS:-$quick} ;;
all) parts=${PARTS:-$all} ;;
*) echo "usage: test.sh quick|all" >&2 && exit 2 ;;
esac

only_quick=true tools=quick-tools
for target in $parts; do
	if [[ " $quick $all " != *" $target "* ]]; then
		echo "unknown part $target: make test has $quick, and make test-all has $all" >&2
		exit 2
	fi
	[[ " $quick " == *" $target "* ]] || only_quick=false tools=local-tools
done

work=$(mktemp -d)
trap 'stop_compiling; rm -rf "$work"' EXIT
# shellcheck disable=SC2046 # Each word is a process.
stop_compiling() { kill $(jobs -pr) 2>/dev/null || true; }
export TEST_RESULTS=${TEST_RESULTS:-$work/results}
mkdir "$TEST_RESULTS"

chosen() { [[ " $tools build $parts " == *" $1 "* ]]; }

# part TARGET [COMMAND...] makes a target, through the command if there is one, and records its time and its failure.
part() {
	chosen "$1" || return 0
	echo "== $1, after $SECONDS s"
	local TIMEFORMAT
	TIMEFORMAT="$(printf '%-21s' "$1") %0R s elapsed, %0U s user, %0S s system"
	if ! { time "${@:2}" make --no-print-directory "$1" 2>&1; } 2>>"$TEST_RESULTS/times"; then
		echo "FAILED make $1" | tee -a "$TEST_RESULTS/failed"
	fi
}

part "$tools"
part build
[[ ! -e $TEST_RESULTS/failed ]] || exit 1

# Two sides of similar length keep the processors busy while a test waits. A pipe joins them, so that Ctrl-C ends both.
{
	for target in smoke model-short; do part "$target"; done >&3 | part short
} 3>&1
part comparisons

# The race detector's packages are compiled whenever a processor is idle. On a busy machine that may never end, so
# nothing waits for it: the part race compiles the rest, and reports any error.
if chosen race; then GOTMPDIR=$work ./scripts/race.sh -compile >/dev/null 2>&1 & fi

# The serial integration tests mostly wait, but must get a processor at once when they need one. So only checks run
# beside them, with a low priority. On a busy machine, a long test would starve there until it times out.
{
	for target in lint deploy-check; do part "$target" nice -n 10; done >&3 | part integration-serial
} 3>&1

part model
part integration-parallel
# A package whose tests all run whole under the race detector does not run a second time without it.
left_to_race=
if chosen race; then left_to_race=$(./scripts/race.sh -list-whole) || true; fi
# Nor do the whole comparisons.
compared=
if chosen comparisons; then compared=$(./scripts/comparisons.sh -pattern); fi
part unit env EXCEPT="$left_to_race" EXCEPT_TESTS="$compared"
stop_compiling
part race

echo
cat "$TEST_RESULTS/times"
printf '%-21s %d s elapsed\n' all "$SECONDS"
if $only_quick; then
	echo "Left to make test-all: lint, the race detector, the long forms of these tests, the other integration tests,"
	echo "the web page, and all tests that need root or a program such as Redis. make tools installs these programs."
fi
status=0
# lint leaves no results of tests.
if compgen -G "$TEST_RESULTS/tests.*" >/dev/null; then
	cat "$TEST_RESULTS"/tests.* | go run ./integration/harness/testsummary -quick="$only_quick" || status=1
fi
if [[ -e $TEST_RESULTS/failed ]]; then
	cat "$TEST_RESULTS/failed"
	status=1
fi
$only_quick || ./scripts/missing-tools.sh advice
exit "$status"
