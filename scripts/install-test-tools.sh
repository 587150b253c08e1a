#!/usr/bin/env bash
# Installs what the tests and the linters need: install-test-tools.sh quick|local|system [PROGRAM=PACKAGE...]
# What is there already is left alone, so a second run takes no time. Each scope includes those above it.
#   quick   versitygw (an S3 server) and gotestsum, into bin/ of the checkout.
#   local   fakegcs (Google Cloud Storage) and golangci-lint, likewise. And npm packages, into the checkout: clients that
#           push, azurite, the grammar of Grafana's editor, and the tools of the web page.
#   system  the Debian packages of integration/harness/needs/programs.txt, and of the arguments. This needs root.
# Debian and npm packages that cannot be installed are left out, and their tests are skipped. If CI is set, that is an error.
set -euo pipefail
cd "$(dirname "$0")/.."
scope=${1:-}
case $scope in
quick | local | system) shift ;;
*) echo "usage: install-test-tools.sh quick|local|system [PROGRAM=PACKAGE...]" >&2 && exit 2 ;;
esac

# The same version as in integration/harness/testservers/versitygw.go.
versitygw=github.com/versity/versitygw/cmd/versitygw@v1.12.0
# The linter's version is pinned, so that a new rule of its does not break an old commit.
golangci=2.16.0

# Debian keeps some servers in sbin, which is not in everybody's PATH.
have() { PATH="$PWD/bin:$PATH:/usr/sbin:/sbin" command -v "$1" >/dev/null 2>&1; }

# The flags are those of make build: the standard library is then compiled once for all.
install() {
	echo "Building $1 into bin/"
	GOBIN="$PWD/bin" CGO_ENABLED=0 go install -trimpath -ldflags '-s -w' "$1"
}

linter_version() { PATH="$PWD/bin:$PATH" golangci-lint version 2>/dev/null || true; }

compile() {
	mkdir -p bin
	[[ -x bin/gotestsum ]] || install gotest.tools/gotestsum@v1.13.0
	have versitygw || install "$versitygw"
	[[ $scope != quick ]] || return 0
	[[ bin/fakegcs -nt integration/harness/fakegcs/go.mod ]] || ./scripts/build-fakegcs.sh
	[[ ${PARTS:-lint} == *lint* ]] || return 0
	[[ $(linter_version) == *"has version $golangci "* ]] || install "github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$golangci"
}

if [[ $scope == quick ]]; then
	compile
	exit
fi

# Compiling takes the processors, and the packages below take the network.
compile &
compiling=$!

extras=
for extra in "$@"; do have "${extra%=*}" || extras+=" ${extra#*=}"; done
if [[ $scope == system && -n $(./scripts/missing-tools.sh names)$extras ]] && ((EUID == 0)) && have apt-get; then
	# Old lists may lack a package, or name a version that is gone. One broken source must not stop the others.
	apt-get update -q || true
	# shellcheck disable=SC2046,SC2086 # Each word is a package.
	./scripts/install-debian-packages.sh $(./scripts/missing-tools.sh debian) $extras || true
fi
missing=$(./scripts/missing-tools.sh names | paste -s -d ' ' -)

# npm leaves a copy of the lock file behind, which tells what is installed. Packages run no scripts of their own.
# With an old Node they would install, and then fail the tests. CI may skip nothing, so it tries any version.
node_is_usable() { have npm && { [[ -n ${CI:-} ]] || node -e 'process.exit(+(parseInt(process.versions.node) < 26))'; }; }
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
