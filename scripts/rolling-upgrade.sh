#!/usr/bin/env bash
# rolling-upgrade.sh: upgrades three members from the last release to this version under load, and back.
# It also checks that both versions apply the delete requests of each other, that the old one finds what an undo has restored and
# erases today's copies of tiny chunks, and that members with a secret stay in one ring.
# It builds the old version; the new one is $LOGSTORE_BIN, or bin/logstore. Needs the history of git.
set -euo pipefail
cd "$(dirname "$0")/.."
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
old=$(awk 'END { print $2 }' cmd/logstore/releases.txt)
./scripts/build-release.sh "$old" "$dir/logstore-$old"
echo "from $old and back:"
LOGSTORE_OLD=$dir/logstore-$old LOGSTORE_BIN=${LOGSTORE_BIN:-$PWD/bin/logstore} \
	go test -v -count=1 -vet=off -timeout 60m -run 'Test(RollingUpgrade|.*AcrossRollback|UpgradeWithSecret)$' ./integration/upgrade
