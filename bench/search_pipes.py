"""Compares ten searches with pipes with the pipes of VictoriaLogs, on the recorded logs of nginx and PostgreSQL.

Each figure is the median CPU time of the server, with the background work that the search causes. "First" is the first
search of a new process on a copy of the flushed data. "Repeated" counts from the fourth run on, when logstore has built
its on-demand columns. Results are not cached. The answers of the two stores must agree. Linux only.
"""
import argparse
import concurrent.futures
import contextlib
import json
import math
import re
import shutil
import statistics
import sys
import time
import typing
import urllib.error
from collections.abc import Iterator
from pathlib import Path

from dashboards import flush_and_restart, settle
from recent import HOUR, SECOND, Server, both_stores
from stores import print_header, program

SPAN = 12 * HOUR
WARM_UP_RUNS = 3
REPEATED_RUNS = 7
TABLE = "/logstore/api/v1/search/table"
API = '{service_name="nginx-api"}'
EDGE = '{service_name="nginx-edge"}'
BANK = '{service_name="postgres-bank"}'
# The inner search reads one round of the recording, so that it finds about 2,000 IDs at any size.
FIRST_ROUND = '{filename="nginx-api-01.log"}'

Json = dict[str, typing.Any]


class Row(typing.NamedTuple):
    name: str
    search: str
    logsql: str
    # VictoriaLogs samples its quantiles and does not interpolate, and the buckets of its histograms have other bounds.
    compare: typing.Literal["cells", "groups", "total", "durations"] = "cells"


QUANTILE = Row("p95 of a field", API + " | stats p95(bytes)", API + " | stats quantile(0.95, bytes)", "groups")
HISTOGRAM = Row("histogram", API + " | histogram bytes", API + " | stats histogram(bytes) buckets", "total")
ROWS = [
    Row("count by a field", API + " | stats count() by status", API + " | stats by (status) count()"),
    Row("top", API + " | top 10 path", API + " | top 10 (path)"),
    Row("share by a field", API + " | stats share(status>=300) by user_agent",
        API + " | stats by (user_agent) count() if (status:>=300) part, count() n | math part / n as share"
              " | fields user_agent, share"),
    Row("count if and max", API + " | stats count() if (status>=300), max(bytes) by method",
        API + " | stats by (method) count() if (status:>=300), max(bytes)"),
    Row("count_uniq", API + " | stats count_uniq(client)", API + " | stats count_uniq(client)"),
    QUANTILE,
    # All durations in the JSON access log are zero.
    Row("p95 by route of text", EDGE + " | stats p95(duration) by route",
        EDGE + """ | extract '] "<_> <route> HTTP/<_>" "<_>" <_> <duration> ' | extract if (route:~"[?]") "<route>?" """
               'from route | replace_regexp ("/[^/]*[0-9][^/]*", "/<_>") at route'
               " | stats by (route) quantile(0.95, duration)", "groups"),
    HISTOGRAM,
    Row("sorted lines of text", BANK + " | sort duration desc | limit 10",
        BANK + ' | extract "duration: <duration> ms" | filter duration:* | sort by (duration desc) | limit 10',
        "durations"),
    Row("IDs of another search",
        f"{API} request_id:in({FIRST_ROUND} query:(q=shoes* OR q=lamp*) | fields request_id) | stats count()",
        f'{API} request_id:in({FIRST_ROUND} query:(="q=shoes"* OR ="q=lamp"*) | fields request_id) | stats count()'),
]


def fill(args: argparse.Namespace) -> int:
    """Pushes each file as TIMES streams over twelve hours, unless the directory has them, and returns their end."""
    manifest = args.directory / "pipes.json"
    files = sorted(args.logs.glob("*.log"))
    sizes = {file.name: file.stat().st_size * args.times for file in files}
    if "nginx-api-01.log" not in sizes:
        sys.exit(f"{args.logs} has no logs of record/record.py")
    if args.directory.exists():
        filled = json.loads(manifest.read_text()) if manifest.exists() else {}
        if filled.get("sizes") != sizes:
            sys.exit(f"{args.directory} was not filled with these logs at this size; name a new directory")
        return filled["end"]

    end = int(time.time()) // 300 * 300
    with both_stores(args.logstore, args.victorialogs) as (ours, theirs):
        for file in files:
            labels = {"service_name": re.sub(r"-\d+$", "", file.stem), "filename": file.name}
            lines = file.read_text(errors="replace").splitlines()
            for copy in range(args.times):
                stream, first = labels | {"copy": str(copy)}, (end - SPAN) * SECOND + 1 + copy
                values = [[str(first + SPAN * 1000 * i // len(lines) * 10**6), line] for i, line in enumerate(lines)]
                for i in range(0, len(values), 1000):
                    body = json.dumps({"streams": [{"stream": stream, "values": values[i:i + 1000]}]}).encode()
                    ours.call("/loki/api/v1/push", body)
                    theirs.call("/insert/loki/api/v1/push", body, _msg_field="message")
        ours.call("/flush", b"", wait="true")
        theirs.call("/internal/force_flush", b"")
        flush_and_restart(ours, theirs)
        for name, server in ("logstore", ours), ("victorialogs", theirs):
            server.process.terminate()
            server.process.wait()
            shutil.copytree(server.directory, args.directory / name)
    manifest.write_text(json.dumps({"end": end, "sizes": sizes}))
    return end


@contextlib.contextmanager
def filled_stores(args: argparse.Namespace) -> Iterator[tuple[Server, Server]]:
    """Runs both stores on a copy of their data, because logstore keeps on-demand columns on its disk."""
    with both_stores(args.logstore, args.victorialogs) as (ours, theirs):
        theirs.command.append("-retentionPeriod=100y")
        for name, server in ("logstore", ours), ("victorialogs", theirs):
            server.kill()
            shutil.rmtree(server.directory)
            shutil.copytree(args.directory / name, server.directory)
            server.start()
            settle(server)
        yield ours, theirs


def run_series(server: Server, path: str, **params: object) -> tuple[list[float], list[bytes]]:
    """Returns the CPU times of the first and of a repeated request, and all answers."""
    costs, answers = [], []
    for _ in range(WARM_UP_RUNS + REPEATED_RUNS):
        before = server.cpu_ms()
        answers.append(server.call(path, **params))
        settle(server)
        costs.append(server.cpu_ms() - before)
    return [costs[0], statistics.median(costs[WARM_UP_RUNS:])], answers


def table_params(row: Row, end: int) -> Json:
    return {"q": row.search, "start": end - SPAN, "end": end, "lookups": "false"}


def agree(row: Row, ours: Json, theirs: list[Json]) -> bool:
    if not theirs or not (ours.get("rows") or ours.get("lines")):
        return False
    if row.compare == "durations":  # Lines with the same duration may differ.
        durations = [re.findall(r"duration: (\S+) ms", line["values"][0][1]) for line in ours["lines"]]
        return durations == [[line["duration"]] for line in theirs]
    if row.compare == "total":
        return sum(cells[-1] for cells in ours["rows"]) == sum(b["hits"] for b in json.loads(theirs[0]["buckets"]))

    def same(our: str | float | None, their: str) -> bool:
        if our is None or isinstance(our, str):
            return our == their
        return row.compare == "groups" or math.isclose(our, float(their))

    our_cells = [cell for cells in sorted(ours["rows"]) for cell in cells]
    their_cells = [cell for cells in sorted(list(fields.values()) for fields in theirs) for cell in cells]
    return len(our_cells) == len(their_cells) and all(map(same, our_cells, their_cells))


def measure(args: argparse.Namespace, row: Row, end: int) -> list[float]:
    """Returns the first and the repeated CPU time of logstore, and then of VictoriaLogs."""
    with filled_stores(args) as (ours, theirs):
        our_costs, tables = run_series(ours, TABLE, **table_params(row, end))
        their_costs, answers = run_series(theirs, "/select/logsql/query", query=row.logsql, start=end - SPAN, end=end)
    for table, answer in zip(tables, answers):
        if not agree(row, json.loads(table), list(map(json.loads, answer.splitlines()))):
            sys.exit(f"the answers differ:\n{row.search}\n{table.decode():.3000}\n"
                     f"{row.logsql}\n{answer.decode():.3000}")
    return our_costs + their_costs


def print_histogram_cost(args: argparse.Namespace, end: int) -> None:
    with filled_stores(args) as (ours, _):
        logql = json.loads(ours.call(TABLE, **table_params(QUANTILE, end)))["columns"][0]["logql"]
        (_, quantile), _ = run_series(ours, "/loki/api/v1/query", query=logql, time=end)
        (_, histogram), _ = run_series(ours, TABLE, **table_params(HISTOGRAM, end))
    print(f"\nA repeated histogram costs {histogram / quantile:.2f} LogQL quantiles: "
          f"{histogram:.1f} ms against {quantile:.1f} ms.")


def write_profile(args: argparse.Namespace, row: Row, end: int) -> None:
    with filled_stores(args) as (ours, _), concurrent.futures.ThreadPoolExecutor(1) as pool:
        run_series(ours, TABLE, **table_params(row, end))
        profile = pool.submit(ours.call, "/debug/pprof/profile", seconds=10)
        while not profile.done():
            ours.call(TABLE, **table_params(row, end))
        args.profile.write_bytes(profile.result())


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser("search.py --pipes", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("victorialogs", type=program)
    parser.add_argument("logstore", type=program)
    parser.add_argument("logs", type=Path, help="the output of record/record.py")
    parser.add_argument("directory", type=Path, help="gets the data of both stores, and is filled only if it is new")
    parser.add_argument("times", nargs="?", type=int, default=1, help="push each file as so many streams")
    parser.add_argument("--only", default="", metavar="REGEXP", help="measure only the rows so named")
    parser.add_argument("--rounds", type=int, default=3, help="new processes for each row")
    parser.add_argument("--profile", type=Path, metavar="FILE", help="write a CPU profile of one repeated row")
    args = parser.parse_args(arguments)
    rows = [row for row in ROWS if re.search(args.only, row.name)]
    if not rows or args.profile and len(rows) > 1:
        parser.error("--only must select one of: " + ", ".join(row.name for row in ROWS))

    try:
        end = fill(args)
        print_header("CPU ms", "first: logstore", "VictoriaLogs", "ratio", "repeated: logstore", "VictoriaLogs",
                     "ratio")
        for row in rows:
            costs = list(map(statistics.median, zip(*(measure(args, row, end) for _ in range(args.rounds)))))
            cells = (f"{our:.1f} | {their:.1f} | {our / their:.2f} |" for our, their in zip(costs[:2], costs[2:]))
            print(f"| {row.name} |", *cells, flush=True)
        if HISTOGRAM in rows:
            print_histogram_cost(args, end)
        if args.profile:
            write_profile(args, rows[0], end)
    except urllib.error.HTTPError as error:
        sys.exit(f"{error.url}: {error.code} {error.read().decode()}")
