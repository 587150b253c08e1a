#!/usr/bin/env bash
# Runs docker-compose.yaml with stand-in images of the same names, made of programs on this machine: nginx, Debian's
# redis, prometheus, alertmanager and shell, and versitygw. Alloy and Grafana, of which there is no package, are left out;
# a push over the gateway stands in for Alloy. As root; make deploy-test installs what it needs.
set -euo pipefail
# shellcheck source=scripts/test-docker.sh
source "$(dirname "$0")/test-docker.sh"
project=logstore-test
services=(logstore-1 logstore-2 logstore-3 gateway buckets versitygw redis alertmanager prometheus generator)
loop=

finish() {
	if (($?)); then docker-compose -p "$project" logs --tail=20 2>&1 | tail -80 || true; fi
	if [[ -n $loop ]]; then kill "$loop" 2>/dev/null || true; fi
	stop_docker
}
trap finish EXIT

model=$(docker-compose config --format json)
[[ $(jq '[.services[] | select(.build)] | length' <<<"$model") == 1 ]] || fail "not one service builds the image"
jq -e '.services.alloy | (.command[] | select(startswith("--storage.path=")) | ltrimstr("--storage.path=")) as $path |
	any(.volumes[]; .type == "volume" and .target == $path)' <<<"$model" >/dev/null || fail "Alloy loses its positions"

stand_in_golang
versitygw=$(realpath "$(PATH=$PWD/bin:$PATH command -v versitygw)")
stand_in versity/versitygw:v1.8.0 "ENTRYPOINT [\"$versitygw\"]" "$versitygw"
stand_in busybox:1.37 'ENV PATH=/bin:/usr/bin' /bin/sh /bin/mkdir /bin/date /bin/sleep /bin/mv
stand_in redis:7 'ENV PATH=/usr/bin' /usr/bin/redis-server
stand_in prom/prometheus:v3.5.0 'ENTRYPOINT ["/usr/bin/prometheus"]' /usr/bin/prometheus
stand_in prom/alertmanager:v0.28.1 'ENTRYPOINT ["/usr/bin/prometheus-alertmanager"]' /usr/bin/prometheus-alertmanager /usr/share/prometheus/alertmanager
nginx=$(realpath "$(command -v nginx)")
mkdir -p "$work"/root/{run,var/{log,lib,run,tmp}/nginx}
stand_in nginx:1.28 "ENTRYPOINT [\"$nginx\", \"-p\", \"/\", \"-c\", \"/etc/nginx/nginx.conf\", \"-g\", \"daemon off; user root;\"]" \
	"$nginx" /etc/passwd /etc/group

DOCKER_BUILDKIT=0 docker-compose -p "$project" up -d --no-deps "${services[@]}"
address() { docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$(docker-compose -p "$project" ps -q "$1")"; }
gateway=http://$(address gateway):3100
active() { [[ $(curl -fsS -H 'Accept: application/json' "http://$(address logstore-1):3100/ring" | grep -o '"state":"ACTIVE"' | wc -l) == 3 ]]; }
healthy() { for i in 1 2 3; do [[ $(docker inspect -f '{{.State.Health.Status}}' "$(docker-compose -p "$project" ps -q logstore-$i)") == healthy ]] || return 1; done; }
try active
try healthy
# The dashboards group by the label pod.
apart() { curl -fsS -G "http://$(address prometheus):9090/api/v1/query" --data-urlencode 'query=count by (pod) (loki_build_info)' | jq -e '.data.result | length == 3' >/dev/null; }
try apart
now=$(date +%s)
push() { curl -fsS -H 'Content-Type: application/json' "$gateway/loki/api/v1/push" -d "{\"streams\":[{\"stream\":{\"app\":\"compose\"},\"values\":[[\"${now}000000000\",\"through the gateway\"]]}]}"; }
found() { curl -fsS -G "$gateway/loki/api/v1/query_range" --data-urlencode 'query={app="compose"}' | grep -q 'through the gateway'; }
try push
try found
# A real client, and the requests of Grafana's Explore and of its variables, through the gateway.
node integration/testdata/node/pino.mjs "$gateway" api 100
end=$(date +%s)
ask() { curl -fsS -G -H 'X-Loki-Response-Encoding-Flags: categorize-labels' "$gateway/loki/api/v1/$1" --data-urlencode "start=$((end - 3600))000000000" --data-urlencode "end=$((end + 60))000000000" "${@:2}"; }
shipped() { ask query_range --data-urlencode 'query={app="api"}' --data-urlencode direction=backward --data-urlencode limit=1000 --data-urlencode step=2000ms | grep -q '"encodingFlags":\["categorize-labels"\]'; }
volume() { ask query_range --data-urlencode 'query=sum by (level, detected_level) (count_over_time({app="api"}[1m]))' --data-urlencode step=60000ms | grep -q '"matrix"'; }
try shipped
try volume
try eval 'ask label/app/values | grep -q compose'
docker kill "$(docker-compose -p "$project" ps -q logstore-2)" >/dev/null
try push
try found
docker-compose -p "$project" restart gateway
gateway=http://$(address gateway):3100
try push
echo "compose: three members are healthy, and a line pushed through the gateway is found, also by a gateway that starts while a member is down"

# The failures of docs/getting-started.md: its commands one after the other, while its loop pushes.
block() { scripts/page-commands.sh docs/getting-started.md "$1" bash; }
docker-compose -p "$project" start logstore-2
try active
block 1 | grep -v '^docker compose up' >"$work/loop.sh"
bash "$work/loop.sh" >"$work/answers" 2>&1 &
loop=$!
demo() { eval "${1//docker compose/docker-compose -p $project}"; }
while read -r command; do
	echo "demo: $command"
	demo "$command" </dev/null && echo
	sleep 10
done < <(block 2)
kill "$loop"
wait "$loop" 2>/dev/null || true
loop=
stored=$(demo "$(block 2 | tail -1)" | grep -o '"[0-9]*"\]' | tr -dc 0-9)
pushed=$(grep -c '^204$' "$work/answers")
if ((pushed < 100)) || grep -v '^204$' "$work/answers" || ((stored < pushed)); then
	echo "demo: $pushed pushes, $stored lines found" >&2
	exit 1
fi
echo "demo: $pushed pushes while members and the bucket failed, none refused, $stored lines found"

# Services as people write them for Loki's image. The manual's health check goes into the one that has none.
docker-compose -p "$project" down -t 1
project=loki-test
export COMPOSE_FILE=$work/loki/compose.yaml
cp -r integration/deploy/testdata/loki-compose "$work/loki"
chmod 644 "$work/loki/loki.yaml"
check=$(grep -m 1 '^healthcheck:' docs/migration.md)
echo "services: {manual: {$check}}" >"$work/loki/manual.yaml"
COMPOSE_FILE+=:$work/loki/manual.yaml
docker-compose -p "$project" up -d --wait --wait-timeout 120
for service in $(docker-compose config --services); do
	in_service() { docker-compose -p "$project" exec -T -e LOKI_ADDR=127.0.0.1:3200 "$service" logstore "$@"; }
	echo 'card refused' | in_service push -q -label app=shop
	[[ $(in_service query -q refused) == *'card refused'* ]] || fail "$service does not find its line"
done
echo "compose: services of Loki with other users, another port and their own health checks are healthy"
