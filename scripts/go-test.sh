#!/usr/bin/env bash
# Runs go test as all parts of make test and make test-all do: go-test.sh [FLAG...] PACKAGE...
#
# lint has done what go vet does. Without debug information and symbols, which stack traces do not need, a test binary
# links faster. If TEST_RESULTS names a directory, the results go there for the summary.
#
# TEST_REUSE=1 reuses the results of unchanged packages, unless CI is set. It is not for integration tests: go test does
# not know that they depend on the binary.
#
# TEST_EARLIER may name the results of make test for the same sources. Tests that have passed whole there are left out.
#
# Temporary files are in memory if there is room, because the tests spend much of their time in fsync otherwise.
# TEST_ON_DISK=1 leaves them in the usual directory.
set -euo pipefail
scripts=$(dirname "$0")
# One more package than processors runs at a time, because some tests wait.
# The timeout leaves room for a slow or busy machine: the tests of the web page take a quarter of an hour on an idle one.
flags=(-vet=off '-ldflags=-s -w' -timeout=45m -p $(($(getconf _NPROCESSORS_ONLN) + 1)))
reuses() { [[ -n ${TEST_REUSE:-} && -z ${CI:-} ]]; }
reuses || flags+=(-count=1)

tags=$(sed -n 's/.*-tags[ =]\([^ ]*\).*/\1/p' <<<"$*")

if [[ -n ${TEST_EARLIER:-} ]]; then
	chosen=. packages=()
	while (($# > 0)); do
		case $1 in
		-run) chosen=$2 && shift ;;
		./* | logstore/*) packages+=("$1") ;;
		*) flags+=("$1") ;;
		esac
		shift
	done
	left=$("${GO:-go}" list -f '{{.ImportPath}} {{.Dir}}' "${packages[@]}" |
		"${GO:-go}" -C "$scripts/.." run ./integration/harness/testsleft -earlier "$TEST_EARLIER" -run "$chosen" \
			-tags "$tags" -passed "$(mktemp "$TEST_RESULTS/tests.earlier.XXXXXX")")
	[[ -n $left ]] || { echo "make test has run these tests." && exit; }
	# go test takes one pattern for all packages, so a test runs again if another package has left one of its name.
	names=$(cut -d ' ' -f 2 <<<"$left" | sort -u | paste -s -d '|' -)
	# shellcheck disable=SC2046 # Each word is a package.
	set -- -run "^($names)\$" $(cut -d ' ' -f 1 <<<"$left" | uniq)
fi

# Package needs reads this variable, so that no skip is reused after its program has been installed.
TEST_MISSING=$("$scripts/missing-tools.sh" names)
export TEST_MISSING

free_kilobytes=$(df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 { print $4 }') || true
if [[ -z ${TEST_ON_DISK:-}${LOGSTORE_SOAK:-} && -w /dev/shm ]] && ((${free_kilobytes:-0} > 6000000)) &&
	! grep -q ' /dev/shm .*noexec' /proc/mounts; then
	# go test reuses no result after TMPDIR has changed. So these runs share a directory, which none of them may remove.
	TMPDIR=/dev/shm/test.$EUID
	if reuses && mkdir -p "$TMPDIR" && [[ -O $TMPDIR && ! -L $TMPDIR ]]; then
		# Interrupted runs leave files behind.
		find "$TMPDIR" -mindepth 1 -maxdepth 1 -mmin +240 -exec rm -rf {} + || true
	else
		TMPDIR=$(mktemp -d /dev/shm/test.XXXXXX)
		trap 'rm -rf "$TMPDIR"' EXIT
		chmod 1777 "$TMPDIR"
	fi
else
	# On macOS the usual directory lies behind a symbolic link, and tests compare paths.
	TMPDIR=$(cd "${TMPDIR:-/tmp}" && pwd -P)
fi
export TMPDIR

if [[ -n ${TEST_RESULTS:-} ]]; then
	# Command testsleft reads the form and the tags from the name of the file.
	form=whole
	[[ " ${GOFLAGS:-} ${flags[*]} $*" != *" -short"* ]] || form=short
	"$scripts/../bin/gotestsum" --format=standard-quiet --hide-summary=skipped \
		--jsonfile="$(mktemp "$TEST_RESULTS/tests.$form$tags.XXXXXX")" -- "${flags[@]}" "$@"
else
	"${GO:-go}" test "${flags[@]}" "$@"
fi
