#!/usr/bin/env bash
# Searches for new inputs of every fuzz target of the module, as many at once as there are processors: fuzz.sh [DURATION [DIRECTORY]]
set -euo pipefail
cd "$(dirname "$0")/.."
export duration=${1:-3s}
work=$(mktemp -d)
export work
trap 'rm -rf "$work"' EXIT
module=$(go list -m)
# Where the go command itself keeps the inputs that reached something new.
found=$(go env GOCACHE)/fuzz/$module
export found

dirs=(pkg internal)
[[ $# -lt 2 ]] || dirs=("$2")
targets=() packages=()
while read -r target; do targets+=("$target"); done < <(grep -roH --include='*_test.go' -E '^func Fuzz[A-Za-z0-9_]+' "${dirs[@]}" | sed -E 's|^(.*)/[^/]*:func |\1 |' | sort)
while read -r package; do packages+=("$package"); done < <(printf './%s\n' "${targets[@]% *}" | sort -u)

# One binary for each package. Only packages of this module count what an input reaches: with `go test -fuzz`, all dependencies and the
# standard library would be compiled once more.
go test -c -vet=off -gcflags "$module/...=-d=libfuzzer -dwarf=false" -ldflags '-s -w' -o "$work/" "${packages[@]}"

log() { echo "$work/$(basename "$1").$2.log"; }
# A test runs in the directory of its package, and writes an input that fails below its testdata.
run() {
	cd "$1"
	"$work/$(basename "$1").test" -test.paniconexit0 -test.timeout 10m -test.run '^$' -test.parallel 1 -test.fuzz "^$2\$" -test.fuzztime "$duration" \
		-test.fuzzcachedir "$found/$1" >"$(log "$@")" 2>&1 && grep -q '^fuzz: elapsed' "$(log "$@")"
}
fuzz() {
	if (run "$@"); then
		echo "fuzz ./$1 $2"
	else
		printf 'fuzz ./%s %s failed:\n%s\n' "$1" "$2" "$(cat "$(log "$@")")"
		# A workflow keeps its log, but not the file with the input.
		sed -n 's/.*Failing input written to //p' "$(log "$@")" | while read -r input; do cat "$1/$input"; done
		return 1
	fi
}
export -f log run fuzz

printf '%s\n' "${targets[@]}" | xargs -P "$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)" -L 1 bash -c 'fuzz "$@"' fuzz
echo "fuzzed ${#targets[@]} targets for $duration each"
