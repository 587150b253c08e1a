#!/usr/bin/env bash
# Makes the image in each of its ways: docker build with both builders, as a release does, and as make package does. It
# checks that the images are alike, and runs the store and its tools in each as the image's user. As root.
set -euo pipefail
# shellcheck source=scripts/test-docker.sh
source "$(dirname "$0")/test-docker.sh"
arch=$(docker version -f '{{.Server.Arch}}')

stand_in_golang
DOCKER_BUILDKIT=0 docker build -q -t logstore:classic . >/dev/null
DOCKER_BUILDKIT=1 docker build -q -t logstore:buildkit . >/dev/null

# The configuration that Loki's documents give for a start on one machine keeps its data below /tmp.
cat >"$work/local.yaml" <<'YAML'
auth_enabled: false
common:
  instance_addr: 127.0.0.1
  path_prefix: /tmp/loki
  replication_factor: 1
  ring: {kvstore: {store: inmemory}}
schema_config:
  configs:
    - {from: 2024-01-01, store: tsdb, object_store: filesystem, schema: v13, index: {prefix: index_, period: 24h}}
YAML
chmod 644 "$work/local.yaml"

in_store() { docker exec -i store logstore "$@"; }
ready() {
	[[ $(docker inspect -f '{{.State.Running}}' store) == true ]] || fail "$(docker logs store 2>&1 | tail -n 3)"
	in_store health >/dev/null 2>&1
}

# use IMAGE [FLAG...] starts the store, pushes a line, finds it after a restart, and runs the tools for the bucket.
use() {
	docker run -d --name store --network none -v "$work/local.yaml:/local.yaml:ro" "$@" >/dev/null
	shift
	try ready
	echo 'card refused' | in_store push -q -label app=shop
	docker restart -t 60 store >/dev/null
	try ready
	[[ $(in_store query -q refused) == *'card refused'* ]] || fail "the line is not found"
	in_store check "$@" >/dev/null
	in_store inspect bucket "$@" >/dev/null
	docker rm -fv store >/dev/null
}

# describe prints the settings of an image, and each file with its mode, owner and size.
describe() {
	docker inspect -f '{{json .Config}}' "$1" |
		jq -S '{User, Env, WorkingDir, Volumes, ExposedPorts, Healthcheck, Entrypoint, Cmd}'
	docker create --name described "$1" >/dev/null
	docker export described | tar -tv --numeric-owner | awk '{ $4 = $5 = ""; print }'
	docker rm -v described >/dev/null
}

use logstore:classic -config.file=/local.yaml
use logstore:classic -config.file=/etc/loki/local-config.yaml
use logstore:classic

# The Docker commands of the README, in their order and on one volume: without a configuration, with it, and without.
awk '/^```yaml/ { copy = 1; next } copy && /^```/ { exit } copy' README.md >"$work/logstore.yaml"
chmod 644 "$work/logstore.yaml"
on_volume() {
	docker run -d --name store --network none -v logs:/data -v "$work/logstore.yaml:/etc/logstore.yaml:ro" \
		logstore:classic "$@" >/dev/null
	try ready
	starts=$((starts + 1))
	date "+%F %T ERROR card refused start=$starts" | in_store push -q -input=log -label app=shop
	[[ $(in_store query -q refused | grep -c 'card refused') == "$starts" ]] || fail "start $starts hides lines"
	docker stop -t 60 store >/dev/null
	docker rm store >/dev/null
}
starts=0
on_volume
on_volume -config.file=/etc/logstore.yaml -server.http-listen-address=0.0.0.0
on_volume

# The context of a release has the files that .goreleaser.yaml names, and the binaries.
install -D "$binary" "$work/release/linux/$arch/logstore"
sed -n 's/^ *extra_files: \[\(.*\)\]/\1/p' .goreleaser.yaml | tr -d , | xargs cp --parents -t "$work/release"
DOCKER_BUILDKIT=1 docker build -q -t logstore:release -f "$(sed -n 's/^ *dockerfile: //p' .goreleaser.yaml)" \
	--build-arg PREBUILT=1 "$work/release" >/dev/null
scripts/image.sh archive "$binary" "$arch" package | docker load -q >/dev/null

describe logstore:classic >"$work/classic.txt"
for way in buildkit release package; do
	describe "logstore:$way" | diff "$work/classic.txt" - || fail "the images classic and $way differ"
done
use logstore:package -config.file=/local.yaml
echo "image: docker build with both builders, a release and make package give the same image, and it works as its user"
