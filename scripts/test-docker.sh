# shellcheck shell=bash
# Sourced by the tests that need Docker. It runs the test again in namespaces of its own, with no way to other hosts,
# and starts a Docker daemon there whose files are in $work. The machine's own daemon is not touched. No registry is
# reached, so images are made of the programs of this machine.
if [[ -z ${LOGSTORE_TEST_DOCKER:-} ]]; then
	LOGSTORE_TEST_DOCKER=1 exec unshare --net --mount --propagation private "$0" "$@"
fi
cd "$(dirname "$0")/.." || exit
binary=${LOGSTORE_BIN:-$PWD/bin/logstore}
work=$(mktemp -d)
export DOCKER_HOST=unix://$work/docker.sock DOCKER_CONFIG=$work/client
# The client beside the daemon has its version, and builds with BuildKit without a plugin that the daemon lacks.
daemon=$(PATH=$PATH:/usr/sbin command -v dockerd)
client=$(dirname "$daemon")/../bin/docker
[[ -x $client ]] || client=$(command -v docker)
docker() { "$client" "$@"; }

ip link set lo up
echo '{}' >"$work/daemon.json"
"$daemon" --host "$DOCKER_HOST" --config-file "$work/daemon.json" --data-root "$work/data" --exec-root "$work/exec" \
	--pidfile "$work/pid" --iptables=false --ip6tables=false --shutdown-timeout 5 >"$work/dockerd.log" 2>&1 &
daemon_pid=$!

stop_docker() {
	docker ps -aq | xargs -r "$client" rm -f >/dev/null || true
	kill "$daemon_pid" 2>/dev/null || true
	wait "$daemon_pid" || true
	findmnt -rn -o TARGET | { grep "^$work/" || true; } | sort -r | xargs -r umount
	rm -rf "$work"
}
trap stop_docker EXIT

fail() {
	echo "FAIL: $*" >&2
	exit 1
}

# try runs a command until it succeeds, for two minutes at most.
try() {
	local deadline=$((SECONDS + 120))
	until "$@"; do
		((SECONDS < deadline)) || fail "gave up: $*"
		sleep 1
	done
}

# A machine on which the daemon cannot run ends the test with code 77, which means skipped.
until docker info >/dev/null 2>&1; do
	if ! kill -0 "$daemon_pid" 2>/dev/null || ((SECONDS > 120)); then
		tail -n 5 "$work/dockerd.log" >&2
		exit 77
	fi
	sleep 0.5
done

# stand_in NAME INSTRUCTION FILE... makes an image of files of this machine, and of the libraries that they load. It also
# has the files that the caller has put into $work/root.
stand_in() {
	local name=$1 instruction=$2 root=$work/root file
	shift 2
	mkdir -p "$root/tmp"
	chmod 1777 "$root/tmp"
	for file in "$@" $(ldd "$@" 2>/dev/null | grep -o '/[^ ]* (' | tr -d '('); do
		cp --parents -rL "$file" "$root"
	done
	tar -C "$root" -c . | docker import --change "$instruction" - "$name" >/dev/null
	rm -rf "$root"
}

# stand_in_golang makes the image in which the Dockerfile builds. Its make copies the binary under test, so that nothing
# is downloaded or compiled.
stand_in_golang() {
	install -D "$binary" "$work/root/built"
	install -D -m 644 "${TZDIR:-/usr/share/zoneinfo}/tzdata.zi" "$work/root/usr/share/zoneinfo/tzdata.zi"
	install -D -m 644 "$(go env GOROOT)/lib/time/update.bash" "$work/root/goroot/lib/time/update.bash"
	install -d "$work/root/usr/bin"
	printf '#!/bin/sh\necho /goroot\n' >"$work/root/usr/bin/go"
	# Without Go and its modules the notices cannot be made in there, so bash answers that one call with a copy.
	scripts/notices.sh "$binary" "$work/root/notices"
	# shellcheck disable=SC2016
	echo 'bash() { [[ $1 == */notices.sh && -f $1 ]] && cat /notices >"$3"; }' >"$work/root/bashrc"
	printf '#!/bin/sh\ninstall -D /built bin/logstore\n' >"$work/root/usr/bin/make"
	chmod +x "$work"/root/usr/bin/{go,make}
	stand_in golang:1.27 'ENV PATH=/usr/bin:/bin BASH_ENV=/bashrc' /etc/ssl/certs/ca-certificates.crt \
		/bin/{sh,bash,cat,chmod,ln,mkdir,mktemp,rm,sed,tar} /usr/bin/{dirname,install} /usr/sbin/zic
}
