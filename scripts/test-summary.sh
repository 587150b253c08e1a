#!/usr/bin/env bash
# Counts the tests in the output of go test -json, and names those that have not run: test-summary.sh FILE...
#
# A test counts as run if one of the files has its result: make race skips tests that make unit runs. A test that
# another target runs says "make TARGET runs it" when it skips itself. Every other skip means that this machine lacks a
# right or a tool. If CI is set, such a skip is a failure.
set -euo pipefail

summary=$(jq -r '
	select(.Test and (.Action | IN("output", "pass", "fail", "skip")))
	| [.Action, .Package + " " + .Test, (.Output // "" | rtrimstr("\n"))] | @tsv
' "$@" | awk -F '\t' '
	$1 == "output" { if (sub(/^ +[^ ]+\.go:[0-9]+: /, "", $3)) said[$2] = $3; next }
	$1 == "skip" { reason[$2] = said[$2]; next }
	result[$2] != "fail" { result[$2] = $1 }
	END {
		for (test in result) {
			count[result[test]]++
			if (result[test] == "fail") print "FAILED " test | "sort"
		}
		for (test in reason) {
			if (test in result) continue
			if (reason[test] ~ /^make [a-z-]+ runs it/) {
				split(reason[test], words, " ")
				elsewhere[words[2]]++
			} else {
				count["skip"]++
				print "SKIPPED " test ": " reason[test] | "sort"
			}
		}
		for (target in elsewhere) print "tests that only make " target " runs: " elsewhere[target] | "sort"
		close("sort")
		printf "%d passed, %d failed, %d skipped\n", count["pass"], count["fail"], count["skip"]
	}')
echo "$summary"

read -r passed _ failed _ skipped _ <<<"${summary##*$'\n'}"
if [[ -n ${CI:-} ]] && ((skipped > 0)); then
	echo "test-summary: a skipped test is a failure when CI is set" >&2
	exit 1
fi
((passed > 0 && failed == 0))
