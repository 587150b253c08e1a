#!/usr/bin/env bash
# Runs one part of make test, for all its packages or for some: quick.sh PART [PACKAGE...]
#
#   short        the tests beside the code, with -short
#   model-short  a few random histories of the model test, and all saved histories; that the planted bugs still apply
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

smoke_tests='TestConformance|TestConformanceFromBucket|TestCrashS3|TestStopAndRestart|TestThreeMembers'
smoke_tests+='|TestReadings|TestPinnedDurations'

case $part in
short) GOFLAGS="$("${GO:-go}" env GOFLAGS) -short" ./scripts/unit.sh "$@" ;;
model-short) ./scripts/go-test.sh -short ./integration/model ./integration/harness/plant ;;
smoke)
	# The packages without such a test need not be linked.
	packages=$(grep -lE "^func ($smoke_tests)\(" ./integration/*/*_test.go | sed 's|/[^/]*$||' | uniq)
	# shellcheck disable=SC2086 # Each word is a package.
	./scripts/go-test.sh -short -run "^($smoke_tests)\$" $packages
	;;
*) echo "usage: quick.sh short|model-short|smoke [PACKAGE...]" >&2 && exit 2 ;;
esac
