#!/usr/bin/env python3
"""Compares the costs of a binary of logstore with those of a release.

Both get the same generated lines, as one process and as three members with two replicas, on v11 and v13. Random
queries and the routes of Grafana and the web page are asked three times: before a flush, of new processes after it,
and of a bucket without skip indexes, as Loki leaves it. Results are not cached. Then both compact the same uploads.

The output has the sums, and each request that costs 1.5 times as much or fails only with the binary. The exit status
is 1 if anything does. Answers that differ are listed, too, but may be corrections or ties. Needs Linux and Go.
"""
import argparse
import collections
import itertools
import json
import re
import sys
import typing

from pods import Pod, encode
from processes import Run, in_parallel, new_run
from release_workload import SPAN, START, Call, pod_streams, pushes, random_workload, route_calls
from stores import Logstore, program
from weeks import compact

FACTOR = 1.5
# A smaller increase than this is not listed. Work in the background causes as much.
NOISE = {"requests": 5, "KB fetched": 100, "KB processed": 100, "CPU ms": 5, "calls of members": 100, "KB written": 100}
CPU_REPEATS = 5
PUSHES = 100
FILL_ATTEMPTS = 5

UNCACHED = "results", "label_results", "series_results", "volume_results", "index_stats_results"
SETTINGS = {
    "query_range": {f"cache_{name}": False for name in UNCACHED},
    "limits_config": {"allow_structured_metadata": True},
}
# With a cache of chunks, the first request that reads them all would hide the fetches of the later ones.
WITHOUT_SKIP_INDEXES = {
    "logstore": {"skip_index": {"build_per_pass": 0}},
    "chunk_store_config": {"chunk_cache_config": {"embedded_cache": {"enabled": False}}},
}

Costs = dict[str, float]


class Outcome(typing.NamedTuple):
    costs: Costs
    error: str
    answer: object


def comparable(data: typing.Any) -> object:
    """Returns an answer without its order and the last digits of its samples."""
    if isinstance(data, list):
        return sorted(json.dumps(item, sort_keys=True) for item in data)
    for series in data["result"]:
        if "metric" in series:
            for sample in series.get("values") or [series["value"]]:
                sample[1] = f"{round(float(sample[1]), 9) + 0:.6g}"
    return comparable(data["result"])


def ask(store: Logstore, call: Call, turn: int) -> Outcome:
    first_request, cpu_before = len(store.bucket_requests), store.cpu_ms()
    response, error = b"{}", ""
    try:
        response = store.members[turn % len(store.members)].call(call.path, **call.times(), **call.params)
    except OSError as failure:
        error = str(failure)
    cpu_ms = store.cpu_ms() - cpu_before
    reads = [r for r in store.bucket_requests[first_request:] if r.kind != "other" and r.verb not in ("PUT", "DELETE")]
    processed = re.search(rb'"totalBytesProcessed":(\d+)', response)
    costs = {
        "requests": len(reads),
        "KB fetched": sum(read.size for read in reads) / 1e3,
        "KB processed": int(processed[1]) / 1e3 if processed else 0,
        "CPU ms": cpu_ms,
    }
    is_exact = re.search(r"/v1/(query|label|series)", call.path)  # The other routes sample or estimate.
    return Outcome(costs, error, comparable(json.loads(response).get("data", [])) if is_exact else None)


def increased(new: Costs, old: Costs) -> list[str]:
    return [name for name in new if new[name] >= max(FACTOR * old[name], old[name] + NOISE[name])]


def describe(new: Costs, old: Costs, names: typing.Iterable[str]) -> str:
    return ", ".join(f"{name} {new[name]:,.0f} against {old[name]:,.0f}" for name in names)


def counter(store: Logstore, series: str) -> float:
    metrics = "".join(member.call("/metrics").decode() for member in store.members)
    return sum(map(float, re.findall(rf"(?m)^{re.escape(series)}.* (\S+)$", metrics)))


def fill(store: Logstore, bodies: list[bytes]) -> None:
    """Starts a store and pushes to it. A hedged write leaves overlapping chunks, which the other store would lack."""
    for _ in range(FILL_ATTEMPTS):
        store.start()
        for body in bodies:
            store.push(body)
        if counter(store, "logstore_distributor_hedged_writes_total") == 0:
            return
        store.stop()
        store.bucket.remove("")
    sys.exit(f"the {store.name} has hedged writes in each attempt: use a machine that is less busy")


class Comparison:
    """The store of the binary and the store of the release, in one setting."""

    def __init__(self, run: Run, args: argparse.Namespace, schema: str, members: int) -> None:
        self.run = run
        self.name = f"{schema}, {'one process' if members == 1 else f'{members} members'}"
        self.findings = 0
        options = argparse.Namespace(schema=schema, memory=0)
        self.stores = [Logstore(run, options, name, [binary] * members, min(members, 2), settings=SETTINGS)
                       for name, binary in (("binary", args.binary), ("release", args.release))]

    def each(self, action: typing.Callable[[Logstore], object]) -> None:
        in_parallel(action, self.stores)

    def report(self, finding: str) -> None:
        self.findings += 1
        print(f"  {finding}", flush=True)

    def report_sums(self, what: str, new: Costs, old: Costs) -> None:
        print(f"  {what}: {describe(new, old, new)}", flush=True)
        if names := increased(new, old):
            self.report(f"COSTLIER: {describe(new, old, names)}: {what}")

    def ask_both(self, call: Call, turn: int) -> list[Outcome]:
        order = 1 if turn % 2 else -1  # Neither store is always the first.
        return [ask(store, call, turn) for store in self.stores[::order]][::order]

    def judge(self, call: Call, turn: int, new: Outcome, old: Outcome) -> None:
        # One garbage collection doubles the time of a small query. So the best of several times counts.
        for _ in range(CPU_REPEATS if "CPU ms" in increased(new.costs, old.costs) else 0):
            for best, again in zip((new, old), self.ask_both(call, turn)):
                best.costs["CPU ms"] = min(best.costs["CPU ms"], again.costs["CPU ms"])
        if names := increased(new.costs, old.costs):
            self.report(f"COSTLIER: {describe(new.costs, old.costs, names)}: {call}")
        if new.answer != old.answer:
            print(f"  another answer: {call}")

    def ask_all(self, state: str, calls: list[Call]) -> None:
        print(f"{self.name}, {state}")
        served = "logstore_rpc_server_duration_seconds_count"
        sums = [collections.defaultdict(float, {"calls of members": -counter(store, served)}) for store in self.stores]
        answered = 0
        for turn, call in enumerate(calls):
            new, old = self.ask_both(call, turn)
            if old.error:
                continue  # The release lacks the route, or a random query is invalid for these lines.
            if new.error:
                self.report(f"FAILS: {new.error}: {call}")
                continue
            answered += 1
            for total, outcome in zip(sums, (new, old)):
                for name, cost in outcome.costs.items():
                    total[name] += cost
            self.judge(call, turn, new, old)
        for total, store in zip(sums, self.stores):
            total["calls of members"] += counter(store, served)
        self.report_sums(f"the {answered} of {len(calls)} that both answer", *sums)

    def queries(self, bodies: list[bytes], calls: list[Call]) -> None:
        for store in self.stores:
            fill(store, bodies)
        self.ask_all("before the flush", calls)
        for action in Logstore.flush, Logstore.stop, Logstore.start:
            self.each(action)
        self.ask_all("after the flush", calls)
        self.each(Logstore.stop)
        self.each(lambda store: store.bucket.remove("logstore/"))
        self.each(lambda store: store.start(WITHOUT_SKIP_INDEXES))
        self.ask_all("without skip indexes", calls)
        self.each(Logstore.stop)

    def compaction(self, uploads: int) -> None:
        """Gives empty buckets uploads with one busy stream and 20 short ones. The compactor runs after each."""
        print(f"{self.name}, compaction")
        busy, period = Pod("system", "busy", 0), SPAN // uploads
        bodies = []
        for start in range(START, START + period * uploads, period):
            pods = [(busy, 3000), *((Pod("jobs", "job", node), 40) for node in range(20))]
            bodies.append(encode([(pod, pod.entries(start, start + period, lines)) for pod, lines in pods]))

        def upload_and_compact(store: Logstore) -> None:
            passes = 'loki_boltdb_shipper_compact_tables_operation_total{status="success"'
            store.bucket.remove("")
            store.bucket_requests.clear()
            store.start({"compactor": {"compaction_interval": "1s"}})
            for body in bodies:
                store.push(body)
                store.flush()
                before = counter(store, passes)
                self.run.wait_for("a pass of the compactor", lambda: counter(store, passes) > before, pause=0.5)
            store.stop()
            compact(store)

        self.each(upload_and_compact)
        for kind, what in ("chunk", "chunks"), ("index", "index files"), ("skip", "skip indexes and copies"):
            puts = ([r.size for r in s.bucket_requests if (r.verb, r.kind) == ("PUT", kind)] for s in self.stores)
            self.report_sums(what, *({"requests": len(sizes), "KB written": sum(sizes) / 1e3} for sizes in puts))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=program)
    parser.add_argument("release", type=program, help="scripts/build-release.sh builds one")
    parser.add_argument("--schema", nargs="+", choices=["v11", "v13"], default=["v11", "v13"])
    parser.add_argument("--members", nargs="+", type=int, default=[1, 3])
    parser.add_argument("--lines", type=int, default=80000, help="half of them are random, half are those of pods")
    parser.add_argument("--queries", type=int, default=200, help="the number of random queries")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--uploads", type=int, default=30, help="for the compactor; 0 leaves it out")
    parser.add_argument("--only", default="", metavar="REGEXP", help="ask only the requests that match")
    parser.add_argument("--keep", action="store_true", help="keep the logs also if the run succeeds")
    args = parser.parse_args()

    streams, calls = random_workload(args.seed, args.lines // 2, args.queries)
    bodies = pushes(streams | pod_streams(args.lines // 2), PUSHES)
    calls = [call for call in route_calls() + calls if re.search(args.only, str(call))]
    findings = 0
    for schema, members in itertools.product(args.schema, args.members):
        with new_run(args.keep) as run:
            comparison = Comparison(run, args, schema, members)
            if calls:
                comparison.queries(bodies, calls)
            if args.uploads:
                comparison.compaction(args.uploads)
            findings += comparison.findings
    print(f"\n{findings} findings")
    sys.exit(findings > 0)


if __name__ == "__main__":
    main()
