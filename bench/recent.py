#!/usr/bin/env python3
"""Compares logstore with VictoriaLogs on questions about the last hour, before anything is flushed.

    recent.py LOGSTORE VICTORIALOGS LOGS [STREAMS [MEGABYTES]]

LOGS is a directory of files NAME.log. Each of 40 services repeats the lines of one file on STREAMS / 40 hosts. One stream
in twenty is busy, and the busy streams have half of the bytes. Both stores get the same hour, and then three times one
more minute and the questions, with other texts each time. Each figure is the median CPU time of the server. logstore's
answers are checked against the lines. Linux only.
"""
import collections
import contextlib
import dataclasses
import glob
import json
import os
import random
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request

SECOND = 10**9
HOUR = 3600
PUSH_SECONDS = 30
SERVICES = 40
BUSY_EVERY = 20
ROUNDS = 3
ALL = '{service_name=~".+"}'

rng = random.Random(1)


class Server:
    """A process that listens on a port of the loopback interface."""

    def __init__(self, process, port):
        self.process = process
        self.url = f"http://127.0.0.1:{port}"

    def call(self, path, body=None, **params):
        url = f"{self.url}{path}?{urllib.parse.urlencode(params)}"
        with urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": "application/json"})) as answer:
            return answer.read()

    def cpu_ms(self):
        process_clock = ~self.process.pid << 3 | 2  # what clock_getcpuclockid(3) returns
        return 1000 * time.clock_gettime(process_clock)

    def timed(self, path, **params):
        before = self.cpu_ms()
        answer = self.call(path, **params)
        return self.cpu_ms() - before, answer

    def peak_mb(self):
        with open(f"/proc/{self.process.pid}/status") as status:
            return int(re.search(r"VmHWM:\s+(\d+)", status.read())[1]) / 1024


@contextlib.contextmanager
def running(command, ready_path):
    """Runs a command in an empty directory. PORT in its arguments is replaced."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    with tempfile.TemporaryDirectory() as directory:
        command = [argument.replace("PORT", str(port)) for argument in command]
        server = Server(subprocess.Popen(command, cwd=directory, stderr=subprocess.DEVNULL), port)
        try:
            while server.process.poll() is None:
                with contextlib.suppress(OSError):
                    server.call(ready_path)
                    break
                time.sleep(0.1)
            else:
                sys.exit(f"{command[0]} has ended; run it by hand to see why: {' '.join(command)}")
            yield server
        finally:
            server.process.kill()
            server.process.wait()


class Stream:
    """A stream that repeats the lines of a file at a steady rate."""

    def __init__(self, number, lines, lines_per_second):
        self.labels = {"service_name": f"app{number % SERVICES}", "host": f"host{number // SERVICES}"}
        self.lines = lines
        self.lines_per_second = lines_per_second
        self.position = rng.uniform(0, len(lines))

    def entries(self, start, seconds):
        first = int(self.position)
        self.position += self.lines_per_second * seconds
        times = sorted(rng.sample(range(start * SECOND, (start + seconds) * SECOND), int(self.position) - first))
        return [(ts, self.lines[(first + k) % len(self.lines)]) for k, ts in enumerate(times)]


def make_streams(directory, count, megabytes):
    files = []
    for name in sorted(glob.glob(directory + "/*.log")):
        with open(name, errors="replace", newline="\n") as file:
            lines = [line.rstrip("\n") for line in file if line.strip()]
        if len(lines) > 1000:
            files.append((lines, sum(map(len, lines)) / len(lines)))
    if not files:
        sys.exit(f"{directory} has no file NAME.log with more than 1,000 lines")

    streams = []
    quiet_bytes_per_second = megabytes * 1e6 / 2 / count / HOUR
    busy = set(rng.sample(range(count), count // BUSY_EVERY))
    for number in range(count):
        lines, mean_length = files[number % SERVICES % len(files)]
        weight = BUSY_EVERY + 1 if number in busy else 1
        streams.append(Stream(number, lines, weight * quiet_bytes_per_second / mean_length))
    return streams


def push(ours, theirs, streams, start, seconds, pushed):
    """Sends one request for each host to both stores, and appends (time, service, line) to pushed."""
    for first in range(0, len(streams), SERVICES):
        body = []
        for stream in streams[first:first + SERVICES]:
            entries = stream.entries(start, seconds)
            pushed.extend((ts, stream.labels["service_name"], line) for ts, line in entries)
            if entries:
                body.append({"stream": stream.labels, "values": [[str(ts), line] for ts, line in entries]})
        if body:
            encoded = json.dumps({"streams": body}).encode()
            ours.call("/loki/api/v1/push", encoded)
            theirs.call("/insert/loki/api/v1/push", encoded, disable_message_parsing=1)


@dataclasses.dataclass
class Question:
    name: str
    logql: str
    logsql: str
    # The lines that count have this text, and are of this service if there is one.
    text: str = ""
    service: str = ""
    # limit is 0 for a count.
    limit: int = 0
    seconds: int = HOUR


def questions(sample, service):
    counts = collections.Counter(word for line in sample for word in set(re.findall(r"\b[A-Za-z]{6,}\b", line)))
    common = rng.choice(sorted(word for word, n in counts.items() if 0.005 <= n / len(sample) <= 0.02))
    fewest = max(3, min(counts.values()))
    rare = rng.choice(sorted(word for word, n in counts.items() if n <= fewest))
    known = rng.choice(sorted({i for line in sample for i in re.findall(r"\b[0-9a-f]{16,32}\b", line)}))
    absent = f"{rng.getrandbits(128):032x}"
    selector = f'{{service_name="{service}"}}'

    def search(name, text):
        return Question(name, f'{ALL} |= "{text}"', text, text, limit=100)

    return [
        Question("the newest 100 lines", ALL, "*", limit=100),
        Question("the newest 1,000 of a service", selector, selector, service=service, limit=1000),
        search("the newest 100 with a word in 1 % of the lines", common),
        search("the newest 100 with a rare word", rare),
        search("lines with an ID", known),
        search("lines with an absent ID", absent),
        Question("lines per minute by service", f"sum by (service_name) (count_over_time({ALL} [1m]))",
                 "* | stats by (_time:1m, service_name) count()"),
        Question("a word per minute", f'sum(count_over_time({ALL} |= "{common}" [1m]))',
                 f"{common} | stats by (_time:1m) count()", common),
        Question("a rule: a rare word in five minutes",
                 f'sum by (service_name) (count_over_time({ALL} |= "{rare}" [5m]))',
                 f"{rare} | stats by (service_name) count()", rare, seconds=300),
    ]


def ask(ours, theirs, q, end, pushed):
    """Returns the CPU times of both stores."""
    start = end - q.seconds
    if q.limit:
        cost, answer = ours.timed("/loki/api/v1/query_range", query=q.logql, start=start, end=end, limit=q.limit)
    elif q.seconds == HOUR:
        cost, answer = ours.timed("/loki/api/v1/query_range", query=q.logql, start=start + 60, end=end, step=60)
    else:
        cost, answer = ours.timed("/loki/api/v1/query", query=q.logql, time=end)
    their_cost, _ = theirs.timed("/select/logsql/query", query=q.logsql, start=start, end=end, limit=q.limit)

    values = [value for s in json.loads(answer)["data"]["result"] for value in s.get("values") or [s["value"]]]
    matches = sorted(ts for ts, service, line in pushed
                     if ts >= start * SECOND and q.text in line and q.service in ("", service))
    if q.limit:
        correct = sorted(int(ts) for ts, _ in values) == matches[-q.limit:]
    else:
        correct = sum(int(count) for _, count in values) == len(matches)
    if not correct:
        sys.exit(f"wrong answer to {q.logql}")
    return cost, their_cost


def measure(ours, theirs, streams):
    pushed = []
    end = int(time.time()) // 60 * 60 - 60 * ROUNDS
    for start in range(end - HOUR, end, PUSH_SECONDS):
        push(ours, theirs, streams, start, PUSH_SECONDS, pushed)
    time.sleep(6)  # VictoriaLogs writes its memory to the disk every five seconds.
    print(f"{len(pushed):,} lines, {sum(len(line) for _, _, line in pushed) / 1e6:.0f} MB, {len(streams):,} streams\n")
    print("| | logstore | VictoriaLogs | ratio |\n|---|---|---|---|")
    print_row("ingest", ours.cpu_ms(), theirs.cpu_ms())
    print_row("peak memory of ingest, MB", ours.peak_mb(), theirs.peak_mb())

    sample = [line for _, _, line in rng.sample(pushed, min(len(pushed), 50000))]
    costs = collections.defaultdict(list)
    for number in range(ROUNDS):
        push(ours, theirs, streams, end, 60, pushed)
        end += 60
        theirs.call("/internal/force_flush", b"")
        time.sleep(6)
        for q in questions(sample, f"app{number}"):
            costs[q.name].append(ask(ours, theirs, q, end, pushed))
    ratios = [print_row(name, *map(statistics.median, zip(*runs))) for name, runs in costs.items()]
    print(f"| geometric mean of the questions | | | {statistics.geometric_mean(ratios):.2f} |")


def print_row(name, ours, theirs):
    print(f"| {name} | {ours:,.1f} | {theirs:,.1f} | {ours / theirs:.2f} |")
    return ours / theirs


def main(logstore, victorialogs, logs, count="5000", megabytes="400"):
    streams = make_streams(logs, int(count), int(megabytes))
    our_command = [os.path.abspath(logstore), "-server.http-listen-address=127.0.0.1", "-server.http-listen-port=PORT",
                   "-server.grpc-listen-address=127.0.0.1", "-server.grpc-listen-port=0",
                   "-distributor.ingestion-rate-limit-mb=1000", "-distributor.ingestion-burst-size-mb=1000",
                   "-ingester.per-stream-rate-limit=1GB", "-ingester.per-stream-rate-limit-burst=1GB",
                   "-ingester.max-global-streams-per-user=0", "-querier.cache-results=false"]
    their_command = [os.path.abspath(victorialogs), "-httpListenAddr=127.0.0.1:PORT"]
    with running(our_command, "/ready") as ours, running(their_command, "/health") as theirs:
        measure(ours, theirs, streams)


if __name__ == "__main__":
    if not 4 <= len(sys.argv) <= 6:
        sys.exit(__doc__)
    main(*sys.argv[1:])
