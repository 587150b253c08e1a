#!/usr/bin/env bash
# rolling-upgrade.sh [COMMIT...]: upgrades three members from each released COMMIT to this version under load, one after the other, and
# back. Without COMMIT it takes each release of integration/upgrade/testdata.
# It also checks that both versions apply the delete requests of each other, and that the old one finds what an undo has restored.
# It builds the old versions; the new one is $LOGSTORE_BIN, or bin/logstore. Needs the history of git.
set -euo pipefail
cd "$(dirname "$0")/.."
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
if [[ $# -eq 0 ]]; then
	for data in integration/upgrade/testdata/*/data.tar.gz; do set -- "$@" "$(basename "$(dirname "$data")")"; done
fi
for old; do
	./scripts/build-release.sh "$old" "$dir/logstore-$old"
	echo "from $old and back:"
	LOGSTORE_OLD=$dir/logstore-$old LOGSTORE_BIN=${LOGSTORE_BIN:-$PWD/bin/logstore} \
		go test -v -count=1 -vet=off -timeout 30m -run 'Test(RollingUpgrade|DeleteRequestsAcrossRollback|UndoAcrossRollback)$' ./integration/upgrade
	# These releases must erase today's copies of tiny chunks. The first cannot read them, and takes ten minutes.
	if [[ $old == 5ba9b0f4 || $old == 545bb4e0 || $old == 9722fda6 || $old == e86cb79f || $old == 6fdaa5e2 || $old == 419f6c4b || $old == cfb82018 ]]; then
		LOGSTORE_OLD=$dir/logstore-$old LOGSTORE_BIN=${LOGSTORE_BIN:-$PWD/bin/logstore} \
			go test -v -count=1 -vet=off -timeout 30m -run 'TestCopiesAcrossRollback$' ./integration/upgrade
	fi
	# The last release that cannot prove the cluster secret must stay in the ring.
	if [[ $old == cfb82018 ]]; then
		LOGSTORE_OLD=$dir/logstore-$old LOGSTORE_BIN=${LOGSTORE_BIN:-$PWD/bin/logstore} \
			go test -v -count=1 -vet=off -timeout 30m -run 'TestUpgradeWithSecret$' ./integration/upgrade
	fi
done
