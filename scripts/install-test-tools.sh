#!/usr/bin/env bash
# Installs what the tests and the linters need. What is there already is left alone, so a second run takes no time.
#   - Debian packages: the servers that the tests start, Chromium, Node, shellcheck and some small tools.
#   - Go programs, into bin/ of the checkout: versitygw (an S3 server), fakegcs (Google Cloud Storage), golangci-lint,
#     gotestsum.
#   - npm packages: clients that push, azurite, the grammar of Grafana's editor, and the tools of the web page.
# Each argument PROGRAM=PACKAGE names one more Debian package, for a suite that needs more.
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
	[[ $(linter_version) == *"has version $golangci "* ]] || install "github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$golangci"
}

# Compiling takes the processors, and the packages below take the network.
compile &
compiling=$!

packages=()
have redis-server || packages+=(redis-server)
have memcached || packages+=(memcached)
have prometheus-alertmanager || have alertmanager || packages+=(prometheus-alertmanager)
have node || packages+=(nodejs)
have npm || packages+=(npm)
have chromium || packages+=(chromium)
have chromium-headless-shell || packages+=(chromium-headless-shell)
have prometheus || packages+=(prometheus)
have ip || packages+=(iproute2)
have curl || packages+=(curl)
have jq || packages+=(jq)
have bsdtar || packages+=(libarchive-tools)
have zstd || packages+=(zstd)
have logger || packages+=(bsdutils)
have logrotate || packages+=(logrotate)
# systemd-journal-remote writes the journals of the tests. Its package brings journalctl.
[[ -x /lib/systemd/systemd-journal-remote ]] || packages+=(systemd-journal-remote)
have nginx || packages+=(nginx-light)
have busybox || packages+=(busybox)
# rsyslog loads its driver for TLS from a package of its own.
[[ -n $(find /usr/lib* -maxdepth 3 -name lmnsd_gtls.so -print -quit 2>/dev/null) ]] || packages+=(rsyslog rsyslog-gnutls)
have shellcheck || packages+=(shellcheck)
for extra in "$@"; do have "${extra%=*}" || packages+=("${extra#*=}"); done
if ((${#packages[@]})); then
	if ! command -v apt-get >/dev/null 2>&1; then
		echo "install-test-tools: please install ${packages[*]}: there is no apt-get here" >&2
		exit 1
	elif [[ $(id -u) -ne 0 ]]; then
		echo "install-test-tools: please install ${packages[*]}, for example: sudo apt-get install ${packages[*]}" >&2
		exit 1
	fi
	export DEBIAN_FRONTEND=noninteractive
	# The tests start servers of their own; a package must not start one with the machine's configuration. Policy 101
	# forbids that, and is only put in place where nobody else has a policy.
	if [[ ! -e /usr/sbin/policy-rc.d ]]; then
		printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
		chmod 755 /usr/sbin/policy-rc.d
		trap 'rm -f /usr/sbin/policy-rc.d' EXIT
	fi
	# The lists may be missing or old; they are only fetched when the install fails for it.
	apt-get install -y -q --no-install-recommends "${packages[@]}" ||
		{ apt-get update -q && apt-get install -y -q --no-install-recommends "${packages[@]}"; }
fi

# npm leaves a copy of the lock file behind, which tells what is installed. Packages run no scripts of their own.
for node in integration/testdata/node ui; do
	if [[ ! $node/node_modules/.package-lock.json -nt $node/package-lock.json ]]; then
		(cd "$node" && npm ci --ignore-scripts --no-audit --no-fund)
	fi
done

wait $compiling
