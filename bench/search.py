#!/usr/bin/env python3
"""Compares searches with hand-written LogQL on the recorded logs, and times the screens of the web page.

    search.py BINARY LOGS DIRECTORY [WORD FIELD]
    search.py --pipes VICTORIALOGS BINARY MESSAGES    (see --pipes --help)

WORD is a frequent word and FIELD a field, for logs other than the recorded ones. With them only the page is timed.

DIRECTORY gets the store's data, and is filled only if it is new. Each figure is the CPU time of the store for the first
query of a new process, as the median of alternating runs. Of several LogQL queries the fastest counts.
"""
import contextlib
import glob
import json
import os
import re
import statistics
import subprocess
import sys
import time
import urllib.parse
import urllib.request

import page_requests
import search_pipes

RUNS = 7
SPAN = 12 * 3600
URL = "http://127.0.0.1:3177"
ALL = '{service_name=~".+"}'
API = '{service_name="nginx-api"}'
AUDIT = '{service_name="kube-audit"}'
SHOP = '{service_name="postgres-shop"}'
ROWS = [
    ("a rare word", "postmaster", [ALL + ' |~ "(?i)postmaster"']),
    ("a frequent word", "update", [ALL + ' |~ "(?i)update"']),
    ("a field", AUDIT + " verb:delete", [AUDIT + f' {f} | json | verb="delete"' for f in ("", '|= "delete"')]),
    ("a rare value", SHOP + " backend_type:postmaster",
     [SHOP + f' {f} | json | backend_type="postmaster"' for f in ("", '|= "postmaster"')]),
    ("a field without a column", API + " path:*orders*",
     [API + f' {f} | json | path=~".*orders.*"' for f in ("", '|= "orders"')]),
    ("a comparison", API + " status>=300", [API + " | json | status>=300"]),
    ("OR of two fields", AUDIT + " verb:delete OR objectRef.resource:leases",
     [AUDIT + f' {f} | json | verb="delete" or objectRef_resource="leases"' for f in ("", '|= "delete" or "leases"')]),
    ("a field, with service:", "service:kube-audit verb:delete", [AUDIT + ' | json | verb="delete"']),
]


def get(path, **params):
    with urllib.request.urlopen(URL + path + "?" + urllib.parse.urlencode(params)) as answer:
        return answer.read()


@contextlib.contextmanager
def store(binary, directory):
    """Runs the store, and yields a function that returns its CPU time in milliseconds."""
    flags = ["-server.http-listen-address=127.0.0.1", "-server.http-listen-port=3177", "-server.grpc-listen-port=0",
             "-distributor.ingestion-rate-limit-mb=1000", "-distributor.ingestion-burst-size-mb=1000",
             "-ingester.per-stream-rate-limit=1GB", "-ingester.per-stream-rate-limit-burst=1GB"]
    process = subprocess.Popen([binary, *flags], cwd=directory, stderr=subprocess.DEVNULL)
    threads = f"/proc/{process.pid}/task/*/schedstat"
    try:
        while process.poll() is None:
            with contextlib.suppress(OSError):
                get("/ready")
                break
            time.sleep(0.02)
        time.sleep(0.2)
        yield lambda: sum(int(open(thread).read().split()[0]) for thread in glob.glob(threads)) / 1e6
    finally:
        process.terminate()
        process.wait()


def fill(binary, files, directory, labels, metadata=None):
    """Pushes each file as a stream whose lines are spread over twelve hours, and returns the end of these hours.

    labels gets the name of a file, and metadata the numbers of a file and a line. A directory that exists is kept.
    """
    end = (int(max(map(os.path.getmtime, files))) // 300) * 300
    if os.path.exists(directory):
        return end

    os.mkdir(directory)
    with store(binary, directory) as cpu:
        for number, file in enumerate(files):
            stream = labels(os.path.basename(file))
            lines = open(file, errors="replace").read().splitlines()
            values = [[str(((end - SPAN) * 1000 + 1 + SPAN * 1000 * i // len(lines)) * 10**6), line]
                      + ([metadata(number, i)] if metadata else [])
                      for i, line in enumerate(lines)]
            for i in range(0, len(values), 1000):
                body = json.dumps({"streams": [{"stream": stream, "values": values[i:i + 1000]}]}).encode()
                headers = {"Content-Type": "application/json"}
                urllib.request.urlopen(urllib.request.Request(URL + "/loki/api/v1/push", body, headers))
        urllib.request.urlopen(URL + "/flush", b"")
        time.sleep(5)
        print(f"ingest: {cpu() / 1e3:.1f} s")
    return end


def timed_count(text, end, cpu):
    """Returns the LogQL of a search, the CPU time of its count, and the data of the answer."""
    query = json.loads(get("/logstore/api/v1/search", q=text, lookups="false"))["logql"]
    before = cpu()
    count = json.loads(get("/loki/api/v1/query", query=f"sum(count_over_time({query} [12h]))", time=end))
    return query, cpu() - before, count["data"]


def medians(measure, texts, runs):
    """Measures the texts in turn, and returns the medians of each text's figures."""
    rounds = [[measure(text) for text in texts] for _ in range(runs)]
    return [[statistics.median(figure) for figure in zip(*results)] for results in zip(*rounds)]


def time_screens(binary, directory, end, word, field):
    """Prints the CPU time of all requests of each screen, in a new process."""
    start_ms, end_ms = (end - SPAN) * 1000, end * 1000
    screens = {"Services": page_requests.services((start_ms + end_ms) // 2, end_ms, 300_000)}
    for search in "*", word, "status>=500":  # A range that ends now has no round bounds.
        screens[search] = page_requests.explore(search, ["status", field], start_ms + 7123, end_ms - 1234, 600_000)

    def measure(screen):
        with store(binary, directory) as cpu:
            times = [cpu()]
            for request in screens[screen]:
                get(request.path, **request.params)
                times.append(cpu())
        return [after - before for before, after in zip(times, times[1:])]

    print("| screen | requests | CPU ms | the dearest | CPU ms |")
    for (screen, requests), costs in zip(screens.items(), medians(measure, screens, 3)):
        dearest, request = max(zip(costs, requests), key=lambda pair: pair[0])
        print(f"| {screen} | {len(requests)} | {sum(costs):.0f} | {request.name} | {dearest:.0f} |", flush=True)


def main(binary, logs, directory, *page):
    end = fill(binary, sorted(glob.glob(logs + "/*.log")), directory,
               lambda name: {"service_name": re.sub(r"(-\d+)?\.log$", "", name), "filename": name})
    time_screens(binary, directory, end, *(page or ("update", "verb")))
    if page:
        return

    def measure(text):
        """Returns the CPU time of a count, the count, and the bytes that the newest 100 lines read."""
        with store(binary, directory) as cpu:
            query, took, count = timed_count(text, end, cpu)
            lines = json.loads(get("/loki/api/v1/query_range", query=query, limit=100, start=end - SPAN, end=end))
        return took, int(count["result"][0]["value"][1]), lines["data"]["stats"]["summary"]["totalBytesProcessed"]

    print("| search for | lines | search, ms | LogQL, ms | ratio | newest 100: search, MB | LogQL, MB |")
    for name, search, queries in ROWS:
        own, *others = medians(measure, (search, *queries), RUNS)
        assert all(other[1] == own[1] for other in others), (name, own, others)
        best = min(others)
        print(f"| {name} | {own[1]:,} | {own[0]:.0f} | {best[0]:.0f} | {own[0] / best[0]:.2f} "
              f"| {own[2] / 1e6:.1f} | {best[2] / 1e6:.1f} |", flush=True)


if __name__ == "__main__":
    if sys.argv[1:2] == ["--pipes"]:
        search_pipes.main(sys.argv[2:])
    elif len(sys.argv) in (4, 6):
        main(*map(os.path.abspath, sys.argv[1:4]), *sys.argv[4:])
    else:
        sys.exit(__doc__)
