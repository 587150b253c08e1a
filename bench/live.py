#!/usr/bin/env python3
"""Measures a dashboard and rules in a cluster whose pushes never stop, and whose replicas were lately out of step.

Two clusters, one process of logstore and VictoriaLogs get the same generated hour. Half of the lines come from one pod
in twenty. Twenty minutes before the end of the hour, one cluster is disturbed. After the hour, each node pushes every
second. The panels slide with the clock, and all caches have their defaults.

Each figure is the median CPU time of all members over some refreshes, without the first load, and less the cost of the
pushes in that time. The answers must be equal. The last line has the ratios to VictoriaLogs. Linux only.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import pathlib
import re
import signal
import statistics
import sys
import threading
import time
from collections.abc import Iterator

from pods import ABSENT_ID, ALL, NAMESPACES, SHOP, Batch, Pod, encode, rng
from processes import Run, in_parallel, new_run
from stores import Logstore, Question, Store, VictoriaLogs, argument_parser, print_header, print_row, program

PODS_OF_NODE = 100
BUSY_EVERY = 20
STEP_SECONDS = 5
RULE_SECONDS = 300
STALL_SECONDS = 2
ABSENCE_SECONDS = 30


def dashboard(seconds: int) -> list[Question]:
    refused, whole = f'{ALL} |= "refused"', f"[{seconds}s]"
    step, by_step = f"[{STEP_SECONDS}s]", f"stats by (_time:{STEP_SECONDS}s"

    def graph(name: str, logql: str, logsql: str) -> Question:
        return Question(name, "graph", seconds, logql, logsql, STEP_SECONDS)

    return [
        graph("log volume", f"sum by (namespace) (count_over_time({ALL} {step}))",
              f"* | {by_step}, namespace) count() n"),
        graph("a word by app", f"sum by (app) (count_over_time({refused} {step}))",
              f"refused | {by_step}, app) count() n"),
        graph("requests by status", f"sum by (status) (count_over_time({SHOP} | json {step}))",
              f"{SHOP} | {by_step}, status) count() n"),
        graph("mean duration", f"avg_over_time({SHOP} | json | unwrap ms {step}) by ()",
              f"{SHOP} | {by_step}) avg(ms) n"),
        Question("total of lines", "number", seconds, f"sum(count_over_time({ALL} {whole}))", "* | stats count() n"),
        Question("total of a word", "number", seconds, f"sum(count_over_time({refused} {whole}))",
                 "refused | stats count() n"),
        Question("table of paths", "number", seconds, f"sum by (path) (count_over_time({SHOP} | json {whole}))",
                 f"{SHOP} | stats by (path) count() n"),
        Question("newest lines", "lines", seconds, SHOP, SHOP),
        Question("newest with a word", "lines", seconds, refused, "refused"),
        Question("an absent ID", "lines", seconds, f'{ALL} |= "{ABSENT_ID}"', ABSENT_ID),
        Question("rule: a word", "number", RULE_SECONDS, f"sum by (app) (count_over_time({refused} [5m]))",
                 "refused | stats by (app) count() n"),
        Question("rule: 5xx", "number", RULE_SECONDS,
                 f"sum by (app) (count_over_time({SHOP} | json | status >= 500 [5m]))",
                 f"{SHOP} status:>=500 | stats by (app) count() n"),
    ]


class Agents:
    """The agents of all nodes. They send each push to all stores."""

    def __init__(self, run: Run, args: argparse.Namespace, stores: list[Store]) -> None:
        self.run = run
        self.stores = stores
        self.pods = [Pod(NAMESPACES[n % 3], f"app{n % 30}", n // PODS_OF_NODE) for n in range(args.pods)]
        self.quiet_rate = args.rate / 2 / args.pods
        self.senders = concurrent.futures.ThreadPoolExecutor(4)
        self.background: concurrent.futures.Future[None] | None = None
        # All stores have all lines before this second.
        self.pushed = int(time.time()) - 60 * args.minutes

    def batch_of_node(self, first_pod: int, seconds: int) -> Batch:
        batch = []
        for number, pod in enumerate(self.pods[first_pod:first_pod + PODS_OF_NODE], first_pod):
            weight = 1 if number % BUSY_EVERY else BUSY_EVERY + 1
            count = int(self.quiet_rate * weight * seconds + rng.random())
            if count:
                batch.append((pod, pod.entries(self.pushed, self.pushed + seconds, count)))
        return batch

    def push(self, seconds: int, in_real_time: bool = False) -> None:
        """Sends the lines of the next seconds. In real time, each node has its own moment within a second."""
        sent = []
        for first in range(0, len(self.pods), PODS_OF_NODE):
            if in_real_time:
                time.sleep(max(0, self.pushed + seconds + first / len(self.pods) - time.time()))
            batch = self.batch_of_node(first, seconds)
            if batch:
                body = encode(batch)
                sent += [self.senders.submit(store.push, body) for store in self.stores]
        for request in sent:
            request.result()
        self.pushed += seconds

    def catch_up(self, seconds_ago: int) -> None:
        while (left := int(time.time()) - seconds_ago - self.pushed) > 2:
            self.push(min(60, left))

    @contextlib.contextmanager
    def pushing_every_second(self) -> Iterator[None]:
        stopped = threading.Event()

        def loop() -> None:
            while not stopped.is_set():
                self.push(1, in_real_time=True)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            self.background = pool.submit(loop)
            try:
                yield
            finally:
                stopped.set()
            self.background.result()

    def wait_until(self, second: int) -> None:
        background = self.background
        assert background, "nothing is being pushed"
        self.run.wait_for("pushes", lambda: self.pushed >= second or background.done())
        if background.done():
            background.result()  # This raises the error that has ended the pushes.

    def last_step(self) -> int:
        return self.pushed // STEP_SECONDS * STEP_SECONDS


def disturb(cluster: Logstore, agents: Agents, event: str) -> None:
    for member in cluster.members if event == "restart" else cluster.members[:1]:
        cluster.serving = [other for other in cluster.members if other is not member]
        if event == "stall":
            member.send_signal(signal.SIGSTOP)
            threading.Timer(STALL_SECONDS, member.send_signal, [signal.SIGCONT]).start()
            agents.push(STALL_SECONDS)
            time.sleep(STALL_SECONDS)
        else:
            member.stop(signal.SIGKILL if event == "kill" else signal.SIGTERM)
            agents.push(ABSENCE_SECONDS)
            cluster.start()
        cluster.serving = cluster.members
        agents.push(ABSENCE_SECONDS)
    time.sleep(5)  # The members deliver their hints.


def warm_up(stores: list[Logstore], minutes: int) -> None:
    """Has each member build the skip indexes of the chunks that its peers have just flushed."""
    for store in stores:
        for member in store.members:
            member.call("/loki/api/v1/query", query=f"sum(count_over_time({ALL} [{minutes}m]))")
    time.sleep(3)


def cost_of_pushes(agents: Agents) -> list[float]:
    """Returns the CPU time that each store needs in a second without questions."""
    agents.wait_until(agents.pushed + 1)  # Whole seconds are measured.
    before, first = [store.cpu_ms() for store in agents.stores], agents.pushed
    agents.wait_until(first + STEP_SECONDS)
    return [(store.cpu_ms() - ms) / (agents.pushed - first) for store, ms in zip(agents.stores, before)]


def measure(agents: Agents, theirs: VictoriaLogs, questions: list[Question], rounds: int) -> list[list[float]]:
    """Returns the cost of each question for each store."""
    stores, push_costs = agents.stores, cost_of_pushes(agents)
    print_row("a second of pushes", *push_costs)
    costs = collections.defaultdict(list)
    end = 0
    for _ in range(1 + rounds):
        agents.wait_until(end + STEP_SECONDS)
        end = agents.last_step()
        theirs.flush()
        for question in questions:
            answers = {}
            for store, push_cost in zip(stores, push_costs):
                before, began = store.cpu_ms(), time.monotonic()
                response = store.ask(question, end)
                spent, pushes = store.cpu_ms() - before, push_cost * (time.monotonic() - began)
                # A flush or a compaction may have inflated push_cost. That must not make questions look free.
                costs[question, store].append(max(spent - pushes, spent / 2))
                answers[store] = store.parse(question, response)
            wrong = [store.name for store in stores if answers[store] != answers[theirs]]
            if wrong:
                sys.exit(f"{theirs.name} and {', '.join(wrong)} disagree on {question.logql} at {end}")
    return [[statistics.median(costs[question, store][1:]) for store in stores] for question in questions]


def hedged_writes(store: Logstore) -> float:
    metrics = b"".join(member.call("/metrics") for member in store.members)
    return sum(map(float, re.findall(rb"(?m)^logstore_distributor_hedged_writes_total (.+)", metrics)))


def compare(run: Run, args: argparse.Namespace) -> str:
    """Prints the table, and returns the ratios."""
    binaries = [args.logstore] + [args.peers or args.logstore] * (args.members - 1)
    disturbed, steady = (Logstore(run, args, name, binaries, args.replicas) for name in ("disturbed", "steady"))
    ours, theirs = [disturbed, steady, Logstore(run, args, "one process", [args.logstore])], VictoriaLogs(run, args)
    lokis = [Logstore(run, args, "Loki, steady", [args.loki] * args.members, args.replicas)] if args.loki else []
    if args.redis:
        in_parallel(Logstore.use_redis, ours + lokis)
    stores: list[Store] = [*ours, *lokis, theirs]
    in_parallel(lambda store: store.start(), stores)

    agents, questions = Agents(run, args, stores), dashboard(60 * args.minutes)
    agents.catch_up(60 * args.ago)
    disturb(disturbed, agents, args.event)
    agents.catch_up(0)
    print_header("CPU, ms", *(store.name for store in stores))
    print_row("ingest", *(store.cpu_ms() for store in stores))

    with agents.pushing_every_second():
        warm_up(ours, args.minutes)
        rows = measure(agents, theirs, questions, args.rounds)
        for question, row in zip(questions, rows):
            print_row(question.name, *row)
        totals = [sum(column) for column in zip(*rows)]
        print_row("a whole refresh", *totals)
        print_row("peak memory of a process, MB", *(store.peak_mb() for store in stores))
        print_row("local disks, MB", *(store.disk_mb() for store in stores))
        for store in ours + lokis:
            print(f"\n{store.name}: {hedged_writes(store):.0f} hedged writes; {store.bucket.describe_requests()}")
        if args.profile:
            for store in disturbed, steady:
                store.profile(args.profile, lambda: [store.ask(q, agents.last_step()) for q in questions])

    ratios = (f"{store.name.replace(' ', '-')} {total / totals[-1]:.2f}" for store, total in zip(ours, totals))
    worst = max(max(row[:len(ours)]) / row[-1] for row in rows)
    return f"{' '.join(ratios)} worst-question {worst:.2f}"


def main() -> None:
    parser = argument_parser(__doc__)
    parser.add_argument("--event", choices=["restart", "kill", "stall"], default="restart",
                        help="all members restart in turn; one crashes and returns; one stands still for two seconds")
    parser.add_argument("--ago", type=int, default=20, help="minutes between the event and the first question")
    parser.add_argument("--pods", type=int, default=500)
    parser.add_argument("--rate", type=int, default=50, help="lines a second, of all pods together")
    parser.add_argument("--minutes", type=int, default=60, help="the range of the dashboard")
    parser.add_argument("--rounds", type=int, default=3, help="the number of refreshes")
    parser.add_argument("--members", type=int, default=3)
    parser.add_argument("--replicas", type=int, default=2)
    parser.add_argument("--redis", action="store_true", help="cache results and chunks in Redis")
    parser.add_argument("--peers", type=program, help="another binary for all members but one, as during an upgrade")
    parser.add_argument("--loki", type=program, help="also measure a steady cluster of this binary of Loki")
    parser.add_argument("--profile", type=pathlib.Path, metavar="DIR", help="write CPU profiles of both clusters")
    args = parser.parse_args()
    if args.members < max(2, args.replicas):
        parser.error("--members must be at least 2, and at least --replicas")

    with new_run(args.keep) as run:
        ratios = compare(run, args)
    print("\n" + ratios)


if __name__ == "__main__":
    main()
