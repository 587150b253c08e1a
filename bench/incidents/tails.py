#!/usr/bin/env python3
"""Scores "What changed?" on generated services in which a few requests get slow, and on services without a fault.

  tails.py SEED BINARY...

Each binary gets the same lines. The store listens on free ports of 127.0.0.1.
"""
import collections
import itertools
import json
import random
import sys
import tempfile

from datasets import SECOND
from incidents import FIRST_NOON, store

LENGTH = 1200
COUNTS, SHARES = (360, 1500, 6000), (0.02, 0.05, 0.1, 0.2)
# The usual durations, in milliseconds.
SHAPES = {
    "uniform": lambda r: r.uniform(15, 60),
    "exponential": lambda r: r.expovariate(1 / 30),
    "log-normal": lambda r: r.lognormvariate(3.4, 1),
    "Pareto": lambda r: 15 * r.paretovariate(1.2),
    "timeouts": lambda r: 5000 if r.random() < 0.01 else r.uniform(15, 60),
}
CLIENT = "10.0.0.1 - - [01/Jan/2021:12:00:00 +0000]"
# Each format returns a line and its metadata. The field "zone" has nothing to do with the durations.
FORMATS = (
    lambda ms, who, zone: [json.dumps({"msg": "listed", "customer": who, "zone": zone, "duration_ms": round(ms)})],
    lambda ms, who, zone: [f"msg=listed customer={who} zone={zone} method=GET took={ms:.1f}ms"],
    lambda ms, who, zone: [f'{CLIENT} "GET /{who} HTTP/1.1" 200 5 "-" "-" {ms / 1e3:.3f}'],
    lambda ms, who, zone: ["listed", {"customer": who, "zone": zone, "elapsed_seconds": f"{ms / 1e3:.4f}"}],
    lambda ms, who, zone: [f"INFO query took {ms:.0f} ms", {"customer": who, "zone": zone}],
)
CULPRIT = "acme"


def service(r, shape, count, kind, share):
    """Returns the entries of both time ranges. CULPRIT makes the given share of the requests."""
    form, entries = r.choice(FORMATS), []
    stalls = [r.uniform(0, 2 * LENGTH) for _ in range(r.randint(1, 8))] if kind == "stalls" else []
    for at in sorted(r.uniform(0, 2 * LENGTH) for _ in range(2 * count)):
        who = CULPRIT if r.random() < share else "shop-" + r.choice("abcdefghijk")
        ms, now = SHAPES[shape](r), at >= LENGTH
        slow = {
            "one customer": now and who == CULPRIT,
            "any customer": now and r.random() < share,
            "recovered": not now and who == CULPRIT,
            "always slow": who == CULPRIT,
            "stalls": any(0 <= at - stall < 4 for stall in stalls),
        }.get(kind)
        ms = r.uniform(1200, 3400) if slow else ms * 1.1 if kind == "a tenth slower" and now else ms
        entries.append([str(FIRST_NOON + int(at * SECOND)), *form(ms, who, r.choice(("east", "west", "north")))])
    return entries


def score(call, seed):
    r, totals = random.Random(seed), collections.defaultdict(collections.Counter)
    faults = {"one customer": "higher", "any customer": "higher", "recovered": "lower"}
    kinds = [*faults, "steady", "always slow", "stalls", "a tenth slower"]
    for i, (kind, share, count, shape) in enumerate(itertools.product(kinds, SHARES, COUNTS, SHAPES)):
        stream = {"stream": {"service_name": f"s{i}"}, "values": service(r, shape, count, kind, share)}
        call("/loki/api/v1/push", json.dumps({"streams": [stream]}).encode())
        first, middle, end = (FIRST_NOON + n * LENGTH * SECOND for n in range(3))
        times = {"other_start": first, "other_end": middle, "start": middle, "end": end}
        answer = call("/logstore/api/v1/changed", query=f'{{service_name="s{i}"}}', **times)
        rows = [row for row in map(json.loads, answer.splitlines()) if row.get("kind") == "number"]
        rows = [row for row in rows if row["change"] == faults.get(kind, row["change"])]
        named = [value for row in rows for value in row.get("with", [])]
        right = [value for value in named if value.endswith(CULPRIT) and kind != "any customer"]
        for group in [kind] + [f"{kind}, {share:.0%} of {count}"] * (kind == "one customer"):
            totals[group].update(services=1, row=bool(rows), named=bool(right), misnamed=len(named) > len(right))
    for group, total in totals.items():
        print(f"{group:28}", *(f"{name} {total[name]:2}" for name in ("services", "row", "named", "misnamed")), sep="  ")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    for binary in sys.argv[2:]:
        print(binary)
        with tempfile.TemporaryDirectory() as folder, store(binary, folder) as request:
            score(request, int(sys.argv[1]))
