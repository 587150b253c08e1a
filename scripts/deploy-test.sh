#!/usr/bin/env bash
# Runs the image, Compose, the gateways and the chart beside the real programs: deploy-test.sh [PART...]. As root.
#
# The parts are image, compose, gateway, signin, minio, seaweedfs, pods, chart and kubelet. make tools DOCKER=1 installs
# Docker and nginx. The kubelet needs cgroup v1, and Debian's containerd, busybox-static and containernetworking-plugins.
# Where there is micromamba, this script installs the other programs from conda-forge into bin/deploy-tools, or into
# $DEPLOY_TOOLS. Each part runs in a network of its own, which reaches no other host. The last lines say what passed,
# failed or was skipped.
set -euo pipefail
cd "$(dirname "$0")/.."
parts=("$@")
(($#)) || parts=(image compose gateway signin minio seaweedfs pods chart kubelet)
tools=${DEPLOY_TOOLS:-$PWD/bin/deploy-tools}
export LOGSTORE_BIN=${LOGSTORE_BIN:-$PWD/bin/logstore} LOGSTORE_DEPLOY_TEST=1
export PATH=$tools/proxies/sbin:$tools/proxies/bin:$tools/new/bin:$tools/seaweedfs/bin:$PATH:/usr/sbin
log=$(mktemp)
trap 'rm -f "$log"' EXIT
results=()

have() { command -v "$1" >/dev/null; }

# conda NAME PACKAGE... installs packages into a directory of that name, unless it has the same ones.
conda() {
	local dir=$tools/$1
	shift
	if ! have micromamba || [[ $(cat "$dir/installed" 2>/dev/null) == "$*" ]]; then return; fi
	micromamba create -q -y -p "$dir" -c conda-forge "$@" && echo "$*" >"$dir/installed"
}

((EUID == 0)) || { echo "deploy-test: needs root, for Docker and for network namespaces" >&2 && exit 1; }
# Debian's nginx is too old for the gateway of Compose.
[[ ${parts[*]} =~ ^(image|seaweedfs|pods|kubelet)$ ]] || conda proxies 'nginx>=1.28' oauth2-proxy
if [[ ! ${parts[*]} =~ ^(image|signin|seaweedfs|pods|kubelet)$ ]]; then
	./scripts/install-test-tools.sh local
	conda new docker-compose minio-server minio-client etcd kubernetes-server 'kubernetes-helm>=4'
	# The oldest Kubernetes that the chart allows.
	conda old kubernetes-server=1.25 kubernetes-helm=3
fi

# script NAME PROGRAM... runs scripts/NAME-test.sh, which needs the programs.
script() {
	local name=$1 program code=0
	shift
	for program in "$@"; do
		have "$program" || { results+=("skipped $name: needs $program") && return; }
	done
	"scripts/$name-test.sh" || code=$?
	case $code in
	0) results+=("passed  $name") ;;
	77) results+=("skipped $name: Docker's daemon does not run on this machine") ;;
	*) results+=("FAILED  $name") ;;
	esac
}

# tests NAME PATTERN runs Go tests.
tests() {
	local line
	go test -count=1 -vet=off -ldflags=-w -timeout 30m -v -run "$2" ./integration/deploy | tee "$log" ||
		results+=("FAILED  $1")
	while read -r line; do results+=("$line"); done < <(awk -v part="$1" '
		/^--- PASS/ { print "passed  " part ": " $3 }
		/^--- SKIP/ { sub(/^[^ ]* *[^ ]*: /, "", reason); print "skipped " part ": " $3 " " reason }
		{ reason = $0 }' "$log")
}

for part in "${parts[@]}"; do
	case $part in
	image) script image dockerd ;;
	compose)
		if [[ $(nginx -v 2>&1) =~ /1\.(1[0-9]|2[0-6])\. ]]; then
			results+=("skipped compose: needs nginx 1.27.3 or later")
		else
			script compose dockerd docker-compose nginx
		fi
		;;
	gateway) tests gateway 'TestReal.*Gateway' ;;
	signin)
		tests signin TestRealSignIn
		# Since 1.23, nginx joins repeated Set-Cookie headers in its variables. The recipe must work either way.
		if [[ -x /usr/sbin/nginx && $(command -v nginx) != /usr/sbin/nginx ]]; then
			PATH=/usr/sbin:$PATH tests "signin with the system's nginx" TestRealSignIn
		fi
		;;
	minio) tests minio TestRealMinIO ;;
	seaweedfs)
		conda seaweedfs seaweedfs
		tests seaweedfs TestRealSeaweedFS
		;;
	pods) tests pods TestRealPod ;;
	chart)
		tests chart 'TestRealChart$'
		if [[ -d $tools/old ]]; then
			PATH=$tools/old/bin:$PATH tests 'chart on Kubernetes 1.25' 'TestRealChart$'
		else
			results+=("skipped chart on Kubernetes 1.25: needs micromamba")
		fi
		;;
	kubelet)
		./scripts/install-test-tools.sh local
		conda node kubernetes-server kubernetes-node kubernetes-client 'kubernetes-helm>=4' etcd coredns
		PATH=$tools/node/bin:$PWD/bin:$PATH tests kubelet TestRealKubelet
		;;
	*) echo "deploy-test: there is no part $part" >&2 && exit 2 ;;
	esac
done
printf 'deploy-test: %s\n' "${results[@]}" \
	"not run here: the shippers of docs/shippers.md, Grafana, ingress controllers, systemd, goreleaser"
[[ ${results[*]} != *FAILED* ]]
