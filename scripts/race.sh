#!/usr/bin/env bash
# Runs the tests of the concurrent packages under the race detector: race.sh [FLAGS OF GO TEST]
# With -list as the only argument it prints these packages, and with -list-whole those that it would test whole.
# With -compile it only compiles them and their tests, with the lowest priority.
#
# A package is concurrent if its code or its tests start a goroutine or a server, or have a lock or an atomic variable.
# A concurrent package without tests is covered by the tests of the packages that import it.
# The tests run with -short, unless a flag is -short=false. A test that takes much CPU time has a short form:
# see internal/testshort.
set -euo pipefail
cd "$(dirname "$0")/.."

# On Linux, the race detector needs a C compiler and the headers of the C library.
if [[ $* != -list && $* != -compile ]] && ! problem=$(CGO_ENABLED=1 go build -race runtime/race 2>&1); then
	[[ $* != -list-whole ]] || exit 0
	echo "$problem"
	exec ./scripts/skip.sh race all "needs a C compiler, for the race detector"
fi

concurrent='(^|[{;])[[:space:]]*go [[:alpha:]_(][^ ]*\(|\.(Try)?Go\(|AfterFunc\(|httptest\.New[[:alpha:]]*Server\('
concurrent+='|sync\.(Mutex|RWMutex|Map|WaitGroup)|"sync/atomic"|"golang\.org/x/sync/'

all=$(go list -f '{{.ImportPath}}|{{join .Imports " "}}|{{or .TestGoFiles .XTestGoFiles | len}}|{{.Dir}}' \
	./cmd/... ./internal/... ./pkg/...)
packages=()
while read -r package; do packages+=("$package"); done < <(
	while IFS='|' read -r package _ tests dir; do
		grep -qE "$concurrent" "$dir"/*.go || continue
		if ((tests > 0)); then
			echo "$package"
		else
			awk -F '|' -v package="$package" '$3 > 0 && index(" " $2 " ", " " package " ") { print $1 }' <<<"$all"
		fi
	done <<<"$all" | sort -u
)

if [[ $* == -list ]]; then
	printf '%s\n' "${packages[@]}"
elif [[ $* == -list-whole ]]; then
	for package in "${packages[@]}"; do
		grep -qE 'testing\.Short|testshort|difftest' "${package#*/}"/*.go || echo "$package"
	done
elif [[ $* == -compile ]]; then
	low_priority=(nice -n 19)
	# Linux may divide the processors among sessions first, and a browser has its own. nice counts only within one.
	if [[ -w /proc/self/autogroup ]]; then
		low_priority+=(setsid sh -c 'echo 19 >/proc/self/autogroup && exec "$@"' sh)
	fi
	GOGC=${GOGC:-400} CGO_ENABLED=1 exec "${low_priority[@]}" go list -race -test -export "${packages[@]}"
else
	# make test has run nothing under the race detector.
	unset TEST_EARLIER
	# By default each test binary sleeps for a second before it exits.
	# And the detector maps the shadow of each large allocation anew, which costs more page faults than clearing it.
	GORACE="atexit_sleep_ms=0 clear_shadow_mmap_threshold=$((32 << 20)) ${GORACE:-}" CGO_ENABLED=1 TEST_REUSE=1 \
		./scripts/go-test.sh -race -short "$@" "${packages[@]}"
fi
