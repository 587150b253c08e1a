#!/usr/bin/env python3
"""Compares words with hand-written LogQL on lines that each have a trace ID and a span ID as attributes.

    search_traces.py BINARY LOGS DIRECTORY

LOGS has files named *.log. DIRECTORY gets the store's data, and is filled only if it is new. Each time is the CPU time
of the store for the first count of a new process, as the median of alternating runs.
"""
import glob
import hashlib
import json
import os
import statistics
import sys
import time
import urllib.request

from search import ALL, SPAN, URL, get, store

RUNS = 3


def identifier(kind, stream, number, digits):
    return hashlib.sha256(f"{kind} {stream} {number}".encode()).hexdigest()[:digits]


def fill(binary, files, directory, end):
    """Pushes each file as a stream. Four successive lines belong to one trace, and two to one span."""
    os.mkdir(directory)
    with store(binary, directory) as cpu:
        for stream, file in enumerate(files):
            lines = open(file, errors="replace").read().splitlines()
            values = [[str(((end - SPAN) * 1000 + 1 + SPAN * 1000 * i // len(lines)) * 10**6), line,
                       {"trace_id": identifier("trace", stream, i // 4, 32),
                        "span_id": identifier("span", stream, i // 2, 16)}]
                      for i, line in enumerate(lines)]
            for i in range(0, len(values), 1000):
                labels = {"service_name": os.path.basename(file)}
                body = json.dumps({"streams": [{"stream": labels, "values": values[i:i + 1000]}]}).encode()
                headers = {"Content-Type": "application/json"}
                urllib.request.urlopen(urllib.request.Request(URL + "/loki/api/v1/push", body, headers))
        urllib.request.urlopen(URL + "/flush", b"")
        time.sleep(5)
        print(f"ingest: {cpu() / 1e3:.1f} s")


def main(binary, logs, directory):
    files = sorted(glob.glob(logs + "/*.log"), key=os.path.getsize, reverse=True)
    end = (int(max(map(os.path.getmtime, files))) // 300) * 300
    if not os.path.exists(directory):
        fill(binary, files, directory, end)

    def measure(text):
        """Returns the CPU time of a count, and the bytes that it reads."""
        with store(binary, directory) as cpu:
            query = json.loads(get("/logstore/api/v1/search", q=text, lookups="false"))["logql"]
            before = cpu()
            count = json.loads(get("/loki/api/v1/query", query=f"sum(count_over_time({query} [12h]))", time=end))
            return cpu() - before, count["data"]["stats"]["summary"]["totalBytesProcessed"]

    trace, span = identifier("trace", 0, 7, 32), identifier("span", 0, 7, 16)
    absent = identifier("absent", 0, 0, 32)
    print("| search for | search, ms | LogQL, ms | search, MB | LogQL, MB |")
    for name, search, stages in [
        ("a trace ID", trace, f'| trace_id="{trace}"'),
        ("a span ID", span, f'| span_id="{span}"'),
        ("an absent ID", absent, f'|= "{absent}"'),
        ("an absent word", "deadlock", '|~ "(?i)deadlock"'),
        ("a frequent word", "order", '|~ "(?i)order"'),
    ]:
        runs = [[measure(text) for text in (search, f"{ALL} {stages}")] for _ in range(RUNS)]
        own, other = [[statistics.median(figure) for figure in zip(*results)] for results in zip(*runs)]
        print(f"| {name} | {own[0]:.0f} | {other[0]:.0f} | {own[1] / 1e6:.1f} | {other[1] / 1e6:.1f} |", flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*map(os.path.abspath, sys.argv[1:]))
