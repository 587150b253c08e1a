#!/usr/bin/env python3
"""Compares logstore with VictoriaLogs on questions about weeks, where each run of a cron job is a new pod.

Both stores get the same generated days: pods that are replaced daily, and the runs of five cron jobs with a dozen lines
each. logstore keeps them in a bucket that answers after 20 ms, and compacts it. Each question goes to a new process
without local files (cold), and then three more times (warm: the median). Results are not cached.

The figures are CPU time, and requests to the bucket. The answers must be equal. The last line has the ratios to
VictoriaLogs, and the most requests of a question. Linux only.
"""
import argparse
import statistics
import sys
import time
import typing

from bucket import tally
from pods import ABSENT_ID, ALL, NAMESPACES, SHOP, Entry, Pod, encode, rng
from processes import Run, new_run
from recent import HOUR, SECOND
from stores import Answer, Logstore, Question, Store, VictoriaLogs, argument_parser, print_header, print_row

DAY = 24 * HOUR
END = int(time.time()) // DAY * DAY - DAY
# The chunk of a slow stream stays open for six hours.
FLUSHES_A_DAY = 4
STREAMS_OF_PUSH = 100
WARM_ROUNDS = 3
BUCKET_DELAY_SECONDS = 0.02
# The compactor has finished when it has left the stored data alone for this time.
REST_SECONDS = 8

# No compactor runs while lines are pushed or questions are asked.
SETTINGS = {"target": "read,write", "query_range": {"cache_results": False, "cache_label_results": False}}


def questions(days: int) -> list[Question]:
    whole, week = days * DAY, min(days, 7) * DAY
    jobs, one_job, by_hour = '{namespace="jobs"}', '{app="job1"}', "stats by (_time:1h"

    def graph(name: str, seconds: int, logql: str, logsql: str) -> Question:
        return Question(name, "graph", seconds, logql, logsql, HOUR)

    def search(name: str, seconds: int, word: str) -> Question:
        return Question(name, "lines", seconds, f'{ALL} |= "{word}"', word)

    return [
        graph("log volume, all days", whole, f"sum by (namespace) (count_over_time({ALL} [1h]))",
              f"* | {by_hour}, namespace) count() n"),
        graph("a rare word, all days", whole, f'sum(count_over_time({ALL} |= "refused" [1h]))',
              f"refused | {by_hour}) count() n"),
        graph("finished jobs, all days", whole, f'sum by (app) (count_over_time({jobs} |= "finished" [1h]))',
              f"{jobs} finished | {by_hour}, app) count() n"),
        graph("duration of jobs, week", week,
              f'max_over_time({jobs} |= "finished" | logfmt | unwrap seconds [1h]) by (app)',
              f"{jobs} finished | unpack_logfmt fields (seconds) | {by_hour}, app) max(seconds) n"),
        graph("jobs by level, week", week, f"sum by (level) (count_over_time({jobs} | logfmt [1h]))",
              f"{jobs} | unpack_logfmt fields (level) | {by_hour}, level) count() n"),
        graph("requests by status, all days", whole, f"sum by (status) (count_over_time({SHOP} | json [1h]))",
              f"{SHOP} | {by_hour}, status) count() n"),
        Question("newest lines of a job, week", "lines", week, one_job, one_job),
        search("newest with a rare word, week", week, "refused"),
        search("a short word (OOM), week", week, "OOM"),
        search("an order's number, week", week, "4711042"),
        search("an absent ID, all days", whole, ABSENT_ID),
        Question("pods of a job, all days", "pods", whole, one_job, f"{one_job} | uniq by (pod)"),
    ]


def job_run(job: str, start: int) -> tuple[Pod, list[Entry]]:
    pod, seconds, succeeds = Pod("jobs", job, rng.randrange(20)), rng.randrange(2, 30), rng.random() > 0.005
    last = f'level=info msg="job finished" seconds={seconds}' if succeeds else 'level=error msg="OOM at order 4711042"'
    end = start + seconds
    return pod, [*pod.entries(start, end, 11), (end * SECOND + rng.randrange(1, SECOND), last)]


def fill(ours: Logstore, others: list[Store], args: argparse.Namespace) -> None:
    period = DAY // FLUSHES_A_DAY
    for day in range(END - args.days * DAY, END, DAY):
        pods = [Pod(NAMESPACES[n % 3], f"app{n % 30}", n % 20) for n in range(args.pods)]
        for start in range(day, day + DAY, period):
            batch = [(pod, pod.entries(start, start + period, args.lines // FLUSHES_A_DAY)) for pod in pods]
            for n in range(args.runs // FLUSHES_A_DAY):
                batch.append(job_run(f"job{n % 5}", start + n * (DAY - 120) // args.runs))
            for first in range(0, len(batch), STREAMS_OF_PUSH):
                body = encode(batch[first:first + STREAMS_OF_PUSH])
                for store in ours, *others:
                    store.push(body)
            ours.flush()


def compact(store: Logstore) -> None:
    """Runs the compactor until it rests."""
    shipper = "tsdb_shipper" if store.args.schema == "v13" else "boltdb_shipper"
    store.bucket.age()
    store.start({
        "target": "all",
        "compactor": {"compaction_interval": "3s", "retention_delete_delay": "1s"},
        "storage_config": {shipper: {"resync_interval": "1s"}},
    })
    began = time.monotonic()

    def rests() -> bool:
        work = (r.time for r in reversed(store.bucket_requests) if r.verb != "LIST" and r.kind != "other")
        return time.monotonic() - max(began, next(work, began)) > REST_SECONDS

    store.run.wait_for("the compactor", rests, seconds=900, pause=1)
    store.stop()


class Cost(typing.NamedTuple):
    cold_ms: float
    warm_ms: float
    cold_requests: int
    warm_requests: int
    answers: list[Answer]


def cost_of(store: Store, question: Question) -> Cost:
    times, requests, answers = [], [], []
    for _ in range(1 + WARM_ROUNDS):
        first_request, before = len(store.bucket_requests), store.cpu_ms()
        response = store.ask(question, END)
        times.append(store.cpu_ms() - before)
        requests.append(sum(request.kind != "other" for request in store.bucket_requests[first_request:]))
        answers.append(store.parse(question, response))
    return Cost(times[0], statistics.median(times[1:]), requests[0], requests[-1], answers)


def measure(ours: Logstore, theirs: VictoriaLogs, days: int) -> str:
    """Prints the table of the questions, and returns their ratios."""
    ours.bucket.delay_seconds = BUCKET_DELAY_SECONDS
    print_header("CPU, ms", "cold", theirs.name, "ratio", "warm", theirs.name, "ratio", "requests, cold", "warm")
    cold, warm, most_requests = [], [], 0
    for question in questions(days):
        ours.start()
        theirs.stop()
        theirs.start()
        time.sleep(0.3)  # The rest of a start is no part of a question.
        our, their = cost_of(ours, question), cost_of(theirs, question)
        if our.answers != their.answers:
            sys.exit(f"the answers to {question.logql} differ")
        ours.stop()
        cold.append(our.cold_ms / their.cold_ms)
        warm.append(our.warm_ms / their.warm_ms)
        most_requests = max(most_requests, our.cold_requests)
        print_row(question.name, our.cold_ms, their.cold_ms, cold[-1], our.warm_ms, their.warm_ms, warm[-1],
                  our.cold_requests, our.warm_requests)
    print(f"\npeak memory: {ours.peak_mb():.0f} MB; {theirs.name}: {theirs.peak_mb():.0f} MB")
    return (f"cold {statistics.geometric_mean(cold):.2f} warm {statistics.geometric_mean(warm):.2f} "
            f"worst-question {max(cold + warm):.2f} most-requests {most_requests}")


def compare(run: Run, args: argparse.Namespace) -> str:
    """Prints the costs of ingest, compaction and questions, and returns the ratios."""
    ours, theirs = Logstore(run, args, "logstore", [args.logstore], settings=SETTINGS), VictoriaLogs(run, args)
    ours.start()
    theirs.start()
    fill(ours, [theirs], args)
    theirs.flush()
    theirs.call("/internal/force_merge", b"")
    ours.stop()
    ingest_ms, ingest_requests = ours.cpu_ms(), len(ours.bucket_requests)
    print(f"ingest: {ingest_ms:.0f} ms; {ours.bucket.describe_requests()}", flush=True)

    compact(ours)
    compact(ours)  # The second time removes what the first has replaced.
    print(f"compaction: {ours.cpu_ms() - ingest_ms:.0f} ms; {ours.bucket.describe_requests(ingest_requests)}")
    print(f"bucket: {tally(ours.bucket.sizes())}")
    print(f"{theirs.name}: {theirs.cpu_ms():.0f} ms, {theirs.disk_mb():.1f} MB\n")
    writing = f"ingest {ours.cpu_ms() / theirs.cpu_ms():.2f} stored {ours.bucket_mb() / theirs.disk_mb():.2f}"
    return f"{writing} {measure(ours, theirs, args.days)}"


def main() -> None:
    parser = argument_parser(__doc__)
    parser.add_argument("--days", type=int, default=14)
    parser.add_argument("--runs", type=int, default=500, help="of all jobs in a day")
    parser.add_argument("--pods", type=int, default=9, help="that live for a day")
    parser.add_argument("--lines", type=int, default=400, help="of each of these pods")
    args = parser.parse_args()

    with new_run(args.keep) as run:
        ratios = compare(run, args)
    print("\n" + ratios)


if __name__ == "__main__":
    main()
