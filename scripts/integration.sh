#!/usr/bin/env bash
# Runs the integration tests other than the model test: integration.sh serial|parallel [FLAGS OF GO TEST]
#
# A test that does not call t.Parallel wants the machine for itself, but go test keeps it apart only from the tests of
# its own package. These tests are the serial ones, and run one package after the other. The others run six at a time.
set -euo pipefail
cd "$(dirname "$0")/.."

files=()
for file in ./integration/*/*_test.go; do [[ $file == ./integration/model/* ]] || files+=("$file"); done
# The two longest packages start first, so that none runs alone at the end. Packages that mostly wait run beside them.
ordered=(./integration/{ui,faults,ruler,cluster,loki,security,upgrade,deploy,docs,...})
all=()
while read -r package; do all+=("$package"); done < <(go list "${ordered[@]}" | grep -v '/model$')

# Each line has the directory and the name of a test that runs alone.
alone=$(awk '
	/^func Test.*\*testing\.T\) \{$/ { name = $2; sub(/\(.*/, "", name) }
	/^\tt\.Parallel\(\)/ { name = "" }
	/^}/ && name != "" { dir = FILENAME; sub("/[^/]*$", "", dir); print dir, name; name = "" }
' "${files[@]}")
names="^($(cut -d ' ' -f 2 <<<"$alone" | paste -s -d '|' -))\$"
packages=()
while read -r dir; do packages+=("$dir"); done < <(cut -d ' ' -f 1 <<<"$alone" | sort -u)

case ${1:-} in
serial) ./scripts/go-test.sh -p 1 -parallel 4 -run "$names" "${@:2}" "${packages[@]}" ;;
parallel) ./scripts/go-test.sh -p 3 -parallel 2 -skip "$names" "${@:2}" "${all[@]}" ;;
*) echo "usage: integration.sh serial|parallel [FLAGS OF GO TEST]" >&2 && exit 2 ;;
esac
