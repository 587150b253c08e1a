#!/usr/bin/env bash
# Shows that the random tests find each planted bug, or the named ones: planted-bugs.sh [NAME...]
# A bug is a patch in integration/model/testdata/planted. The head of the patch names a history and the violation that
# the history must report. Or it names a package and its random comparison with the reference evaluator, which must
# fail with the violation. The patched files are copies, which the compiler reads in place of the originals.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD
model=$root/integration/model
# A violation may depend on the order of goroutines, so a history gets several runs.
runs=10
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# build PATCH DIRECTORY PACKAGE builds the tests of a package with the patch, as DIRECTORY/planted.test.
build() {
	local file entries=()
	while read -r file; do
		mkdir -p "$2/$(dirname "$file")" && cp "$file" "$2/$file" || return
		entries+=("\"$root/$file\": \"$2/$file\"")
	done < <(sed -n 's|^+++ b/||p' "$1")
	(cd "$2" && GIT_CEILING_DIRECTORIES=$work git apply "$1") || return
	(IFS=, && echo "{\"Replace\": {${entries[*]}}}") >"$2/overlay.json"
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

if (($# == 0)); then
	for patch in "$model"/testdata/planted/*.patch; do set -- "$@" "$(basename "$patch" .patch)"; done
fi
found=0
for name; do
	if try "$name"; then found=$((found + 1)); fi
	rm -rf "${work:?}/$name"
done
echo "$found of $# planted bugs found"
((found == $#))
