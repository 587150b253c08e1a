#!/usr/bin/env bash
# Installs what the tests and the linters need. What is there already is left alone, so a second run takes no time.
#   - Debian packages: those of integration/harness/needs/programs.txt. This needs root and apt-get.
#   - Go programs, into bin/ of the checkout: versitygw (an S3 server), fakegcs (Google Cloud Storage), golangci-lint,
#     gotestsum.
#   - npm packages: clients that push, azurite, the grammar of Grafana's editor, and the tools of the web page.
# Each argument PROGRAM=PACKAGE names one more Debian package, for a suite that needs more.
# Debian and npm packages that cannot be installed are left out, and their tests are skipped. If CI is set, that is an error.
set -euo pipefail
cd "$(dirname "$0")/.."

# The same version as in integration/harness/testservers/versitygw.go.
versitygw=github.com/versity/versitygw/cmd/versitygw@v1.8.0
# The linter's version is pinned, so that a new rule of its does not break an old commit.
golangci=2.15.0

# Debian keeps some servers in sbin, which is not in everybody's PATH.
have() { PATH="$PWD/bin:$PATH:/usr/sbin:/sbin" command -v "$1" >/dev/null 2>&1; }

# The flags are those of make build: the standard library is then compiled once for all.
install() { GOBIN="$PWD/bin" CGO_ENABLED=0 go install -trimpath -ldflags '-s -w' "$1"; }

linter_version() { PATH="$PWD/bin:$PATH" golangci-lint version 2>/dev/null || true; }

compile() {
	mkdir -p bin
	[[ -x bin/gotestsum ]] || install gotest.tools/gotestsum@v1.13.0
	have versitygw || install "$versitygw"
	[[ bin/fakegcs -nt integration/harness/fakegcs/go.mod ]] || ./scripts/build-fakegcs.sh
	[[ ${PARTS:-lint} == *lint* ]] || return 0
	[[ $(linter_version) == *"has version $golangci "* ]] || install "github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$golangci"
}

# Compiling takes the processors, and the packages below take the network.
compile &
compiling=$!

extras=
for extra in "$@"; do have "${extra%=*}" || extras+=" ${extra#*=}"; done
if [[ -n $(./scripts/missing-tools.sh names)$extras ]] && ((EUID == 0)) && have apt-get; then
	export DEBIAN_FRONTEND=noninteractive
	# The tests start servers of their own; a package must not start one with the machine's configuration. Policy 101
	# forbids that, and is only put in place where nobody else has a policy.
	if [[ ! -e /usr/sbin/policy-rc.d ]]; then
		printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
		chmod 755 /usr/sbin/policy-rc.d
		trap 'rm -f /usr/sbin/policy-rc.d' EXIT
	fi
	# Old lists may lack a package, or name a version that is gone. One broken source must not stop the others.
	apt-get update -q || true
	# shellcheck disable=SC2046,SC2086 # Each word is a package.
	apt-get install -y -q --no-install-recommends $(./scripts/missing-tools.sh debian) $extras || true
fi
missing=$(./scripts/missing-tools.sh names | paste -s -d ' ' -)

# npm leaves a copy of the lock file behind, which tells what is installed. Packages run no scripts of their own.
# With an old Node they would install, and then fail the tests. CI may skip nothing, so it tries any version.
node_is_usable() { have npm && { [[ -n ${CI:-} ]] || node -e 'process.exit(+(parseInt(process.versions.node) < 20))'; }; }
for node in integration/testdata/node ui; do
	if [[ ! $node/node_modules/.package-lock.json -nt $node/package-lock.json ]]; then
		(node_is_usable && cd "$node" && npm ci --ignore-scripts --no-audit --no-fund) || missing+=" $node/node_modules"
	fi
done

wait $compiling
if [[ -n $missing ]]; then
	echo "Not installed: ${missing# }"
	./scripts/missing-tools.sh advice
	[[ -z ${CI:-} ]] || exit 1
fi
