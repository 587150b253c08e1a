#!/usr/bin/env bash
# Prints the test programs that this machine lacks: missing-tools.sh names|debian|advice
#
#   names   their names in integration/harness/needs/programs.txt
#   debian  their Debian packages
#   advice  the command that installs them here, or nothing if none is missing
set -euo pipefail
cd "$(dirname "$0")/.."
system=$(uname -s)

# exists LOCATION... looks for a program in the same way as package needs.
exists() {
	local location
	for location; do
		if [[ $location == /* ]]; then
			if compgen -G "$location" >/dev/null; then return 0; fi
		elif [[ -x /usr/sbin/$location || -x /sbin/$location ]] || command -v "$location" >/dev/null; then
			return 0
		fi
	done
	return 1
}

# missing COLUMN prints a column of the missing programs' rows, one word on a line.
missing() {
	local row
	while read -r -a row; do
		[[ ${row[0]:-#} != '#'* ]] || continue
		[[ $system == Linux || ${row[2]} != linux ]] || continue
		row[3]=${row[3]:-${row[0]}}
		exists "${row[@]:3}" || echo "${row[$1]}"
	done <integration/harness/needs/programs.txt | tr , '\n' | sed '/^-$/d' | sort -u
}

# debian_packages leaves out packages that the distribution lacks, as Ubuntu lacks Chromium: apt-get would install
# nothing because of them. Before apt has fetched its lists it knows no package, and all are printed.
debian_packages() {
	local package
	for package in $(missing 1); do
		if ! has_lists || has_candidate "$package"; then echo "$package"; fi
	done
}

has_lists() { command -v apt-cache >/dev/null && compgen -G '/var/lib/apt/lists/*_Packages*' >/dev/null; }

has_candidate() { [[ $(LC_ALL=C apt-cache policy "$1") == *'Candidate: '[0-9]* ]]; }

advise() {
	local packages command='sudo scripts/install-debian-packages.sh' where=' on Debian or Ubuntu'
	if [[ $system == Darwin ]]; then
		packages=$(missing 2) command='brew install' where=
	else
		packages=$(debian_packages)
	fi
	[[ -n $packages ]] || return 0
	echo "To install the missing programs$where:"
	echo "  $command $(paste -s -d ' ' - <<<"$packages") && make tools"
}

case ${1:-} in
names) missing 0 ;;
debian) debian_packages ;;
advice) advise ;;
*) echo "usage: missing-tools.sh names|debian|advice" >&2 && exit 2 ;;
esac
