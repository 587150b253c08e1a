"""The lines and the requests of releases.py."""
import collections
import json
import pathlib
import re
import subprocess
import time
import typing

from pods import ABSENT_ID, ALL, NAMESPACES, SHOP, Pod, encode_entry, encode_streams, label_text, rng
from recent import HOUR, SECOND

DAY = 24 * HOUR
SPAN = 2 * HOUR
NOW = int(time.time()) // 60 * 60
# All lines lie in one index table, so that a run shortly after midnight measures the same as any other.
END = NOW if NOW % DAY >= SPAN else NOW // DAY * DAY
START = END - SPAN
SEEDS = 4
PODS = 24

# Streams has the encoded entries of each set of labels.
Streams = dict[str, list[bytes]]


class Call(typing.NamedTuple):
    path: str
    seconds: int
    params: dict[str, object]

    def times(self) -> dict[str, int]:
        if self.path.endswith("/query"):
            return {"time": END * SECOND}
        return {"start": (END - self.seconds) * SECOND, "end": END * SECOND}

    def __str__(self) -> str:
        params = " ".join(f"{name}={value!r}" for name, value in self.params.items())
        return f"{self.path.partition('/v1/')[2]} {self.seconds // 60}m {params}"


def loki(route: str, seconds: int = HOUR, **params: object) -> Call:
    return Call(f"/loki/api/v1/{route}", seconds, params)


def logstore(route: str, **params: object) -> Call:
    return Call(f"/logstore/api/v1/{route}", HOUR, params)


def random_workload(seed: int, lines: int, queries: int) -> tuple[Streams, list[Call]]:
    """Draws lines and queries from the generator of the random tests. The label seed keeps their sets apart."""
    command = ["go", "run", "./integration/harness/randomqueries", f"-seed={seed}", f"-seeds={SEEDS}",
               f"-entries={lines // SEEDS}", f"-queries={queries // SEEDS}", f"-span={SPAN}s"]
    checkout = pathlib.Path(__file__).resolve().parent.parent
    streams: Streams = collections.defaultdict(list)
    calls = []
    for number, corpus in enumerate(map(json.loads, subprocess.check_output(command, cwd=checkout).splitlines()), seed):
        for entry in corpus["entries"]:
            # The generator's few streams would not reach all members.
            labels = entry["labels"] | {"seed": str(number), "i": str(rng.randrange(5))}
            encoded = encode_entry((START * SECOND + entry["timestamp"], entry["line"]), entry["metadata"])
            streams[label_text(labels)].append(encoded)
        for query in corpus["queries"]:
            query = re.sub(r"\{(?=(app|i)=)", f"{{seed=`{number}`, ", query)
            if query.startswith("{"):
                calls.append(loki("query_range", SPAN, query=query, limit=rng.choice([100, 1000])))
            elif rng.randrange(3):
                calls.append(loki("query_range", rng.choice([HOUR, SPAN]), query=query, step=300))
            else:
                calls.append(loki("query", 0, query=query))
    return streams, calls


def pod_streams(lines: int) -> Streams:
    """Returns the lines of a small Kubernetes cluster. Some have metadata, and some labels are optional."""
    streams: Streams = collections.defaultdict(list)
    for number in range(PODS):
        namespace = NAMESPACES[number % len(NAMESPACES)]
        pod = Pod(namespace, f"app{number % 6}", number % 5)
        for entry in pod.entries(START, END, lines // PODS + number):
            is_access_line = namespace == "shop" and rng.randrange(10) == 0
            labels = pod.labels[:-1] + ', method="GET", code="200"}' if is_access_line else pod.labels
            metadata = {"thread": f"worker-{rng.randrange(8)}"} if namespace == "orders" else {}
            streams[labels].append(encode_entry(entry, metadata))
    for start in range(START, START + HOUR // 2, 30):  # No job runs in the last hour.
        job = Pod("jobs", "backup", 0)
        streams[job.labels[:-1] + ', cronjob="backup"}'] = list(map(encode_entry, job.entries(start, start + 20, 12)))
    return streams


def route_calls() -> list[Call]:
    """Returns what Grafana's label browser, Explore, Logs Drilldown, dashboards and the web page ask of the pods."""
    calls = []
    for seconds in HOUR, SPAN:
        for selector in {}, {"query": ALL}:
            calls.append(loki("labels", seconds, **selector))
            for name in "namespace", "pod", "method", "cronjob", "thread", "absent":
                calls.append(loki(f"label/{name}/values", seconds, **selector))
    for pods in ALL, SHOP, '{namespace="orders"}', '{namespace="jobs"}':
        routes = "index/stats", "index/volume", "detected_labels", "detected_fields", "detected_field/level/values"
        calls += [loki(route, SPAN, query=pods) for route in routes]
        calls += [loki(route, SPAN, query=pods, step=60) for route in ("index/volume_range", "patterns")]
        calls.append(loki("series", SPAN, **{"match[]": pods}))
        for stages in "", ' |= "refused"', f' |= "{ABSENT_ID}"', ' | detected_level="error"', ' | thread="worker-1"':
            volume = f"sum by (detected_level) (count_over_time({pods}{stages} | drop __error__ [1m]))"
            calls.append(loki("query_range", SPAN, query=pods + stages, limit=1000))
            calls.append(loki("query_range", SPAN, query=volume, step=60))
        for panel in "topk(5, %s)", "max(%s)", "count(%s)", "topk(5, sum by (pod) (%s))":
            calls.append(loki("query", 0, query=panel % f"count_over_time({pods} [2h])"))
            calls.append(loki("query_range", SPAN, query=panel % f'rate({pods} |= "request" [5m])', step=300))
        calls += [logstore(route, query=pods) for route in ("changed", "nearest", "export")]
    calls += [logstore("search", q=search) for search in ("refused", "level:error service:app1", "nothing:here")]
    calls += [logstore("services", scope=ALL, only=only, step="1m", shift="1h") for only in ("counts", "latency")]
    return [*calls, logstore("usage")]


def pushes(streams: Streams, count: int) -> list[bytes]:
    """Returns the bodies of so many pushes. Each has a part of each stream."""
    bodies = []
    for number in range(count):
        parts = ((labels, entries[len(entries) * number // count:len(entries) * (number + 1) // count])
                 for labels, entries in streams.items())
        bodies.append(encode_streams((labels, part) for labels, part in parts if part))
    return bodies
