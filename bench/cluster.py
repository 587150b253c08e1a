#!/usr/bin/env python3
"""Compares a cluster of logstore with a cluster of Loki, under pushes, a dashboard and rules.

Three members keep two replicas, with S3 and Redis. They get 1 MB/s of lines in 1,000 streams, while a dashboard of six
panels is refreshed and twenty rules run. Then all members flush, and pushes and rules go on. The clusters run one after
the other with the same configuration, and the counts of each are checked against its lines. Linux only.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import copy
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
from collections.abc import Callable, Iterator

from recent import ALL, HOUR, SECOND, SERVICES, Server, Stream, make_streams

MEMBERS = 3
MEGABYTES_PER_STREAM_AND_SECOND = 0.001
REFRESH_SECONDS = 10
RULE_SECONDS = 15
STEP_SECONDS = 5
DASHBOARD_SECONDS = 900
TENANT = "fake"
WORD = "WARN"

PANELS = [
    f"sum by (detected_level) (count_over_time({ALL} | drop __error__ [{STEP_SECONDS}s]))",
    f'sum by (service_name) (rate({ALL} |= "ERROR" [1m]))',
    f"topk(5, sum by (host) (bytes_rate({ALL} [1m])))",
    'quantile_over_time(0.99, {service_name="app2"} | regexp `#(?P<n>\\d+)` | n != "" | unwrap n [1m]) by (host)',
    '{service_name="app1"}',
    f'{ALL} |= "Exception"',
]
RULES = [
    *(f'sum(count_over_time({{service_name="app{n}"}} |= "ERROR" [5m])) > 1e6' for n in range(10)),
    *(f'sum by (host) (rate({{service_name="app{n}"}} |~ "(?i)timeout|refused" [5m])) > 1e6' for n in range(10, 15)),
    *(f'sum by (service_name) (count_over_time({ALL} |= "{w}" [5m])) > 1e6' for w in ("panic", "Exception", WORD)),
    f"sum by (service_name) (bytes_rate({ALL} [5m])) > 1e9",
    'absent_over_time({service_name="app0"} [5m])',
]

Figures = dict[str, float]


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        listeners = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [listener.getsockname()[1] for listener in listeners]


def wait_for(what: str, condition: Callable[[], object]) -> None:
    deadline = time.time() + 300
    while time.time() < deadline:
        with contextlib.suppress(OSError):
            if condition():
                return
        time.sleep(0.5)
    sys.exit(f"waited in vain for {what}; -keep keeps the logs")


def ticks(start: int, end: int, period: int) -> Iterator[int]:
    """Yields the end of each period when it has come. None is left out, so a slow store does the same work."""
    for now in range(start + period, end + 1, period):
        time.sleep(max(0, now - time.time()))
        yield now


def configuration(home: pathlib.Path, ports: list[int], gossip: list[int], s3: int, redis: int) -> dict[str, object]:
    """Returns the configuration of a member. ports are those of HTTP, gRPC and gossip."""
    cache = {"redis": {"endpoint": f"127.0.0.1:{redis}", "expiration": "1h", "timeout": "5s"}}
    messages = {"max_recv_msg_size": 1 << 28, "max_send_msg_size": 1 << 28}
    ring = {"instance_id": home.name, "kvstore": {"store": "memberlist"}}
    return {
        "auth_enabled": False,
        "analytics": {"reporting_enabled": False},
        "server": {
            "http_listen_address": "127.0.0.1",
            "http_listen_port": ports[0],
            "grpc_listen_address": "127.0.0.1",
            "grpc_listen_port": ports[1],
            "grpc_server_max_recv_msg_size": 1 << 28,
            "grpc_server_max_send_msg_size": 1 << 28,
            "http_server_write_timeout": "5m",
            "log_level": "warn",
        },
        "common": {
            "path_prefix": str(home),
            "instance_addr": "127.0.0.1",
            "replication_factor": 2,
            "ring": ring,
            "storage": {"s3": {
                "endpoint": f"127.0.0.1:{s3}",
                "bucketnames": "logs",
                "region": "us-east-1",
                "access_key_id": "key",
                "secret_access_key": "secret",
                "insecure": True,
                "s3forcepathstyle": True,
            }},
        },
        "memberlist": {
            "node_name": home.name,
            "bind_addr": ["127.0.0.1"],
            "bind_port": ports[2],
            "advertise_addr": "127.0.0.1",
            "advertise_port": ports[2],
            "join_members": [f"127.0.0.1:{port}" for port in gossip],
        },
        "schema_config": {"configs": [{
            "from": "2020-01-01",
            "store": "tsdb",
            "object_store": "s3",
            "schema": "v13",
            "index": {"prefix": "index_", "period": "24h"},
        }]},
        "ingester": {"wal": {"flush_on_shutdown": True}, "lifecycler": {"id": home.name, "min_ready_duration": "0s"}},
        "frontend_worker": {"grpc_client_config": messages},
        "chunk_store_config": {"chunk_cache_config": cache},
        "query_range": {"cache_results": True, "results_cache": {"cache": cache}},
        "limits_config": {"ingestion_rate_mb": 100, "ingestion_burst_size_mb": 100, "query_timeout": "5m"},
        "ruler": {
            "storage": {"type": "local", "local": {"directory": str(home.parent / "rules")}},
            "rule_path": str(home / "rules"),
            "enable_api": True,
            "enable_sharding": True,
            "poll_interval": "10s",
        },
    }


class Traffic:
    """Counts the bytes of TCP connections between members. The calls of a member to itself do not count."""

    def __init__(self, members: list[Server]) -> None:
        self.pids = {str(member.process.pid) for member in members}
        self.received: dict[tuple[str, str], int] = {}

    def poll(self) -> int:
        """Returns the bytes so far. A connection that has ended counts as it was last seen."""
        listing = subprocess.run(["ss", "-tinpHO", "state", "established"], capture_output=True, text=True, check=True)
        sockets = re.findall(r"(\S+:\d+) +(\S+:\d+) .*?pid=(\d+).*? bytes_received:(\d+)", listing.stdout)
        owners = {(local, peer): pid for local, peer, pid, _ in sockets if pid in self.pids}
        for local, peer, pid, count in sockets:
            if pid in self.pids and owners.get((peer, local), pid) != pid:
                self.received[local, peer] = int(count)
        return sum(self.received.values())


class Cluster:
    """Three members with their S3 server and Redis, in one directory."""

    def __init__(self, stack: contextlib.ExitStack, directory: pathlib.Path, program: str, versitygw: str) -> None:
        self.stack = stack
        self.directory = directory
        self.bucket = directory / "s3" / "logs"
        for path in self.bucket, directory / "meta", directory / "rules" / TENANT:
            path.mkdir(parents=True)
        groups = [{"name": f"group{n}", "interval": f"{RULE_SECONDS}s", "rules": [{"alert": f"Rule{n}", "expr": rule}]}
                  for n, rule in enumerate(RULES)]
        (directory / "rules" / TENANT / "rules.yaml").write_text(json.dumps({"groups": groups}))

        s3, redis, *ports = free_ports(2 + 3 * MEMBERS)
        self.spawn("redis", "redis-server", "--bind", "127.0.0.1", "--port", str(redis), "--save", "")
        self.spawn("s3", versitygw, "--port", f"127.0.0.1:{s3}", "--access", "key", "--secret", "secret", "--quiet",
                   "--access-log", f"{directory}/requests.log", "posix", "--sidecar", f"{directory}/meta",
                   f"{directory}/s3")
        wait_for("the S3 server", lambda: socket.create_connection(("127.0.0.1", s3)).close() is None)
        self.members: list[Server] = []
        for n in range(MEMBERS):
            home, own = directory / f"member{n}", ports[3 * n:3 * n + 3]
            file = home.with_suffix(".yaml")
            file.write_text(json.dumps(configuration(home, own, ports[2::3], s3, redis)))
            member = Server([program, f"-config.file={file}"], directory, own[0], "/ready")
            member.process = self.spawn(home.name, *member.command)  # Server.start would wait for each in turn.
            self.members.append(member)
        for member in self.members:
            wait_for("a ready member", lambda: member.call(member.ready_path))
            wait_for("a full ring", lambda: member.call("/ring").count(b"ACTIVE") >= MEMBERS)
        self.traffic = Traffic(self.members)

    def spawn(self, name: str, *command: str) -> subprocess.Popen[bytes]:
        with open(self.directory / f"{name}.log", "w") as log:
            process = subprocess.Popen(command, cwd=self.directory, stdout=log, stderr=log)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def requests(self, method: str, prefix: str = "") -> int:
        """Returns the requests so far for objects whose keys have a prefix."""
        log = (self.directory / "requests.log").read_text()
        return len(re.findall(rf"s3_{method}Object {prefix}", log))

    def counter(self, name: str) -> int:
        """Returns the sum of a metric over all series and members."""
        metrics = "".join(member.call("/metrics").decode() for member in self.members)
        return sum(int(float(value)) for value in re.findall(rf"(?m)^loki_{name}\b.* (\S+)$", metrics))

    def objects(self, prefix: str = "") -> list[pathlib.Path]:
        return [path for path in (self.bucket / prefix).rglob("*") if path.is_file()]

    def flush(self) -> None:
        """Makes all members begin a flush at once."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda member: member.call("/flush", b""), self.members))

    def stop(self) -> None:
        """Flushes and stops the members. Loki uploads its index only now."""
        self.flush()
        puts = None
        while puts != self.requests("Put", TENANT):
            puts = self.requests("Put", TENANT)
            time.sleep(REFRESH_SECONDS)
        for member in self.members:
            member.process.terminate()
        for member in self.members:
            member.process.wait()


class Load:
    """The clients of a cluster."""

    def __init__(self, cluster: Cluster, streams: list[Stream]) -> None:
        self.members = cluster.members
        self.traffic = cluster.traffic
        self.streams = copy.deepcopy(streams, {id(stream.lines): stream.lines for stream in streams})
        # The pushed lines by service: all of them, and those with WORD.
        self.counts: dict[str, collections.Counter[str]] = {"": collections.Counter(), WORD: collections.Counter()}

    def push(self, start: int, end: int) -> None:
        """Sends one request for each host and second, to the members in turn."""
        for now in ticks(start, end, 1):
            for host, first in enumerate(range(0, len(self.streams), SERVICES)):
                body = []
                for stream in self.streams[first:first + SERVICES]:
                    values = [[str(ts), line] for ts, line in stream.entries(now - 1, 1)]
                    for text, counts in self.counts.items():
                        counts[stream.labels["service_name"]] += sum(text in line for _, line in values)
                    if values:
                        body.append({"stream": stream.labels, "values": values})
                self.send(self.members[(now + host) % MEMBERS], json.dumps({"streams": body}).encode())
            if now % REFRESH_SECONDS == 0:
                self.traffic.poll()

    def send(self, member: Server, body: bytes) -> None:
        """Retries a push that fails, as agents do."""
        wait_for("a push", lambda: member.call("/loki/api/v1/push", body) == b"")

    def watch(self, start: int, end: int) -> int:
        """Refreshes the dashboard, and returns the number of failed queries."""
        failed = 0
        with concurrent.futures.ThreadPoolExecutor(len(PANELS)) as pool:
            for turn, now in enumerate(ticks(start, end, REFRESH_SECONDS)):
                # Like Grafana, it asks for all panels at once, and aligns their range to the step.
                last = now // STEP_SECONDS * STEP_SECONDS
                answers = [pool.submit(self.members[(turn + n) % MEMBERS].call, "/loki/api/v1/query_range", query=panel,
                                       start=(last - DASHBOARD_SECONDS) * SECOND, end=last * SECOND,
                                       step=f"{STEP_SECONDS}s", limit=1000, direction="backward")
                           for n, panel in enumerate(PANELS)]
                failed += sum(answer.exception() is not None for answer in answers)
        return failed

    def check(self, start: int, end: int) -> None:
        """Ends the program unless every pushed line counts once."""
        for text, counts in self.counts.items():
            query = f'sum by (service_name) (count_over_time({ALL} |= "{text}" [{end - start + 1}s]))'
            result = json.loads(self.members[0].call("/loki/api/v1/query", query=query, time=end))["data"]["result"]
            found = collections.Counter({s["metric"]["service_name"]: int(s["value"][1]) for s in result})
            if found != counts:
                sys.exit(f"{query} counts {found.total():,} lines, but {counts.total():,} were pushed")


def measure(cluster: Cluster, load: Load, seconds: int, seconds_after: int) -> Figures:
    start = int(time.time())
    flush, end = start + seconds, start + seconds + seconds_after
    idle_cpu = sum(member.cpu_ms() for member in cluster.members)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        dashboard = pool.submit(load.watch, start, flush)
        load.push(start, flush)
    gets, chunk_gets = cluster.requests("Get"), cluster.requests("Get", TENANT)
    cluster.flush()
    # A store that has fallen behind gets its full time after the flush, too.
    rules_end = time.time() + seconds_after
    load.push(flush, end)
    time.sleep(max(0, rules_end - time.time()))

    figures: Figures = {
        "evaluations of rules": cluster.counter("prometheus_rule_evaluations_total"),
        "failed rules and panels": cluster.counter("prometheus_rule_evaluation_failures_total") + dashboard.result(),
        "CPU time, s": (sum(member.cpu_ms() for member in cluster.members) - idle_cpu) / 1000,
        "peak memory of all members, MB": sum(member.peak_mb() for member in cluster.members),
        "traffic between members, MB": cluster.traffic.poll() / 1e6,
        "chunks after the flush": len(cluster.objects(TENANT)),
        "PUTs of these chunks": cluster.requests("Put", TENANT),
        "GETs after the flush": cluster.requests("Get") - gets,
        "of these, GETs of chunks": cluster.requests("Get", TENANT) - chunk_gets,
    }
    load.check(start, end)
    cluster.stop()
    figures["stored in the end, MB"] = sum(path.stat().st_size for path in cluster.objects()) / 1e6
    figures["lines, as pushed and as counted"] = load.counts[""].total()
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("versitygw", type=os.path.abspath, help="the S3 server")
    parser.add_argument("logs", help="a directory of files NAME.log")
    parser.add_argument("stores", nargs="+", type=os.path.abspath, help="programs of logstore or Loki")
    parser.add_argument("-streams", type=int, default=1000, help="the number of streams; the rate grows with it")
    parser.add_argument("-seconds", type=int, default=300, help="the time before the flush")
    parser.add_argument("-after", type=int, default=60, help="the seconds after the flush")
    parser.add_argument("-keep", action="store_true", help="keep the directories with logs and buckets")
    args = parser.parse_args()

    megabytes_per_hour = round(args.streams * MEGABYTES_PER_STREAM_AND_SECOND * HOUR)
    streams = make_streams(args.logs, args.streams, megabytes_per_hour, with_fields=False)
    columns = []
    for program in args.stores:
        with contextlib.ExitStack() as stack:
            directory = tempfile.mkdtemp() if args.keep else stack.enter_context(tempfile.TemporaryDirectory())
            print(f"{program} runs in {directory}", file=sys.stderr)
            cluster = Cluster(stack, pathlib.Path(directory), program, args.versitygw)
            try:
                columns.append(measure(cluster, Load(cluster, streams), args.seconds, args.after))
            except urllib.error.HTTPError as error:
                sys.exit(f"{error.url}: {error}: {error.read().decode()}")

    print("| |", " | ".join(map(os.path.basename, args.stores)), "|")
    print("|---" * (len(columns) + 1) + "|")
    for name in columns[0]:
        cells = (f"{figures[name]:,.{1 if isinstance(figures[name], float) else 0}f}" for figures in columns)
        print(f"| {name} |", " | ".join(cells), "|")


if __name__ == "__main__":
    main()
