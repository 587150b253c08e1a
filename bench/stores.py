"""The stores that live.py, export.py and weeks.py compare, and their questions in both languages."""
import abc
import argparse
import concurrent.futures
import itertools
import json
import os
import pathlib
import shutil
import socket
import time
import typing
from collections.abc import Callable

from bucket import Bucket, Request
from dashboards import nanoseconds
from processes import Process, Run, in_parallel
from recent import HOUR, SECOND

LINE_LIMIT = 1000

Config = dict[str, typing.Any]
# An answer has the same form for both stores: sorted names, timestamps, or samples.
Answer = list[str] | list[int] | list[tuple[int, str, str]]


class Question(typing.NamedTuple):
    name: str
    # A graph has a step. The others ask for an instant query, the newest lines, or the values of the label pod.
    kind: typing.Literal["graph", "number", "lines", "pods"]
    seconds: int
    logql: str
    logsql: str
    step: int = 0


def program(path: str) -> str:
    found = shutil.which(os.path.abspath(path))
    if not found:
        raise argparse.ArgumentTypeError(f"{path} is not an executable file")
    return found


def argument_parser(description: str) -> argparse.ArgumentParser:
    """Returns a parser of the arguments that the three benchmarks share."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("logstore", type=program)
    parser.add_argument("victorialogs", type=program)
    parser.add_argument("--schema", choices=["v11", "v13"], default="v11", help="v11 on boltdb-shipper, v13 on tsdb")
    parser.add_argument("--memory", type=int, default=0, metavar="MIB", help="limit the memory of each process")
    parser.add_argument("--keep", action="store_true", help="keep the logs and files also if the run succeeds")
    return parser


def print_header(*columns: str) -> None:
    print("| " + " | ".join(columns) + " |\n" + "|---" * len(columns) + "|")


def print_row(name: str, *figures: float) -> None:
    cells = (f"{figure:,}" if isinstance(figure, int) else f"{figure:,.1f}" for figure in figures)
    print(f"| {name} | " + " | ".join(cells) + " |", flush=True)


def merged(base: Config, changes: Config) -> Config:
    both = {key: merged(base[key], value) for key, value in changes.items() if isinstance(base.get(key), dict)}
    return base | changes | both


class Store(abc.ABC):
    """Some processes that are measured together. Requests go to the serving members in turn."""

    def __init__(self, run: Run, args: argparse.Namespace, name: str, members: int) -> None:
        self.run = run
        self.args = args
        self.name = name
        self.members = [Process(run, f"{name} {number}") for number in range(members)]
        self.serving = self.members
        self.turns = itertools.count(1)
        self.bucket_requests: list[Request] = []

    def call(self, path: str, body: bytes | None = None, **params: object) -> bytes:
        serving = self.serving
        return serving[next(self.turns) % len(serving)].call(path, body, **params)

    def cpu_ms(self) -> float:
        return sum(member.cpu_ms() for member in self.members)

    def peak_mb(self) -> float:
        return max(member.peak_mb() for member in self.members)

    def disk_mb(self) -> float:
        files = (file for member in self.members for file in (member.directory / "data").rglob("*"))
        return sum(map(size_of, files)) / 1e6

    def stop(self) -> None:
        in_parallel(Process.stop, self.members)

    @abc.abstractmethod
    def start(self) -> None:
        """Returns when all members are ready."""

    @abc.abstractmethod
    def push(self, body: bytes) -> None:
        """Returns when the store has accepted a push."""

    @abc.abstractmethod
    def flush(self) -> None:
        """Returns when the pushed lines are stored."""

    @abc.abstractmethod
    def ask(self, question: Question, end: int) -> bytes:
        """Returns the response to a question whose range ends at a second."""

    @abc.abstractmethod
    def parse(self, question: Question, response: bytes) -> Answer:
        """Is separate from ask, so that the time of parsing is not measured."""


def size_of(file: pathlib.Path) -> int:
    try:
        return file.stat().st_size if file.is_file() else 0
    except FileNotFoundError:  # A running store has just removed it.
        return 0


class Logstore(Store):
    """Members of logstore or of Loki on one bucket. Only their limits differ from the defaults."""

    def __init__(self, run: Run, args: argparse.Namespace, name: str, binaries: list[str], replicas: int = 1,
                 bucket: Bucket | None = None, settings: Config | None = None) -> None:
        super().__init__(run, args, name, len(binaries))
        self.binaries = binaries
        self.replicas = replicas
        self.bucket = bucket or Bucket()
        self.bucket_requests = self.bucket.requests
        self.settings = settings or {}
        self.grpc_ports = [run.free_port() for _ in binaries]
        self.gossip_ports = [run.free_port() for _ in binaries]

    def use_redis(self) -> None:
        """Starts a Redis for the caches of chunks and results. Its CPU time does not count."""
        redis = Process(self.run, f"{self.name} redis")
        redis.start(["redis-server", "--bind", "127.0.0.1", "--port", str(redis.port), "--save", ""])
        self.run.wait_for(redis.name, lambda: socket.create_connection(("127.0.0.1", redis.port)))
        cache = {"redis": {"endpoint": f"127.0.0.1:{redis.port}", "expiration": "1h"}}
        self.settings = merged(self.settings, {
            "chunk_store_config": {"chunk_cache_config": cache},
            "query_range": {"results_cache": {"cache": cache}},
        })

    def configuration(self, number: int) -> Config:
        member, name, is_v13 = self.members[number], f"m{number}", self.args.schema == "v13"
        gossips = len(self.members) > 1 or "target" in self.settings  # Without gossip, each target runs the compactor.
        config: Config = {
            "auth_enabled": False,
            "analytics": {"reporting_enabled": False},
            "server": {
                "http_listen_address": "127.0.0.1",
                "http_listen_port": member.port,
                "grpc_listen_address": "127.0.0.1",
                "grpc_listen_port": self.grpc_ports[number],
                "grpc_server_max_recv_msg_size": 1 << 27,
                "grpc_server_max_send_msg_size": 1 << 27,
                "http_server_write_timeout": "5m",
                "log_level": "warn",
            },
            "common": {
                "path_prefix": str(member.directory / "data"),
                "instance_addr": "127.0.0.1",
                "replication_factor": self.replicas,
                "ring": {"instance_id": name, "kvstore": {"store": "memberlist" if gossips else "inmemory"}},
                "storage": {"s3": {
                    "endpoint": f"127.0.0.1:{self.bucket.server_port}",
                    "bucketnames": "logs",
                    "region": "us-east-1",
                    "access_key_id": "key",
                    "secret_access_key": "secret",
                    "insecure": True,
                    "s3forcepathstyle": True,
                }},
            },
            "schema_config": {"configs": [{
                "from": "2021-04-25",
                "store": "tsdb" if is_v13 else "boltdb-shipper",
                "object_store": "s3",
                "schema": self.args.schema,
                "index": {"prefix": "index_", "period": "24h"},
            }]},
            "ingester": {"lifecycler": {"id": name, "min_ready_duration": "0s", "final_sleep": "0s"}},
            "query_range": {"cache_results": True},
            "limits_config": {
                "reject_old_samples": False,
                "ingestion_rate_mb": 1000,
                "ingestion_burst_size_mb": 1000,
                "max_global_streams_per_user": 0,
                "query_timeout": "5m",
                "allow_structured_metadata": is_v13,
            },
        }
        if gossips:
            config["memberlist"] = {
                "node_name": name,
                "bind_addr": ["127.0.0.1"],
                "bind_port": self.gossip_ports[number],
                "advertise_addr": "127.0.0.1",
                "advertise_port": self.gossip_ports[number],
                "join_members": [f"127.0.0.1:{port}" for port in self.gossip_ports],
            }
        return merged(config, self.settings)

    def start(self, settings: Config | None = None) -> None:
        """Starts the members that are stopped. The settings apply until they stop again."""
        for number, member in enumerate(self.members):
            if not member.child:
                config = merged(self.configuration(number), settings or {})
                (member.directory / "config.yaml").write_text(json.dumps(config))
                member.start([self.binaries[number], "-config.file=config.yaml"], self.args.memory)
        for member in self.members:
            self.run.wait_for(member.name, lambda: member.call("/ready"))
        if len(self.members) > 1:
            self.run.wait_for(f"the ring of {self.name}", self.has_whole_ring, pause=0.5)
            time.sleep(1)  # The members connect to each other.

    def has_whole_ring(self) -> bool:
        return all(member.call("/ring").count(b"ACTIVE") >= len(self.members) for member in self.members)

    def stop(self) -> None:
        """Also removes the local files, so that the next start has only the bucket."""
        super().stop()
        for member in self.members:
            shutil.rmtree(member.directory / "data")

    def push(self, body: bytes) -> None:
        """Repeats a push that fails, as agents do."""
        self.run.wait_for("a push", lambda: self.call("/loki/api/v1/push", body) == b"", seconds=60, pause=0.5)

    def flush(self) -> None:
        in_parallel(lambda member: member.call("/flush", b"", wait="true"), self.members)

    def bucket_mb(self) -> float:
        return sum(size for _, size in self.bucket.sizes()) / 1e6

    def ask(self, question: Question, end: int) -> bytes:
        query, start, end = question.logql, (end - question.seconds + question.step) * SECOND, end * SECOND
        if question.kind == "pods":
            return self.call("/loki/api/v1/label/pod/values", query=query, start=start, end=end)
        if question.kind == "number":
            return self.call("/loki/api/v1/query", query=query, time=end)
        step = question.step or HOUR
        return self.call("/loki/api/v1/query_range", query=query, start=start, end=end, step=step, limit=LINE_LIMIT)

    def parse(self, question: Question, response: bytes) -> Answer:
        data = json.loads(response)["data"]
        if question.kind == "pods":
            return sorted(data)
        if question.kind == "lines":
            return sorted(int(value[0]) for stream in data["result"] for value in stream["values"])
        return sorted((ts if question.step else 0, "".join(series["metric"].values()), f"{float(value):.7g}")
                      for series in data["result"] for ts, value in series.get("values") or [series["value"]])

    def profile(self, directory: pathlib.Path, work: Callable[[], object]) -> None:
        """Writes a CPU profile of each member while some work is repeated."""
        def write(member: Process) -> None:
            (directory / f"{member.directory.name}.pprof").write_bytes(member.call("/debug/pprof/profile", seconds=12))

        directory.mkdir(parents=True, exist_ok=True)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            profiling = pool.submit(in_parallel, write, self.members)
            while not profiling.done():
                work()
            profiling.result()


class VictoriaLogs(Store):
    """VictoriaLogs with its defaults, on the local disk. It splits JSON lines into fields, unless told otherwise."""

    def __init__(self, run: Run, args: argparse.Namespace, whole_lines: bool = False) -> None:
        super().__init__(run, args, "VictoriaLogs", 1)
        self.parsing = {"disable_message_parsing": "1"} if whole_lines else {"_msg_field": "message"}

    def start(self) -> None:
        process = self.members[0]
        process.start([
            self.args.victorialogs,
            "-storageDataPath=data",
            f"-httpListenAddr=127.0.0.1:{process.port}",
            "-retentionPeriod=100y",
            "-search.maxQueryDuration=5m",
            f"-memory.allowedBytes={int(0.6 * self.args.memory * 2**20)}",  # Its default is 60 % of the machine.
        ], self.args.memory)
        self.run.wait_for(self.name, lambda: self.call("/health"))

    def push(self, body: bytes) -> None:
        self.call("/insert/loki/api/v1/push", body, **self.parsing)

    def flush(self) -> None:
        self.call("/internal/force_flush", b"")

    def ask(self, question: Question, end: int) -> bytes:
        start, limit = end - question.seconds, LINE_LIMIT if question.kind == "lines" else 0
        return self.call("/select/logsql/query", query=question.logsql, start=start, end=end, limit=limit)

    def parse(self, question: Question, response: bytes) -> Answer:
        rows = [json.loads(row) for row in response.splitlines()]
        if question.kind == "pods":
            return sorted(row["pod"] for row in rows)
        if question.kind == "lines":
            return sorted(nanoseconds(row["_time"]) for row in rows)
        samples = []
        for row in rows:
            # LogsQL names a step by its start, and LogQL by its end.
            ts = nanoseconds(row.pop("_time")) // SECOND + question.step if question.step else 0
            value = float(row.pop("n"))
            samples.append((ts, "".join(row.values()), f"{value:.7g}"))
        return sorted(samples)
