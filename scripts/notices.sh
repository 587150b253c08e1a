#!/usr/bin/env bash
# Writes the licence notices of all that a binary is made of: notices.sh BINARY FILE
# The binary names its Go modules, so it may be for any platform. A module without a licence file is an error.
set -euo pipefail
export LC_ALL=C
(($# == 2)) || { echo "usage: notices.sh BINARY FILE" >&2 && exit 2; }
top=$(dirname "$0")/..

# licence_files DIRECTORY [FLAG OF FIND...] lists the files with licences and notices. Those in subdirectories belong to
# code that the module has copied from elsewhere.
licence_files() (
	cd "$1"
	find . "${@:2}" \( -name testdata -o -name node_modules \) -prune -o -type f -print |
		grep -iE '/((un)?licen[cs]e|notice|copying|copyright|patents)[^/]*$' |
		grep -vE '\.(go|sh|py|js|json|ya?ml|tmpl)$' | cut -c 3- | sort
)

# section HEADING DIRECTORY [FLAG OF FIND...] prints the notices of one module.
section() {
	local file files
	files=$(licence_files "${@:2}") || true
	if ! grep -qiE '^((un)?licen[cs]e|copying)[^/]*$' <<<"$files"; then
		echo "notices: $1 has no licence file in $2, so it may not be distributed" >&2
		return 1
	fi
	printf '\n==== %s\n' "$1"
	while read -r file; do
		printf '\n---- %s\n\n' "$file"
		cat "$2/$file"
	done <<<"$files"
}

info=$(go version -m "$1")
modules=()
while read -r module; do modules+=("$module"); done < <(awk '$1 == "dep" { print $2 "@" $3 }' <<<"$info")
((${#modules[@]})) || { echo "notices: $1 names no Go modules" >&2 && exit 1; }
directories=$(go -C "$top" mod download -json "${modules[@]}" |
	awk -F '"' '$2 == "Path" { path = $4 } $2 == "Version" { version = $4 } $2 == "Dir" { print path, version, $4 }')

mkdir -p "$(dirname "$2")"
{
	echo "logstore contains the following software of others. The Go modules are unchanged."
	echo "The command \"go mod download MODULE@VERSION\" fetches the source code of a module."
	section "Go $(awk 'NR == 1 { print $NF }' <<<"$info")" "$(go env GOROOT)" -maxdepth 1
	while read -r path version directory; do section "$path $version" "$directory"; done <<<"$directories"
	echo
	cat "$top/pkg/api/ui/dist/assets/licences.txt"
} >"$2"
