#!/usr/bin/env bash
# Writes follow-0.6.0.tar.gz with the binary of release 0.6.0: logs, a journal, and the positions of push -follow while
# it runs and after it has stopped. Its lines are "sent", and those that came later are "unread".
# Usage: LOKI_ADDR=URL follow-0.6.0.sh BINARY, with a store that accepts old lines.
set -euo pipefail
out=$(cd "$(dirname "$0")" && pwd)/follow-0.6.0.tar.gz
dir=$(mktemp -d)
trap 'rm -r "$dir"' EXIT
cd "$dir"
mkdir -p journal logs/{nginx,shop} logs/pods/shop_api_1/app

# entry HOST SECOND MESSAGE writes a format that old versions of journalctl read, too.
entry() {
	printf '%s\n' "__REALTIME_TIMESTAMP=17419464${2}000000" "__MONOTONIC_TIMESTAMP=$2" "_BOOT_ID=$(printf %032d "$1")" \
		"_SYSTEMD_UNIT=docker.service" "CONTAINER_NAME=cart" "MESSAGE=$3" "" |
		SYSTEMD_JOURNAL_COMPACT=0 SYSTEMD_JOURNAL_KEYED_HASH=0 \
			/lib/systemd/systemd-journal-remote --compress=no --output="$dir/journal/$1.journal" -
}

echo '2025-03-14T10:00:00Z sent' | tee logs/nginx/error.log >logs/shop/orders.log
printf '2025-03-14T10:00:00.000000001Z %s\n' 'stderr P unread words' 'stdout F sent' >logs/pods/shop_api_1/app/0.log
entry 1 10 sent
entry 2 11 sent
entry 3 12 sent
"$1" push -follow -positions=stopped.json -journal-directory=journal logs &
sleep 8
cp stopped.json killed.json
kill $!
wait

echo '2025-03-14T10:00:01Z unread' | tee -a logs/nginx/error.log >>logs/shop/orders.log
entry 2 13 'unread 2'
entry 3 14 'unread 3'
entry 4 15 'unread 4'
sed -i "s#$dir#/srv/data#g" stopped.json killed.json
tar --sparse --owner=0 --group=0 -czf "$out" journal logs stopped.json killed.json
