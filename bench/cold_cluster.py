#!/usr/bin/env python3
"""Counts the requests to the bucket of a first query, at a member that has just restarted.

Three members with two replicas flush an hour of many pods. Before each question one member restarts without its local
files. Its peers still have their index files, so they name the chunks that it reads, which no single process shows.
The figures are the requests of all members. With several binaries the answers must be equal. Linux only.
"""
import argparse
import shutil
import sys
import time

from pods import ABSENT_ID, ALL, NAMESPACES, SHOP, Pod, encode
from processes import Run, new_run
from recent import HOUR
from stores import Answer, Logstore, Question, print_header, print_row, program

END = int(time.time()) // 60 * 60
STREAMS_OF_PUSH = 100
QUESTIONS = [
    Question("lines with an ID", "lines", HOUR, f'{ALL} |= "{ABSENT_ID}"', ""),
    Question("their count", "number", HOUR, f'sum(count_over_time({ALL} |= "{ABSENT_ID}" [1h]))', ""),
    Question("total of lines", "number", HOUR, f"sum(count_over_time({ALL} [1h]))", ""),
    Question("total of a word", "number", HOUR, f'sum(count_over_time({ALL} |= "refused" [1h]))', ""),
    Question("lines by status", "number", HOUR, f"sum by (status) (count_over_time({SHOP} | json [1h]))", ""),
]


def measure(run: Run, args: argparse.Namespace, number: int, pushes: list[bytes]) -> list[tuple[int, Answer]]:
    """Returns the requests and the answer of each question."""
    store = Logstore(run, args, f"cluster {number}", [args.logstore[number]] * 3, replicas=2)
    store.start()
    for body in pushes:
        store.push(body)
    store.flush()
    restarted, results = store.members[-1], []
    store.serving = [restarted]
    for question in QUESTIONS:
        restarted.stop()
        shutil.rmtree(restarted.directory / "data")
        store.start()
        first = len(store.bucket_requests)
        answer = store.parse(question, store.ask(question, END))
        results.append((sum(request.kind != "other" for request in store.bucket_requests[first:]), answer))
    store.stop()
    return results


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("logstore", type=program, nargs="+")
    parser.add_argument("--pods", type=int, default=2500)
    parser.add_argument("--lines", type=int, default=10, help="of each pod")
    parser.add_argument("--schema", choices=["v11", "v13"], default="v11", help="v11 on boltdb-shipper, v13 on tsdb")
    parser.set_defaults(memory=0)
    args = parser.parse_args()

    pods = [Pod(NAMESPACES[n % 3], f"app{n % 30}", n % 20) for n in range(args.pods)]
    batch = [(pod, pod.entries(END - HOUR + 60, END - 60, args.lines)) for pod in pods]
    pushes = [encode(batch[first:first + STREAMS_OF_PUSH]) for first in range(0, len(batch), STREAMS_OF_PUSH)]
    with new_run(keep=False) as run:
        columns = [measure(run, args, number, pushes) for number in range(len(args.logstore))]
    print_header("requests", *args.logstore)
    for question, *results in zip(QUESTIONS, *columns):
        print_row(question.name, *(requests for requests, _ in results))
        if any(answer != results[0][1] for _, answer in results):
            sys.exit(f"the answers to {question.logql} differ")


if __name__ == "__main__":
    main()
