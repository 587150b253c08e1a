"""Compares the first loads of sixteen searches with pipes with the pipes of VictoriaLogs.

The searches are asked one after another, each once: before a flush, and after a flush and a restart. Each figure is the
CPU time of the server with the background work that the search causes, for VictoriaLogs as the median of three loads.
The answers of the two stores must agree. Linux only.
"""
import argparse
import json
import math
import re
import statistics
import sys
import time
import typing
from pathlib import Path

from dashboards import flush_and_restart, settle
from recent import HOUR, Server, both_stores
from stores import print_header, program
from table_questions import ROWS, WEEK_ROWS, Row, pushes

Json = dict[str, typing.Any]


def agree(row: Row, ours: Json, theirs: list[Json]) -> bool:
    if not theirs or not (ours.get("rows") or ours.get("lines")):
        return False
    if row.compare == "numbers":
        numbers = [float(re.findall(r'(?:took_ms":| rt=)([\d.]+)', line["values"][0][1])[0]) for line in ours["lines"]]
        return numbers == [float(line.get("took_ms") or line["rt"]) for line in theirs]
    if row.compare == "counts":
        return [cells[-1] for cells in ours["rows"]] == [int(fields["hits"]) for fields in theirs]
    if row.compare == "total":
        return sum(cells[-1] for cells in ours["rows"]) == sum(b["hits"] for b in json.loads(theirs[0]["buckets"]))

    def same(our: str | float | None, their: str) -> bool:
        if our is None or isinstance(our, str):
            return our == their
        return row.compare == "groups" or math.isclose(our, float(their))

    our_cells = [cell for cells in sorted(ours["rows"]) for cell in cells]
    their_cells = [cell for cells in sorted(list(fields.values()) for fields in theirs) for cell in cells]
    return len(our_cells) == len(their_cells) and all(map(same, our_cells, their_cells))


def measure(ours: Server, theirs: Server, row: Row, start: int, end: int, notes: bool) -> tuple[float, float]:
    """Returns the CPU time of logstore and of VictoriaLogs."""
    def cost(server: Server, path: str, **params: str) -> tuple[float, bytes]:
        settle(server)
        before = server.cpu_ms()
        answer = server.call(path, start=start, end=end, **params)
        settle(server)
        return server.cpu_ms() - before, answer

    our_ms, table = cost(ours, "/logstore/api/v1/search/table", q=row.search, lookups=json.dumps(notes))
    their_ms, answers = zip(*(cost(theirs, "/select/logsql/query", query=row.logsql) for _ in range(3)))
    if not agree(row, json.loads(table), list(map(json.loads, answers[0].splitlines()))):
        sys.exit(f"the answers to {row.search} differ:\n{table.decode():.3000}\n{answers[0].decode():.3000}")
    return our_ms, statistics.median(their_ms)


def main(arguments: list[str]) -> None:
    parser = argparse.ArgumentParser("search.py --pipes", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("victorialogs", type=program)
    parser.add_argument("logstore", type=program)
    parser.add_argument("messages", type=Path, help="a log whose lines become the messages of the JSON")
    parser.add_argument("--requests", type=int, default=150_000)
    parser.add_argument("--seconds", action="store_true", help="push timestamps in whole seconds")
    parser.add_argument("--notes", action="store_true", help="include the lookups for notes, as the command does")
    parser.add_argument("--week", action="store_true", help="ask for rows by time and after pattern, over a week")
    args = parser.parse_args(arguments)
    messages = [line[:200] for line in args.messages.read_text(errors="replace").splitlines() if line]

    end = int(time.time()) // HOUR * HOUR
    # A store refuses lines that are older than a week.
    rows, span = (WEEK_ROWS, 166 * HOUR) if args.week else (ROWS, HOUR)
    with both_stores(args.logstore, args.victorialogs) as (ours, theirs):
        for batch in pushes(end, args.requests, messages, args.seconds, span):
            streams = [{"stream": labels, "values": [[str(at), line] for at, line in lines]} for labels, lines in batch]
            body = json.dumps({"streams": streams}).encode()
            ours.call("/loki/api/v1/push", body)
            theirs.call("/insert/loki/api/v1/push", body, _msg_field="msg")
        theirs.call("/internal/force_flush", b"")
        time.sleep(3)
        unflushed = [measure(ours, theirs, row, end - span, end, args.notes) for row in rows]
        flush_and_restart(ours, theirs)
        costs = {row.name: early + measure(ours, theirs, row, end - span, end, args.notes)
                 for row, early in zip(rows, unflushed)}

    print_header("CPU ms", "unflushed: logstore", "VictoriaLogs", "flushed: logstore", "VictoriaLogs")
    for name, figures in (costs | {"all": tuple(map(sum, zip(*costs.values())))}).items():
        print(f"| {name} |", *(f"{figure:,.0f} |" for figure in figures))
