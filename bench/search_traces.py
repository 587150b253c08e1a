#!/usr/bin/env python3
"""Compares words with hand-written LogQL on lines that each have a trace ID and a span ID as attributes.

    search_traces.py BINARY LOGS DIRECTORY

LOGS has files named *.log. DIRECTORY gets the store's data, and is filled only if it is new. Each time is the CPU time
of the store for the first count of a new process, as the median of alternating runs.
"""
import glob
import hashlib
import os
import sys

from search import ALL, fill, medians, store, timed_count

RUNS = 3


def identifier(kind, stream, number, digits):
    return hashlib.sha256(f"{kind} {stream} {number}".encode()).hexdigest()[:digits]


def attributes(stream, line):
    """Four successive lines belong to one trace, and two to one span."""
    return {"trace_id": identifier("trace", stream, line // 4, 32),
            "span_id": identifier("span", stream, line // 2, 16)}


def main(binary, logs, directory):
    files = sorted(glob.glob(logs + "/*.log"), key=os.path.getsize, reverse=True)
    end = fill(binary, files, directory, lambda name: {"service_name": name}, attributes)

    def measure(text):
        """Returns the CPU time of a count, and the bytes that it reads."""
        with store(binary, directory) as cpu:
            _, took, count = timed_count(text, end, cpu)
            return took, count["stats"]["summary"]["totalBytesProcessed"]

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
        own, other = medians(measure, (search, f"{ALL} {stages}"), RUNS)
        print(f"| {name} | {own[0]:.0f} | {other[0]:.0f} | {own[1] / 1e6:.1f} | {other[1] / 1e6:.1f} |", flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*map(os.path.abspath, sys.argv[1:]))
