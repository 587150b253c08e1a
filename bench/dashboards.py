#!/usr/bin/env python3
"""Compares logstore with VictoriaLogs on the queries of dashboards, before a flush and after a flush and a restart.

Both stores get the same generated lines: JSON, logfmt, plain text, Docker's JSON and coloured text. Each figure is
the CPU time of the server, with the background work that the query causes. "First" is the first load of the dashboards,
and "repeated" their third one. Results are not cached. The answers of the two stores must be equal. Linux only.
"""
import argparse
import calendar
import json
import math
import re
import statistics
import sys
import time
import urllib.error

import dashboard_lines
import dashboard_queries
from recent import HOUR, PUSH_SECONDS, SECOND, both_stores, print_row

LINE_LIMIT = 1000


def push_lines(ours, theirs, end, lines_of_service):
    rng = dashboard_lines.rng
    for first, services in dashboard_lines.pushes(end, PUSH_SECONDS):
        streams = []
        for name, write, instances in services:
            count = lines_of_service * PUSH_SECONDS // HOUR
            # No line is on a whole minute, which the two stores count to different steps.
            times = sorted(rng.sample(range(first * SECOND + 1, (first + PUSH_SECONDS) * SECOND), count))
            for n in range(instances):
                values = [[str(ts), write(ts)] for ts in times[n::instances]]
                streams.append({"stream": {"service_name": name, "instance": f"{name}-{n}"}, "values": values})
        body = json.dumps({"streams": streams}).encode()
        ours.call("/loki/api/v1/push", body)
        theirs.call("/insert/loki/api/v1/push", body, _msg_field="message,request,log")


def settle(server):
    """Waits until a server has finished its background work."""
    before = -math.inf
    while server.cpu_ms() - before > 1:
        before = server.cpu_ms()
        time.sleep(0.02)


def timed(server, path, **params):
    """Returns the CPU time and the answer, which is None if the query has too many series."""
    before = server.cpu_ms()
    try:
        answer = server.call(path, **params)
    except urllib.error.HTTPError as error:
        if dashboard_queries.TOO_MANY_SERIES not in error.read().decode():
            raise
        answer = None
    settle(server)
    return server.cpu_ms() - before, answer


def ask_ours(server, shape, end):
    """Returns the CPU time, and the answer as a list of (timestamp, labels, value)."""
    start = end - shape.seconds
    path, params = {
        "graph": ("query_range", {"start": start + shape.step, "end": end, "step": shape.step}),
        "total": ("query", {"time": end}),
        "lines": ("query_range", {"start": start, "end": end, "limit": LINE_LIMIT}),
    }[shape.kind]
    cost, answer = timed(server, "/loki/api/v1/" + path, query=shape.logql, **params)
    result, outcome = [], "refusal"
    if answer:
        result = json.loads(answer)["data"]["result"]
        outcome = "rows" if result else "nothing"
    if outcome != shape.expected:
        sys.exit(f"{shape.logql}: got {outcome}, expected {shape.expected}")
    if shape.kind == "lines":
        return cost, [(int(value[0]), [], 0) for stream in result for value in stream["values"]]
    return cost, [(ts, sorted(series["metric"].items()), float(value))
                  for series in result for ts, value in series.get("values") or [series["value"]]]


def nanoseconds(text):
    whole, _, fraction = text.rstrip("Z").partition(".")
    return calendar.timegm(time.strptime(whole, "%Y-%m-%dT%H:%M:%S")) * SECOND + int(fraction.ljust(9, "0"))


def ask_theirs(server, shape, end):
    """Is ask_ours for VictoriaLogs."""
    limit = LINE_LIMIT if shape.kind == "lines" else 0
    cost, answer = timed(server, "/select/logsql/query",
                         query=shape.logsql, start=end - shape.seconds, end=end, limit=limit)
    points = []
    for row in map(json.loads, answer.splitlines()):
        if shape.kind == "lines":
            points.append((nanoseconds(row["_time"]), [], 0))
            continue
        ts = nanoseconds(row.pop("_time")) // SECOND + 60 if shape.kind == "graph" else end
        value = float(row.pop("v"))
        points.append((ts, sorted(pair for pair in row.items() if pair[1]), value))
    return cost, points


def agree(shape, ours, theirs):
    def parts(points):
        """Returns what must be the same, and the values, which may differ by rounding."""
        points = sorted((ts, [] if shape.compare == "values" else labels, value) for ts, labels, value in points)
        return [point[:2] for point in points], [point[2] for point in points]

    (our_keys, our_values), (their_keys, their_values) = parts(ours), parts(theirs)
    same_values = not shape.compare or all(map(math.isclose, our_values, their_values))
    return our_keys == their_keys and same_values


def load_dashboards(ours, theirs, shapes, end):
    """Returns the CPU times of both stores for each shape."""
    costs = []
    for shape in shapes:
        (our_cost, our_points), (their_cost, their_points) = ask_ours(ours, shape, end), ask_theirs(theirs, shape, end)
        if not agree(shape, our_points, their_points):
            sys.exit(f"the answers differ:\n{shape.logql}\n{sorted(our_points)[:5]}\n"
                     f"{shape.logsql}\n{sorted(their_points)[:5]}")
        costs.append((our_cost, their_cost))
    return costs


def first_and_repeated(ours, theirs, shapes, end):
    first = load_dashboards(ours, theirs, shapes, end)
    for shape in shapes:
        ask_ours(ours, shape, end)  # The second query builds the columns that are missing.
    return [first, load_dashboards(ours, theirs, shapes, end)]


def flush_and_restart(ours, theirs):
    ours.call("/flush", b"")
    theirs.call("/internal/force_merge", b"")
    for server in ours, theirs:
        time.sleep(3)
        settle(server)
        server.process.terminate()
        server.process.wait()
        server.start()
    time.sleep(2)


def print_table(shapes, columns):
    print("| CPU ms: logstore, VictoriaLogs, ratio | unflushed, first | repeated | flushed, first | repeated |")
    print("|---|---|---|---|---|")
    for shape, costs in zip(shapes, zip(*columns)):
        print(f"| {shape.name} |", *(f"{a:.1f}, {b:.1f}, {a / b:.2f} |" for a, b in costs))
    ratios = [[a / b for a, b in column] for column in columns]
    print(f"| geometric mean of {len(shapes)} ratios |", *(f"{statistics.geometric_mean(r):.2f} |" for r in ratios))
    print("| greatest ratio |", *(f"{max(r):.1f} |" for r in ratios))
    print("| ratios above 5 |", *(f"{sum(ratio > 5 for ratio in r)} |" for r in ratios))


def print_own_pairs(ours, end):
    print("\n| CPU ms: flushed, repeated | the query | the cheaper query | ratio |\n|---|---|---|---|")
    for loads in zip(*map(dashboard_queries.own_pairs, range(3))):
        costs = [[ask_ours(ours, shape, end)[0] for shape in pair] for pair in loads]
        print_row(", against ".join(shape.name for shape in loads[-1]), *costs[-1])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("logstore")
    parser.add_argument("victorialogs")
    parser.add_argument("lines", nargs="?", type=int, default=120_000, help="of each service, at least 6,000")
    parser.add_argument("--only", default="", metavar="REGEXP", help="compare the stores only on queries so named")
    args = parser.parse_args()

    shapes = [shape for shape in dashboard_queries.shapes() if re.search(args.only, shape.name)]
    end = int(time.time()) // 60 * 60
    with both_stores(args.logstore, args.victorialogs, "-querier.max-query-series=5000") as (ours, theirs):
        push_lines(ours, theirs, end, args.lines)
        theirs.call("/internal/force_flush", b"")
        time.sleep(6)  # VictoriaLogs writes its memory to the disk every five seconds.
        columns = first_and_repeated(ours, theirs, shapes, end)
        flush_and_restart(ours, theirs)
        print_table(shapes, columns + first_and_repeated(ours, theirs, shapes, end))
        print_own_pairs(ours, end)


if __name__ == "__main__":
    main()
