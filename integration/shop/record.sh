#!/usr/bin/env bash
# Runs the shop with INCIDENT=NAME, and writes its exports to testdata/NAME.otlp.gz: record.sh NAME [-for 5m]
# The shop gets its own /etc, paths and host names, and only loopback, so its records say nothing about this machine.
set -euo pipefail

if [[ ${1-} == --inside ]]; then
	work=$2 name=$3
	ip link set lo up
	mount -t tmpfs none /srv
	mkdir /srv/shop
	mount --no-canonicalize --bind . /srv/shop
	mount --bind "$work/bin" /usr/local/bin
	mount --bind "$work/etc" /etc
	cd /srv/shop
	exec env -i PATH=/usr/local/bin:/usr/bin:/bin INCIDENT="$name" recorder "${@:4}"
fi

[[ ${1-} =~ ^[a-z][a-z-]*$ ]] || { echo "usage: record.sh NAME [-for 5m], with a NAME such as calm" >&2 && exit 2; }
cd "$(dirname "$0")/testdata/app"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/etc"
[[ -d node_modules ]] || npm ci --ignore-scripts --no-audit --no-fund
CGO_ENABLED=0 go build -trimpath -o "$work/bin" ./payments ./recorder
cp "$(node -p process.execPath)" "$work/bin/node"
echo "127.0.0.1 localhost storefront cart catalog payments" >"$work/etc/hosts"
echo "hosts: files" >"$work/etc/nsswitch.conf"
echo "shop:x:0:0::/srv/shop:/bin/sh" >"$work/etc/passwd"
echo 0123456789abcdef0123456789abcdef >"$work/etc/machine-id"

unshare --map-root-user --mount --net --pid --kill-child ../../record.sh --inside "$work" "$@" | gzip -9n >"$work/out"
mv "$work/out" "../$1.otlp.gz"
