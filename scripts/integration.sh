#!/usr/bin/env bash
# Runs the integration tests other than the model test: integration.sh [FLAGS OF GO TEST]
#
# A test that does not call t.Parallel wants the machine for itself, but go test keeps it apart only from the tests of
# its own package. So these tests run first, one package after the other. Then the others run, four at a time.
set -euo pipefail
cd "$(dirname "$0")/.."

files=()
for file in ./integration/*/*_test.go; do [[ $file == ./integration/model/* ]] || files+=("$file"); done
all=()
while read -r package; do all+=("$package"); done < <(go list ./integration/... | grep -v '/model$')

# Each line has the directory and the name of a test that runs alone.
alone=$(awk '
	/^func Test.*\*testing\.T\) \{$/ { name = $2; sub(/\(.*/, "", name) }
	/^\tt\.Parallel\(\)/ { name = "" }
	/^}/ && name != "" { dir = FILENAME; sub("/[^/]*$", "", dir); print dir, name; name = "" }
' "${files[@]}")
names="^($(cut -d ' ' -f 2 <<<"$alone" | paste -s -d '|' -))\$"
packages=()
while read -r dir; do packages+=("$dir"); done < <(cut -d ' ' -f 1 <<<"$alone" | sort -u)

status=0
go test -count=1 -vet=off -ldflags=-w -p 1 -parallel 4 -run "$names" "$@" "${packages[@]}" || status=$?
go test -count=1 -vet=off -ldflags=-w -p 2 -parallel 2 -skip "$names" "$@" "${all[@]}" || status=$?
exit "$status"
