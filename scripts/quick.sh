#!/usr/bin/env bash
# Runs one part of make test, for all its packages or for some: quick.sh PART [PACKAGE...]
#
#   short        the tests beside the code with -short, except the random comparisons
#   comparisons  the whole random comparisons, with the check for reads after mapped.Pins.Release, and with
#                further rounds in which shortcuts are off
#   model-short  a few random histories of the model test, and all saved histories
#   smoke        the binary: Loki's recorded answers, a restart, kill -9 on an S3 server, three members, and the
#                records of readings and durations
set -euo pipefail
cd "$(dirname "$0")/.."
part=${1:-}
shift || true

# Package needs then skips each test that asks for a program or for root, so that all machines run the same tests.
export TEST_QUICK=1
# A slow logstore push saves its progress in the user's cache directory. Go's own cache must not move with it.
GOCACHE=$("${GO:-go}" env GOCACHE)
export GOCACHE XDG_CACHE_HOME=$PWD/bin/test/cache

comparisons='Test.*(Against(Plain|Lines|WholeChunks)|AgreesWith|RandomSearches).*'
smoke_tests='TestConformance|TestConformanceFromBucket|TestCrashS3|TestStopAndRestart|TestThreeMembers'
smoke_tests+='|TestReadings|TestPinnedDurations'

# packages_with PATTERN [PACKAGE...] prints the packages that have a matching test. The others need not be linked.
packages_with() {
	local package
	for package in $("${GO:-go}" list "${@:2}"); do
		if grep -qsE "^func ($1)\(" "${package#*/}"/*_test.go; then echo "$package"; fi
	done
}

case $part in
short) GOFLAGS="$("${GO:-go}" env GOFLAGS) -short -skip=$comparisons" ./scripts/unit.sh "$@" ;;
comparisons)
	(($# > 0)) || set -- ./pkg/... ./internal/... ./cmd/...
	packages=$(packages_with "$comparisons" "$@")
	# Only the importers of the packages mapped and shortcut are compiled again for the tags.
	# shellcheck disable=SC2086 # Each word is a package.
	[[ -z $packages ]] || TEST_REUSE=1 ./scripts/go-test.sh -tags invariants,shortcuts -run "$comparisons" $packages
	;;
model-short) ./scripts/go-test.sh -short ./integration/model ;;
smoke)
	# shellcheck disable=SC2046 # Each word is a package.
	./scripts/go-test.sh -run "^($smoke_tests)\$" $(packages_with "$smoke_tests" ./integration/...)
	;;
*) echo "usage: quick.sh short|comparisons|model-short|smoke [PACKAGE...]" >&2 && exit 2 ;;
esac
