"""Starts and measures the processes of a benchmark. A run fails, and keeps their logs, if one of them dies."""
import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import typing
import urllib.parse
from collections.abc import Callable, Iterator, Sequence

T = typing.TypeVar("T")

# These ports are below those of outgoing connections, so that a port stays free while its member restarts.
PORTS = range(12000, 32000)


def in_parallel(function: Callable[[T], object], items: Sequence[T]) -> None:
    with concurrent.futures.ThreadPoolExecutor(len(items)) as pool:
        list(pool.map(function, items))


class Run:
    """The directory, the ports and the processes of one run of a benchmark."""

    def __init__(self) -> None:
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="logbench-"))
        self.processes: list[Process] = []
        self.ports = random.sample(PORTS, len(PORTS))

    def free_port(self) -> int:
        while True:
            port = self.ports.pop()
            with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
                return port

    def check(self) -> None:
        for process in self.processes:
            process.check()

    def wait_for(self, what: str, condition: Callable[[], object], seconds: float = 200, pause: float = 0.05) -> None:
        deadline, reason = time.monotonic() + seconds, ""
        while time.monotonic() < deadline:
            self.check()
            try:
                if condition():
                    return
            except OSError as error:
                reason = f": {error}"
            time.sleep(pause)
        sys.exit(f"waited in vain for {what}{reason}")


@contextlib.contextmanager
def new_run(keep: bool) -> Iterator[Run]:
    """Kills all processes in the end, and removes the directory of a run that has succeeded."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    run, succeeded = Run(), False
    try:
        yield run
        run.check()
        succeeded = True
    except OSError:
        time.sleep(1)  # A dying process closes its connections before it has an exit status.
        run.check()
        raise
    finally:
        for process in run.processes:
            process.kill()
        if succeeded and not keep:
            shutil.rmtree(run.directory)
        else:
            print(f"the logs are in {run.directory}", file=sys.stderr)


class Process:
    """A server on the loopback interface. Its CPU time and its peak memory cover all of its starts."""

    def __init__(self, run: Run, name: str) -> None:
        self.name = name
        self.port = run.free_port()
        self.directory = run.directory / re.sub(r"\W+", "-", name)
        self.directory.mkdir()
        self.connections: dict[int, http.client.HTTPConnection] = {}
        self.environment = {"AWS_EC2_METADATA_DISABLED": "true"}
        self.earlier_cpu_ms = 0.0
        self.known_peak_mb = 0.0
        # The lock keeps check from taking a stop for a death. child is None while the process is not meant to run.
        self.lock = threading.Lock()
        self.child: subprocess.Popen[bytes] | None = None
        run.processes.append(self)

    def start(self, command: list[str], memory_mib: int = 0) -> None:
        environment = {**os.environ, **self.environment}
        if memory_mib:
            environment["GOMEMLIMIT"] = f"{memory_mib}MiB"
        self.connections = {}
        with open(self.directory / "log", "ab") as log:
            self.child = subprocess.Popen(command, stdout=log, stderr=log, cwd=self.directory, env=environment)

    def check(self) -> None:
        with self.lock:
            status = self.child.poll() if self.child else None
        if status is not None:
            self.report_death(status)

    def report_death(self, status: int) -> typing.NoReturn:
        how = f"by {signal.Signals(-status).name}" if status < 0 else f"with status {status}"
        tail = (self.directory / "log").read_text(errors="replace").splitlines()[-10:]
        sys.exit("\n".join([f"{self.name} has ended {how}. The end of its log:", *tail]))

    def send_signal(self, number: signal.Signals) -> None:
        if self.child:
            self.child.send_signal(number)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        self.peak_mb()  # It cannot be read afterwards.
        with self.lock:
            child, self.child = self.child, None
        assert child, f"{self.name} is not running"
        os.kill(child.pid, how)
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        self.earlier_cpu_ms += 1000 * (usage.ru_utime + usage.ru_stime)
        if child.returncode not in (0, -how):
            self.report_death(child.returncode)

    def kill(self) -> None:
        if self.child:
            self.child.kill()
            self.child.wait()

    def call(self, path: str, body: bytes | None = None, **params: object) -> bytes:
        """Sends a request, and raises an OSError if it fails. Each thread keeps its connection, as clients do."""
        kept = self.connections.pop(threading.get_ident(), None)
        connection = kept or http.client.HTTPConnection("127.0.0.1", self.port, timeout=300)
        method, headers = "GET" if body is None else "POST", {"Content-Type": "application/x-protobuf"}
        try:
            connection.request(method, f"{path}?{urllib.parse.urlencode(params)}", body, headers)
            response = connection.getresponse()
            answer = response.read()
        except (OSError, http.client.HTTPException) as error:
            if kept and isinstance(error, ConnectionError):  # The server may have closed an idle connection.
                return self.call(path, body, **params)
            raise OSError(f"{self.name}, {path}: {error!r}") from error
        self.connections[threading.get_ident()] = connection
        if response.status > 299:
            raise OSError(f"{self.name}, {path}: {response.status} {answer[:300].decode(errors='replace').strip()}")
        return answer

    def cpu_ms(self) -> float:
        self.check()  # The clock of a dead process can still be read, and would make all its work look free.
        if not self.child:
            return self.earlier_cpu_ms
        process_clock = ~self.child.pid << 3 | 2  # what clock_getcpuclockid(3) returns
        return self.earlier_cpu_ms + 1000 * time.clock_gettime(process_clock)

    def peak_mb(self) -> float:
        self.check()
        if self.child:
            status = pathlib.Path(f"/proc/{self.child.pid}/status").read_text()
            self.known_peak_mb = max(self.known_peak_mb, int(re.findall(r"VmHWM:\s+(\d+)", status)[0]) / 1024)
        return self.known_peak_mb
