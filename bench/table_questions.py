"""The lines and the sixteen searches of search.py --pipes. Each request is logged as JSON, logfmt and an access log."""
import collections
import json
import random
import time
import typing
import uuid
from collections.abc import Iterator

from recent import HOUR, SECOND

NOUNS = "orders", "trips", "users", "prices", "seats", "stations"
ROUTES = [f"/api/{noun}{rest}" for noun in NOUNS for rest in ("", "/<_>", "/<_>/history")]
AGENTS = [f"Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/{version}.0" for version in range(100, 130)]
# So many requests fail at any size, so that their IDs fit into a list.
FAILURES = 1500
PODS = 2

Streams = list[tuple[dict[str, str], list[tuple[int, str]]]]


def lines_of(rng: random.Random, at: int, requests: int, message: str) -> dict[str, str]:
    """Returns the line of one request for each service."""
    def skewed(n: int) -> int:
        return int(n * rng.random() ** 2)

    user, ms, clock = skewed(requests * 3 // 2), 1 + int(rng.lognormvariate(4, 1.1)), time.gmtime(at // SECOND)
    failed = rng.random() < min(0.05, FAILURES / requests)
    fields = {
        "time": time.strftime("%Y-%m-%dT%H:%M:%S", clock) + f".{at // 10**6 % 1000:03}Z",
        "level": "error" if failed else "info",
        "logger": f"shop.Service{skewed(60)}",
        "request_id": str(uuid.UUID(int=rng.getrandbits(128))),
        "customer": f"shop-{skewed(200):03}",
        "user": f"u{user:07}",
        "method": rng.choice(["GET"] * 5 + ["POST", "POST", "PUT"]),
        "path": ROUTES[skewed(len(ROUTES))].replace("<_>", str(skewed(5000))),
        "status": 502 if failed else rng.choice([200] * 16 + [201, 304, 304, 404]),
        "bytes": int(rng.lognormvariate(7, 1)),
    }
    request = '"{method} {path} HTTP/1.1" {status} {bytes}'.format(**fields)
    return {
        "api": json.dumps(fields | {"took_ms": ms + rng.randrange(10) / 10, "msg": message}, separators=(",", ":")),
        "worker": " ".join(f"{name}={value}" for name, value in fields.items()) + f' duration={ms}ms msg="handled"',
        "proxy": f"10.{user >> 16}.{user >> 8 & 255}.{user & 255} - - [{time.strftime('%d/%b/%Y:%T', clock)} +0000] "
                 f'{request} "-" "{AGENTS[user % len(AGENTS)]}" rt={ms / 1000:.3f} request_id={fields["request_id"]}',
    }


def pushes(end: int, requests: int, messages: list[str], whole_seconds: bool = False,
           span: int = HOUR) -> Iterator[Streams]:
    """Yields the batches of the span before a second. Agents cut their batches within a second."""
    rng, batch = random.Random(1), 517 if whole_seconds else 2000
    for first in range(0, requests, batch):
        streams = collections.defaultdict(list)
        for i in range(first, min(first + batch, requests)):
            at = (end - span) * SECOND + i * (span * SECOND // requests) + rng.randrange(1, 1000)
            for service, line in lines_of(rng, at, requests, messages[i % len(messages)]).items():
                streams[service, i % PODS].append((at - at % SECOND * whole_seconds, line))
        yield [({"service_name": name, "pod": str(pod)}, entries) for (name, pod), entries in streams.items()]


class Row(typing.NamedTuple):
    name: str
    search: str
    logsql: str
    # VictoriaLogs samples its quantiles, has other buckets, and may break ties differently.
    compare: typing.Literal["cells", "groups", "counts", "total", "numbers"] = "cells"


API, WORKER, PROXY = (f'{{service_name="{name}"}}' for name in ("api", "worker", "proxy"))
METHOD = """ | extract '] "<method> '"""
OF_JSON = "count(), avg(took_ms), max(took_ms), sum(bytes), count() if (status:>=500)"
OF_LOGFMT = "count(), count_uniq(user), sum(bytes), max(bytes), count() if (status:>=500)"
ROWS = [
    Row("a count, JSON", "service:api | stats count() by status", API + " | stats by (status) count()"),
    Row("top of few, text", "service:proxy | top 3 method", PROXY + METHOD + " | top 3 (method)", "counts"),
    Row("a share, JSON", "service:api | stats share(level>=error) by customer",
        API + " | stats by (customer) count() if (level:=error) e, count() n | math e / n as s | fields customer, s"),
    Row("top of few, JSON", "service:api | top 10 logger", API + " | top 10 (logger)", "counts"),
    Row("a mean, JSON", "service:api | stats avg(took_ms) by customer", API + " | stats by (customer) avg(took_ms)"),
    Row("histogram, JSON", "service:api | histogram took_ms", API + " | stats histogram(took_ms) buckets", "total"),
    Row("five columns, JSON", f"service:api | stats {OF_JSON} by method", f"{API} | stats by (method) {OF_JSON}"),
    Row("sort, JSON", "service:api | sort took_ms desc | limit 10", API + " | sort by (took_ms desc) limit 10",
        "numbers"),
    Row("percentiles, text", "service:proxy | stats p50(duration), p95(duration), p99(duration) by route",
        PROXY + """ | extract '] "<_> <route> <_> rt=<rt> ' | collapse_nums at route | stats by (route) """
                'quantile(0.5, rt), quantile(0.95, rt), quantile(0.99, rt) | replace ("<N>", "<_>") at route',
        "groups"),
    Row("sort, text", "service:proxy | sort duration desc | limit 10",
        PROXY + ' | extract " rt=<rt> " | sort by (rt desc) limit 10', "numbers"),
    Row("top of many, JSON", "service:api | top 10 user", API + " | top 10 (user)", "counts"),
    Row("top of many, text", "service:proxy | top 10 client", PROXY + ' | extract "<client> " | top 10 (client)',
        "counts"),
    Row("count_uniq, JSON", "service:api | stats count_uniq(user) by customer",
        API + " | stats by (customer) count_uniq(user)"),
    Row("histogram, logfmt", "service:worker | histogram duration",
        WORKER + " | unpack_logfmt fields (duration) | stats histogram(duration) buckets", "total"),
    Row("five columns, logfmt", f"service:worker | stats {OF_LOGFMT} by customer",
        f"{WORKER} | unpack_logfmt fields (customer, user, bytes, status) | stats by (customer) {OF_LOGFMT}"),
    Row("IDs of another search, text",
        "service:proxy request_id:in(service:api level>=error | fields request_id) | stats count() by method",
        f'{PROXY} | extract " request_id=<id>" | filter id:in({API} level:=error | fields request_id){METHOD}'
        " | stats by (method) count()"),
]
PATTERN = """`<_>] "<verb> <_>" <_> <size> <_>`"""
WEEK_ROWS = [
    Row("errors per hour", "service:api level>=error | stats count() by _time:1h",
        API + " level:=error | stats by (_time:1h) count()"),
    Row("a table after pattern", f"{PROXY} | pattern {PATTERN} | stats count(), sum(size) by verb",
        f"{PROXY} | extract {PATTERN} | stats by (verb) count(), sum(size)"),
]
