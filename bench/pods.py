"""Generates the pods, lines and pushes of live.py, export.py, weeks.py and releases.py."""
import random
from collections.abc import Iterable

from recent import SECOND

# An entry is a time in nanoseconds and a line.
Entry = tuple[int, str]

NAMESPACES = "shop", "system", "orders"
ALL = '{cluster="prod"}'
SHOP = '{namespace="shop"}'
ABSENT_ID = "5c0de9f1" * 4
EVENTS = (
    [("info", "request complete")] * 150
    + [("info", "served from the cache")] * 30
    + [("info", "session renewed for the customer")] * 17
    + [("info", "slow answer of the database")] * 2
    + [("error", "connection refused by the upstream")]
)

rng = random.Random(1)


# All values of a line are remainders of one random number, because drawing each of them is slow.
def json_line(n: int) -> str:
    level, message = EVENTS[n % len(EVENTS)]
    method = "GET" if n % 7 else "POST"
    status = 500 if n % 101 == 0 else 404 if n % 11 == 0 else 200
    return (f'{{"level":"{level}","message":"{message}","method":"{method}","path":"/api/v1/route{n % 43}",'
            f'"status":{status},"bytes":{n % 9001},"ms":{duration(n)},"user":"u{n % 5003}","request":"{n:032x}"}}')


def logfmt_line(n: int) -> str:
    level, message = EVENTS[n % len(EVENTS)]
    return (f'level={level} caller=reconcile.go:{n % 7 * 37} controller=deployments msg="{message}" '
            f"object=default/item-{n % 53} revision={n % 100003} attempt={n % 3} queue=default ms={duration(n)}")


def plain_line(n: int) -> str:
    level, message = EVENTS[n % len(EVENTS)]
    return (f"{level.upper()} [worker-{n % 19}] org.example.orders.service.OrderHandler - {message}, "
            f"order {n % 1000003} with {n % 9} items took {duration(n)} ms, trace {n:032x}")


def duration(n: int) -> int:
    return n % 13 * (n % 17)


FORMATS = {"shop": json_line, "system": logfmt_line, "orders": plain_line, "jobs": logfmt_line}


def label_text(labels: dict[str, str]) -> str:
    return "{" + ", ".join(f'{name}="{value}"' for name, value in labels.items()) + "}"


class Pod:
    """A stream with the labels that an agent on Kubernetes gives it."""

    def __init__(self, namespace: str, app: str, node: int) -> None:
        self.app = app
        self.make_line = FORMATS[namespace]
        labels = {
            "app": app,
            "cluster": "prod",
            "container": "main",
            "job": f"{namespace}/{app}",
            "namespace": namespace,
            "node": f"node{node}",
            "pod": f"{app}-{rng.getrandbits(40):010x}",
            "service_name": app,
        }
        self.labels = label_text(labels)

    def entries(self, start: int, end: int, count: int) -> list[Entry]:
        """Returns entries strictly between two seconds. The stores count a line on a bound to different steps."""
        span = (end - start) * SECOND - 1
        times = sorted(start * SECOND + 1 + int(rng.random() * span) for _ in range(count))
        return [(ts, self.make_line(rng.getrandbits(128))) for ts in times]


Batch = list[tuple[Pod, list[Entry]]]


def varint(n: int) -> bytes:
    out = bytearray()
    while n > 127:
        out.append(n & 127 | 128)
        n >>= 7
    out.append(n)
    return bytes(out)


def field(number: int, value: bytes) -> bytes:
    """Returns a length-delimited field of protobuf."""
    return b"%c%b%b" % (number << 3 | 2, varint(len(value)), value)


def encode_entry(entry: Entry, metadata: dict[str, str] | None = None) -> bytes:
    ts, line = entry
    timestamp = b"\x08" + varint(ts // SECOND) + b"\x10" + varint(ts % SECOND)
    message = field(1, timestamp) + field(2, line.encode())
    for name, value in (metadata or {}).items():
        message += field(3, field(1, name.encode()) + field(2, value.encode()))
    return field(2, message)


def encode(batch: Batch) -> bytes:
    return encode_streams((pod.labels, map(encode_entry, entries)) for pod, entries in batch)


def encode_streams(streams: Iterable[tuple[str, Iterable[bytes]]]) -> bytes:
    """Returns the body of a push: protobuf, as one literal of snappy's format."""
    message = b"".join(field(1, field(1, labels.encode()) + b"".join(entries)) for labels, entries in streams)
    return varint(len(message)) + b"\xfc" + (len(message) - 1).to_bytes(4, "little") + message
