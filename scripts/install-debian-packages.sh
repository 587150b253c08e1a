#!/usr/bin/env bash
# Installs Debian packages without their services, as root: install-debian-packages.sh PACKAGE...
#
# Debian starts a server when it is installed, and enables it for the next boot. The tests start servers of their own,
# so this script prevents the start and disables the new services. It removes no package, and avoids upgrades.
# DPKG_ROOT is the root of the file system, as for Debian's own scripts.
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive LC_ALL=C
root=${DPKG_ROOT:-}
policy=$root/usr/sbin/policy-rc.d
saved_policy=$policy.before-logstore
forbid_starts=$'#!/bin/sh\n# No service starts while the test tools of logstore are installed.\nexit 101'

# Containers turn off apt's cache, and each call would parse all lists again.
cache=$(mktemp -d)
trap 'rm -rf "$cache"' EXIT
with_cache=-oDir::Cache::pkgcache=$cache/packages

apt_install() { apt-get install "$with_cache" -q --no-install-recommends --no-remove "$@"; }

upgrades_nothing() { [[ $(apt_install --simulate "$1" 2>&1) == *$'\n0 upgraded, '* ]]; }

# choose_version PACKAGE prefers a version that fits the installed packages. The newest systemd-journal-remote, for
# example, requires the newest systemd.
choose_version() {
	local version
	if ! upgrades_nothing "$1"; then
		for version in $(apt-cache madison "$with_cache" "$1" | awk '{ print $3 }'); do
			if upgrades_nothing "$1=$version"; then echo "$1=$version" && return; fi
		done
	fi
	echo "$1"
}

# service_links prints the links that enable services, for systemd and for SysV init.
service_links() { { find "$root/etc/systemd" "$root"/etc/rc?.d/S* -type l 2>/dev/null || true; } | sort; }

disable_new_services() {
	local link
	for link in $(comm -13 <(echo "$links_before") <(service_links)); do
		# update-rc.d handles several links at once. A link to /dev/null masks a service.
		[[ -L $link && $(readlink "$link") != /dev/null ]] || continue
		echo "Disabling $(basename "$(readlink "$link")")"
		case $link in
		"$root"/etc/systemd/*) rm "$link" ;;
		*) update-rc.d "${link##*/S[0-9][0-9]}" disable ;;
		esac
	done
}

restore_policy() {
	if [[ -f $policy && $(<"$policy") == "$forbid_starts" ]]; then rm "$policy"; fi
	if [[ -e $saved_policy ]]; then mv "$saved_policy" "$policy"; fi
}

(($# > 0)) || exit 0
echo "Installing these Debian packages and their dependencies: $*"
packages=()
for package; do packages+=("$(choose_version "$package")"); done
# Versions that fit one by one may conflict with each other.
apt_install --simulate "${packages[@]}" >/dev/null 2>&1 || packages=("$@")

# A run that was killed has left its policy behind.
restore_policy
links_before=$(service_links)
trap 'restore_policy; disable_new_services; rm -rf "$cache"' EXIT
if [[ -e $policy ]]; then mv "$policy" "$saved_policy"; fi
echo "$forbid_starts" >"$policy"
chmod 755 "$policy"

apt_install -y "${packages[@]}"
