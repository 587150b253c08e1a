#!/usr/bin/env bash
# Shows that the random tests find each planted bug, or the named ones: planted-bugs.sh [-quick] [NAME...]
# A bug is a patch in integration/model/testdata/planted. The head of the patch names a history and the violation that
# the history must report. Or it names a package and its random comparison with the reference evaluator, which must
# fail with the violation. The patched files are copies, which the compiler reads in place of the originals.
#
# With -quick it counts the bugs that make test finds by itself, and a bug that is not found is no failure.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
model=$root/integration/model
# A violation may depend on the order of goroutines, so a history gets several runs.
runs=10
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# plant PATCH DIRECTORY writes the patched files, and DIRECTORY/overlay.json for the compiler.
plant() {
	local file entries=()
	while read -r file; do
		mkdir -p "$2/$(dirname "$file")" && cp "$file" "$2/$file" || return
		entries+=("\"$root/$file\": \"$2/$file\"")
	done < <(sed -n 's|^+++ b/||p' "$1")
	(cd "$2" && GIT_CEILING_DIRECTORIES=$work git apply "$1") || return
	(IFS=, && echo "{\"Replace\": {${entries[*]}}}") >"$2/overlay.json"
}

# build PATCH DIRECTORY PACKAGE builds the tests of a package with the patch, as DIRECTORY/planted.test.
build() {
	plant "$1" "$2" || return
	go test -c -vet=off -ldflags=-w -overlay "$2/overlay.json" -o "$2/planted.test" "$3"
}

# try NAME prints whether a bug is found, and fails if it is not.
try() {
	local patch=$model/testdata/planted/$1.patch dir=$work/$1 history violation package test run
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
	if ! build "$patch" "$dir" "./$package"; then
		echo "BROKEN     $1: the patch does not apply or compile; write it again for today's code"
		return 1
	fi
	for ((run = 1; run <= runs; run++)); do
		LOGSTORE_HISTORY=$model/$history "$dir/planted.test" -test.run "^$test\$" >"$dir/log" 2>&1 || true
		if grep -qF "$report" "$dir/log"; then
			echo "found      $1: $violation (run $run)"
			return
		fi
	done
	echo "NOT FOUND  $1: ${history:-$test} does not report \"$violation\" in $runs runs. The last run:"
	cut -c 1-200 "$dir/log" | head -n 5
	return 1
}

# quick_step FLAGS PART [PACKAGE...] runs a part of make test with more flags of go test, up to its first failure.
quick_step() (
	GOFLAGS="$(go env GOFLAGS) -failfast $1"
	export GOFLAGS LOGSTORE_BIN=$work/logstore LOGSTORE_SHRINK=0s
	[[ $2 != smoke ]] || go build -ldflags '-s -w' -o "$LOGSTORE_BIN" ./cmd/logstore || exit
	./scripts/quick.sh "${@:2}"
)

# try_quick NAME prints which test of make test finds a bug, and fails if none does. Cheap and likely tests come first.
try_quick() {
	local patch=$model/testdata/planted/$1.patch dir=$work/$1 file history package test affected step steps=() failed
	plant "$patch" "$dir" || { echo "BROKEN     $1: the patch does not apply" && return 1; }
	file=$(sed -n 's|^+++ b/||p' "$patch" | head -n 1)
	history=$(sed -n 's|^History: .*/||p' "$patch")
	read -r package test <<<"$(sed -n 's/^Test: //p' "$patch")"
	affected=$(./scripts/affected-packages.sh "$file" | paste -s -d ' ' -)
	# The first word of a step selects tests.
	[[ -z $test ]] || steps+=(". short ./$package")
	steps+=(". short ./${file%/*}")
	[[ -z $history ]] || steps+=("TestKeptHistories/$history model-short")
	steps+=(". model-short" ". short $affected" ". smoke")

	# shellcheck disable=SC2086 # The other words are the part and its packages.
	for step in "${steps[@]}"; do
		if quick_step "-overlay=$dir/overlay.json -run=${step%% *}" ${step#* } >"$dir/log" 2>&1; then continue; fi
		failed=$(awk '/^--- FAIL: / { print $3; exit }' "$dir/log")
		if grep -qE '\[(build|setup) failed\]' "$dir/log"; then
			echo "BROKEN     $1: the patch does not compile"
			return 1
		fi
		# On a busy machine, a test may fail for another reason than the bug.
		if ! quick_step "-run=${step%% *}" ${step#* } >/dev/null 2>&1; then
			echo "UNKNOWN    $1: ${step#* } fails without the bug, too"
			return 1
		fi
		echo "found      $1: $(awk '/^FAIL\t/ { print $2; exit }' "$dir/log") ${failed:-panics}"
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
	for patch in "$model"/testdata/planted/*.patch; do set -- "$@" "$(basename "$patch" .patch)"; done
fi
found=0
for name; do
	if "$attempt" "$name"; then found=$((found + 1)); fi
	rm -rf "${work:?}/$name"
done
echo "$found of $# planted bugs found"
[[ $attempt == try_quick ]] || ((found == $#))
