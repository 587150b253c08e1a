#!/usr/bin/env bash
# Shows that the random tests find each planted bug, or the named ones: planted-bugs.sh [-quick] [NAME...]
# A bug is a patch in integration/model/testdata/planted. The head of the patch names a history and the violation that
# the history must report. Or it names a package and its random comparison with the reference evaluator, which must
# fail with the violation. The store is compiled once with all the bugs, and LOGSTORE_PLANTED switches one of them on.
#
# With -quick it counts the bugs that make test finds by itself, and a bug that is not found is no failure.
set -euo pipefail
cd "$(dirname "$0")/.."
model=$PWD/integration/model
planted=$model/testdata/planted
# A violation may depend on the order of goroutines, so a history gets several runs.
runs=10
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# try NAME prints whether a bug is found, and fails if it is not.
try() {
	local patch=$planted/$1.patch history violation package test run
	history=$(sed -n 's/^History: //p' "$patch") && violation=$(sed -n 's/^Violation: //p' "$patch") || return
	read -r package test <<<"$(sed -n 's/^Test: //p' "$patch")"
	local report=$violation
	if [[ -f $model/$history ]]; then
		package=integration/model test=TestHistory report="$violation at operation"
	fi
	if [[ -z $violation || -z $test ]]; then
		echo "BROKEN     $1: the patch needs the line 'Violation: TEXT', and 'History: FILE' or 'Test: PACKAGE NAME'"
		return 1
	fi
	local tests=$work/tests/$package.test
	if [[ ! -e $tests ]] && ! go test -c -vet=off -ldflags=-w -o "$tests" "./$package"; then
		echo "BROKEN     $1: the tests of $package do not compile"
		return 1
	fi
	export LOGSTORE_HISTORY=$model/$history
	if ! LOGSTORE_PLANTED='' "$tests" -test.run "^$test\$" >"$work/log" 2>&1; then
		echo "UNKNOWN    $1: ${history:-$test} fails without the bug, too"
		return 1
	fi
	for ((run = 1; run <= runs; run++)); do
		LOGSTORE_PLANTED=$1 "$tests" -test.run "^$test\$" >"$work/log" 2>&1 || true
		if grep -qF "$report" "$work/log"; then
			echo "found      $1: $violation (run $run)"
			return
		fi
	done
	echo "NOT FOUND  $1: ${history:-$test} does not report \"$violation\" in $runs runs. The last run:"
	cut -c 1-200 "$work/log" | head -n 5
	return 1
}

# quick_step BUG TESTS PART [PACKAGE...] runs some tests of a part of make test, up to their first failure.
quick_step() (
	# go test does not know that a result depends on the bug.
	GOFLAGS+=" -count=1 -failfast -run=$2"
	LOGSTORE_PLANTED=$1 LOGSTORE_BIN=$work/logstore LOGSTORE_SHRINK=0s ./scripts/quick.sh "${@:3}"
)

# try_quick NAME prints which test of make test finds a bug, and fails if none does. Cheap and likely tests come first.
try_quick() {
	local patch=$planted/$1.patch file history package test affected step steps=() failed
	file=$(sed -n 's|^+++ b/||p' "$patch" | head -n 1)
	history=$(sed -n 's|^History: .*/||p' "$patch")
	read -r package test <<<"$(sed -n 's/^Test: //p' "$patch")"
	affected=$(./scripts/affected-packages.sh "$file" | paste -s -d ' ' -)
	# The first word of a step selects tests.
	[[ -z $history ]] || steps+=("TestKeptHistories/$history model-short")
	[[ -z $test ]] || steps+=("^$test\$ short ./$package" ". short ./$package")
	steps+=(". short ./${file%/*}" ". model-short" ". short $affected" ". smoke")

	# shellcheck disable=SC2086 # The words are the tests, the part and its packages.
	for step in "${steps[@]}"; do
		if quick_step "$1" $step >"$work/log" 2>&1; then continue; fi
		failed=$(awk '/^--- FAIL: / { print $3; exit }' "$work/log")
		# On a busy machine, a test may fail for another reason than the bug.
		if ! quick_step '' $step >/dev/null 2>&1; then
			echo "UNKNOWN    $1: ${step#* } fails without the bug, too"
			return 1
		fi
		echo "found      $1: $(awk '/^FAIL\t/ { print $2; exit }' "$work/log") ${failed:-panics}"
		return
	done
	echo "NOT FOUND  $1"
	return 1
}

attempt=try
if [[ ${1:-} == -quick ]]; then
	attempt=try_quick
	shift
fi
if (($# == 0)); then
	for patch in "$planted"/*.patch; do set -- "$@" "$(basename "$patch" .patch)"; done
fi

# A patch that does not apply must not keep the others from being tried.
go build -o "$work/plant" ./integration/harness/plant
names=() patches=()
for name; do
	if "$work/plant" "$work/alone" "$planted/$name.patch"; then
		names+=("$name") patches+=("$planted/$name.patch")
	else
		echo "BROKEN     $name: the patch cannot be planted"
	fi
done
((${#names[@]} > 0)) || exit 1
"$work/plant" "$work/overlay" "${patches[@]}"
GOFLAGS="$(go env GOFLAGS) -overlay=$work/overlay/overlay.json"
export GOFLAGS
[[ $attempt == try ]] || go build -ldflags '-s -w' -o "$work/logstore" ./cmd/logstore

found=0
for name in "${names[@]}"; do
	if "$attempt" "$name"; then found=$((found + 1)); fi
done
echo "$found of $# planted bugs found"
[[ $attempt == try_quick ]] || ((found == $#))
