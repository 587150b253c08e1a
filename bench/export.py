#!/usr/bin/env python3
"""Compares logstore with VictoriaLogs on a download of all lines of an hour.

Both stores get the same generated lines of many pods, flush them and restart. `logstore query -limit=0` then fetches
them, and so does a client that turns pages of 1,000 lines as logcli does. VictoriaLogs answers one request, sorted by
time. All must return the pushed lines in their order.

The figures are the CPU time of the servers. The last line has the ratios to VictoriaLogs. A tenth of the pods is
fetched first: `growth` is 1 if a line costs the same with all pods. Linux only.
"""
import argparse
import functools
import json
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable

from pods import ALL, NAMESPACES, Entry, Pod, encode
from processes import Run, new_run
from recent import HOUR, SECOND
from stores import LINE_LIMIT, Logstore, Store, VictoriaLogs, argument_parser, print_header, print_row, program

# The hour ends at noon of yesterday.
END = int(time.time()) // (24 * HOUR) * 24 * HOUR - 12 * HOUR
START = END - HOUR

# A client returns the lines that a store has for a selector.
Client = Callable[[Store, str], list[str]]


def by_command(binary: str, store: Store, selector: str) -> list[str]:
    start, end = (time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(second)) for second in (START, END))
    command = [binary, "query", f"--addr=http://127.0.0.1:{store.members[0].port}", f"--from={start}", f"--to={end}",
               "--limit=0", "--forward", "--quiet", "--output=raw", selector]
    result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode:
        raise OSError(f"{' '.join(command)} has ended with status {result.returncode}")
    return result.stdout.splitlines()


def page(store: Store, selector: str, first: int) -> list[Entry]:
    response = store.call("/loki/api/v1/query_range",
                          query=selector, start=first, end=END * SECOND, limit=LINE_LIMIT, direction="forward")
    streams = json.loads(response)["data"]["result"]
    return sorted((int(value[0]), value[1]) for stream in streams for value in stream["values"])


def by_pages(store: Store, selector: str) -> list[str]:
    entries = page(store, selector, START * SECOND)
    # Each page begins with the last line of the page before.
    while entries and (more := page(store, selector, entries[-1][0])[1:]):
        entries += more
    return [line for _, line in entries]


def by_logsql(store: Store, selector: str) -> list[str]:
    response = store.call("/select/logsql/query", query=f"{selector} | sort by (_time)", start=START, end=END)
    return [json.loads(row)["_msg"] for row in response.splitlines()]


def fill(stores: list[Store], args: argparse.Namespace) -> list[tuple[str, str]]:
    """Pushes the hour, and returns the app and the text of each line in order. No two lines have the same time."""
    pushed: dict[int, tuple[str, str]] = {}
    for number in range(args.pods):
        pod = Pod(NAMESPACES[number % 3], f"app{number % 10}", number // 20)
        entries = [(ts, line) for ts, line in dict(pod.entries(START, END, args.lines)).items() if ts not in pushed]
        pushed.update((ts, (pod.app, line)) for ts, line in entries)
        body = encode([(pod, entries)])
        for store in stores:
            store.push(body)
    for store in stores:
        store.flush()
        store.stop()
        store.start()
    return [pushed[ts] for ts in sorted(pushed)]


def cost_of_line(name: str, store: Store, client: Client, selector: str, expected: list[str]) -> float:
    """Prints the row of one download, and returns the microseconds for a line."""
    first_request, before = len(store.bucket_requests), store.cpu_ms()
    lines = client(store, selector)
    spent = store.cpu_ms() - before
    if lines != expected:
        sys.exit(f"{name}: the {len(lines):,} lines of {selector} are not the {len(expected):,} pushed ones in order")
    reads = [request.size for request in store.bucket_requests[first_request:] if request.kind == "chunk"]
    microseconds = 1000 * spent / len(lines)
    print_row(name, len(lines), spent, microseconds, store.peak_mb(), len(reads), sum(reads) / 1e6)
    return microseconds


def compare(run: Run, args: argparse.Namespace) -> str:
    """Prints the table, and returns the ratios."""
    ours, theirs = Logstore(run, args, "logstore", [args.logstore]), VictoriaLogs(run, args, whole_lines=True)
    ours.start()
    theirs.start()
    pushed = fill([ours, theirs], args)
    pager: Client = functools.partial(by_command, args.logcli) if args.logcli else by_pages
    downloads: list[tuple[str, Store, Client]] = [
        ("logstore query", ours, functools.partial(by_command, args.logstore)),
        ("logstore, pages", ours, pager),
        ("VictoriaLogs", theirs, by_logsql),
    ]
    if args.loki:
        loki = Logstore(run, args, "Loki", [args.loki], bucket=ours.bucket)
        loki.start()
        downloads.append(("Loki, pages", loki, pager))

    all_lines, lines_of_app = [line for _, line in pushed], [line for app, line in pushed if app == "app0"]
    print(f"{sum(map(len, all_lines)) / 1e6:.0f} MB of lines, {ours.bucket_mb():.1f} MB in the bucket\n")
    print_header("", "lines", "CPU, ms", "µs a line", "peak memory, MB", "GETs of chunks", "their MB")
    command_of_app, pages_of_app, *_ = (cost_of_line(*how, '{app="app0"}', lines_of_app) for how in downloads)
    command, pages, their_cost, *_ = (cost_of_line(*how, ALL, all_lines) for how in downloads)
    if args.profile:
        ours.profile(args.profile / "command", lambda: by_command(args.logstore, ours, ALL))
        ours.profile(args.profile / "pages", lambda: pager(ours, ALL))
    growth = max(command / command_of_app, pages / pages_of_app)
    return f"command {command / their_cost:.2f} pages {pages / their_cost:.2f} growth {growth:.2f}"


def main() -> None:
    parser = argument_parser(__doc__)
    parser.add_argument("--pods", type=int, default=200)
    parser.add_argument("--lines", type=int, default=1000, help="of each pod")
    parser.add_argument("--logcli", type=program, help="turn the pages with this binary of logcli")
    parser.add_argument("--loki", type=program, help="also turn pages of this binary of Loki, on the same bucket")
    parser.add_argument("--profile", type=pathlib.Path, metavar="DIR", help="write CPU profiles of logstore")
    args = parser.parse_args()

    with new_run(args.keep) as run:
        ratios = compare(run, args)
    print("\n" + ratios)


if __name__ == "__main__":
    main()
