#!/usr/bin/env bash
# rolling-upgrade.sh [COMMIT...]: upgrades three members from each released COMMIT to this version under load, one after the other, and
# back. It builds the old versions; the new one is $LOGSTORE_BIN, or bin/logstore. Needs the history of git.
set -euo pipefail
cd "$(dirname "$0")/.."
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
[[ $# -gt 0 ]] || set -- 285862c f2c1d9f
for old; do
	if ! git cat-file -e "$old^{commit}" 2>/dev/null; then
		echo "rolling-upgrade: $old is skipped, as that commit is not here"
		continue
	fi
	mkdir "$dir/$old"
	git archive "$old" | tar -x -C "$dir/$old"
	(cd "$dir/$old" && CGO_ENABLED=0 go build -trimpath -ldflags "-s -w -X main.version=$old" -o "$dir/logstore-$old" ./cmd/logstore)
	echo "from $old and back:"
	LOGSTORE_OLD=$dir/logstore-$old LOGSTORE_BIN=${LOGSTORE_BIN:-$PWD/bin/logstore} \
		go test -v -count=1 -vet=off -timeout 30m -run 'TestRollingUpgrade$' ./integration/upgrade
done
