"""A batch job that mostly prints. Its stdout is buffered unless PYTHONUNBUFFERED is set."""

import json
import logging
import os
import pprint
import signal
import sys
import threading
import time
import traceback

from notes import crash_follows, follows, say

logging.basicConfig(stream=sys.stdout, level=logging.INFO, format="%(asctime)s - %(levelname)s - %(message)s")


def parse_amount(row: int) -> float:
    return float("n/a" if row % 11 == 0 else row)


def load(table: str, rows: range, delay: float) -> None:
    say(f"Importing {table}.csv")
    for row in rows:
        try:
            say(f"  row {row}: amount {parse_amount(row):.2f}")
        except ValueError as error:
            say(f"ERROR: row {row} skipped: {error}", "error")
        if delay:
            time.sleep(delay)
    say(f"level=info msg=imported table={table} rows={len(rows)}", "info")
    say()


def depth(category: str, parents: dict[str, str]) -> int:
    return 1 + depth(parents[category], parents) if category in parents else 0


def crash(kind: str) -> None:
    match kind:
        case "json":
            json.loads('{"tables": ["orders",]}')
        case "cleanup":
            try:
                parse_amount(22)
            finally:
                os.remove("import.lock")
        case "recursion":
            depth("tools", {"tools": "garden", "garden": "tools"})
        case "thread":
            worker = threading.Thread(target=parse_amount, args=(33,))
            worker.start()
            worker.join()
            say("all workers have ended", file=sys.stderr)
            sys.exit()
        case "interrupt":
            signal.signal(signal.SIGINT, signal.default_int_handler)
            signal.raise_signal(signal.SIGINT)


logging.info("Import started")
say("reading import.json", file=sys.stderr)
if sys.argv[1:]:
    crash(crash_follows())
say(pprint.pformat({"tables": ["orders", "refunds"], "delimiter": ";", "dry_run": False}, width=40))
load("orders", range(1, 35), 0)
load("refunds", range(40, 48), 0.15)
for row in (55, 66):
    try:
        parse_amount(row)
    except ValueError:
        follows("error")
        traceback.print_exc()
    say(f"  moved row {row} to rejects.csv", file=sys.stderr)
try:
    open("checkpoint.json")
except OSError:
    logging.info("No checkpoint, rebuilding the index", exc_info=True)
for percent in range(20, 101, 20):
    time.sleep(0.3)
    say(f"{percent:4}% [{'#' * (percent // 10):10}]")
say('level=error msg="index is incomplete" missing=4', "error")
say("WARNING: 4 rows were skipped", "warn")
say("Summary:")
for name, count in {"read": 42, "written": 38, "skipped": 4}.items():
    say(f"\t{name}\t{count}")
logging.info("Import finished")
