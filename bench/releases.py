#!/usr/bin/env python3
"""Compares the costs of a binary of logstore with those of a release.

Both get the same generated lines, as one process and as three members with two replicas, on v11 and v13. Random
queries and the routes of Grafana and the web page are asked four times: before a flush, of new processes after it, of
new processes that cache no chunks, and of a bucket without skip indexes, as Loki leaves it. Results are not cached.
Then both compact the same uploads.

The output has the sums, and each request that costs 1.5 times as much or fails only with the binary, if it does so
again in each repetition on new stores. The exit status is 1 if anything does. Answers that differ are listed, too, but
may be corrections or ties. Needs Linux and Go.
"""
import argparse
import collections
import itertools
import json
import random
import re
import sys
import typing

from pods import Pod, encode
from processes import Run, in_parallel, new_run
from release_workload import SPAN, START, Call, pod_streams, pushes, random_workload, route_calls
from stores import Config, Logstore, merged, program
from weeks import compact

FACTOR = 1.5
# A smaller increase than this is not listed. Work in the background causes as much.
NOISE = {"requests": 5, "KB fetched": 100, "KB processed": 100, "CPU ms": 5, "calls of members": 100, "KB written": 100}
CPU_REPEATS = 5
STORE_REPEATS = 3
TOKENS = 128
PUSHES = 100
FILL_ATTEMPTS = 5

UNCACHED = "results", "label_results", "series_results", "volume_results", "index_stats_results"
SETTINGS = {
    "query_range": {f"cache_{name}": False for name in UNCACHED},
    "limits_config": {"allow_structured_metadata": True},
}
# With these caches, the first request that reads all chunks would hide the fetches of the later ones, and a request
# that reads a chunk twice would fetch it once.
COLD = {
    "chunk_store_config": {"chunk_cache_config": {"embedded_cache": {"enabled": False}}},
    "logstore": {"columns": {"disk_size": 0, "cache_size": 0}},
}
WITHOUT_SKIP_INDEXES = {
    "chunk_store_config": COLD["chunk_store_config"],
    "logstore": {"skip_index": {"build_per_pass": 0}},
}

UNFLUSHED = "before the flush"
# Each of these states has new processes with empty disks, and these settings.
FLUSHED = {"after the flush": {}, "with cold caches": COLD, "without skip indexes": WITHOUT_SKIP_INDEXES}
COMPACTION = "compaction"
FAILS = "FAILS"

Costs = dict[str, float]


class Row(typing.NamedTuple):
    """Identifies a finding in all repetitions."""
    state: str
    # The position of the request. A sum has the position behind the last request.
    turn: int
    subject: str
    # The name of a cost, or FAILS.
    measure: str


# Findings has the figures or the error of each row.
Findings = dict[Row, str]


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


class FixedRing(Logstore):
    """A store whose members hold and upload the same streams in every run.

    Each member bundles the skip indexes of the chunks that it uploads. With random tokens, or with replicas that race
    to upload a chunk, equal binaries would have different bundles, and fetch different amounts for one request.
    """

    def configuration(self, number: int) -> Config:
        tokens = self.members[number].directory / "tokens"
        tokens.write_text(json.dumps({"tokens": sorted(random.Random(number).sample(range(1 << 32), TOKENS))}))
        lifecycler = {"num_tokens": TOKENS, "tokens_file_path": str(tokens)}
        return merged(super().configuration(number), {"ingester": {"lifecycler": lifecycler}})

    def flush(self) -> None:
        for member in self.members:
            member.call("/flush", b"", wait="true")


class Comparison:
    """The store of the binary and the store of the release, in one setting.

    A repetition has the earlier findings as its suspects. It measures only their states, and prints nothing.
    """

    def __init__(self, run: Run, args: argparse.Namespace, schema: str, members: int, suspects: Findings) -> None:
        self.run = run
        self.name = f"{schema}, {'one process' if members == 1 else f'{members} members'}"
        self.suspects = suspects
        self.findings: Findings = {}
        options = argparse.Namespace(schema=schema, memory=0)
        self.stores = [FixedRing(run, options, name, [binary] * members, min(members, 2), settings=SETTINGS)
                       for name, binary in (("binary", args.binary), ("release", args.release))]

    def each(self, action: typing.Callable[[Logstore], object]) -> None:
        in_parallel(action, self.stores)

    def say(self, line: str) -> None:
        if not self.suspects:
            print(line, flush=True)

    def measures(self, *states: str) -> bool:
        return not self.suspects or any(row.state in states for row in self.suspects)

    def compare(self, state: str, turn: int, subject: str, new: Costs, old: Costs) -> None:
        for name in increased(new, old):
            self.findings[Row(state, turn, subject, name)] = describe(new, old, [name])

    def ask_both(self, call: Call, turn: int) -> list[Outcome]:
        order = 1 if turn % 2 else -1  # Neither store is always the first.
        return [ask(store, call, turn) for store in self.stores[::order]][::order]

    def judge(self, state: str, call: Call, turn: int, new: Outcome, old: Outcome) -> None:
        # One garbage collection doubles the time of a small query. So the best of several times counts, unless
        # another cost lists the request anyway.
        for _ in range(CPU_REPEATS if increased(new.costs, old.costs) == ["CPU ms"] else 0):
            for best, again in zip((new, old), self.ask_both(call, turn)):
                best.costs["CPU ms"] = min(best.costs["CPU ms"], again.costs["CPU ms"])
        self.compare(state, turn, str(call), new.costs, old.costs)
        if new.answer != old.answer:
            self.say(f"  another answer: {call}")

    def ask_all(self, state: str, calls: list[Call]) -> None:
        self.say(f"{self.name}, {state}")
        if self.suspects:
            # The requests before a suspect are asked, too, because its cost depends on what they leave in the caches.
            calls = calls[:max((row.turn + 1 for row in self.suspects if row.state == state), default=0)]
        served = "logstore_rpc_server_duration_seconds_count"
        sums = [collections.defaultdict(float, {"calls of members": -counter(store, served)}) for store in self.stores]
        answered = 0
        for turn, call in enumerate(calls):
            new, old = self.ask_both(call, turn)
            if old.error:
                continue  # The release lacks the route, or a random query is invalid for these lines.
            if new.error:
                self.findings[Row(state, turn, str(call), FAILS)] = new.error
                continue
            answered += 1
            for total, outcome in zip(sums, (new, old)):
                for name, cost in outcome.costs.items():
                    total[name] += cost
            self.judge(state, call, turn, new, old)
        for total, store in zip(sums, self.stores):
            total["calls of members"] += counter(store, served)
        self.say(f"  the {answered} of {len(calls)} that both answer: {describe(*sums, sums[0])}")
        self.compare(state, len(calls), "the sum", *sums)

    def queries(self, bodies: list[bytes], calls: list[Call]) -> None:
        for store in self.stores:
            fill(store, bodies)
        self.ask_all(UNFLUSHED, calls)
        self.each(FixedRing.flush)
        self.each(Logstore.stop)
        for state, settings in FLUSHED.items():
            if not self.measures(state):
                continue
            if settings is WITHOUT_SKIP_INDEXES:
                self.each(lambda store: store.bucket.remove("logstore/"))
            self.each(lambda store: store.start(settings))
            self.ask_all(state, calls)
            self.each(Logstore.stop)

    def compaction(self, uploads: int) -> None:
        """Gives empty buckets uploads with one busy stream and 20 short ones. The compactor runs after each."""
        self.say(f"{self.name}, {COMPACTION}")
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
            new, old = ({"requests": len(sizes), "KB written": sum(sizes) / 1e3} for sizes in puts)
            self.say(f"  {what}: {describe(new, old, new)}")
            self.compare(COMPACTION, 0, what, new, old)


def confirmed(args: argparse.Namespace, schema: str, members: int, bodies: list[bytes], calls: list[Call]) -> Findings:
    """Returns what a comparison finds, and each repetition with new processes and buckets finds again."""
    found: Findings = {}
    for repetition in range(1 + STORE_REPEATS):
        with new_run(args.keep) as run:
            comparison = Comparison(run, args, schema, members, found)
            if calls and comparison.measures(UNFLUSHED, *FLUSHED):
                comparison.queries(bodies, calls)
            if args.uploads and comparison.measures(COMPACTION):
                comparison.compaction(args.uploads)
        again = {row: text for row, text in comparison.findings.items() if not repetition or row in found}
        if repetition:
            print(f"{comparison.name}, repeated on new stores: {len(again)} of {len(found)} figures remain", flush=True)
        found = again
        if not found:
            break
    return found


def report(findings: Findings) -> int:
    """Prints a line for each request or sum, and returns the number of lines."""
    lines = collections.defaultdict(list)
    for row, text in findings.items():
        lines[FAILS if row.measure == FAILS else "COSTLIER", row.state, row.turn, row.subject].append(text)
    for (verdict, state, _, subject), texts in lines.items():
        print(f"  {verdict}, {state}: {', '.join(texts)}: {subject}", flush=True)
    return len(lines)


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
        findings += report(confirmed(args, schema, members, bodies, calls))
    print(f"\n{findings} findings")
    sys.exit(findings > 0)


if __name__ == "__main__":
    main()
