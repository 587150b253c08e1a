"""An S3 server with one bucket in memory. It records its requests, and can delay them."""
import bisect
import collections
import contextlib
import dataclasses
import email.utils
import http.server
import threading
import time
import typing
import urllib.parse
from collections.abc import Iterable
from xml.sax.saxutils import escape

from recent import HOUR

CHUNKS = "fake/"

Headers = dict[str, str]
Response = tuple[int, Headers, bytes]


class Request(typing.NamedTuple):
    verb: str
    kind: str
    size: int
    time: float


@dataclasses.dataclass
class Object:
    data: bytes
    metadata: Headers
    modified: float


def kind_of(key: str) -> str:
    """Tells chunks, index files and skip indexes from the other objects, which members poll in the background."""
    if key.startswith("logstore/"):
        return "skip"
    if key.startswith(CHUNKS):
        return "chunk"
    return "index" if key.startswith(("index/", "__logstore__/short-index/")) and "delete_req" not in key else "other"


def tally(items: Iterable[tuple[str, int]]) -> str:
    """Describes the number and the bytes of the items with each name."""
    sizes = collections.defaultdict(list)
    for name, size in items:
        sizes[name].append(size)
    return ", ".join(f"{name} {len(each)} ({sum(each) / 1e6:.1f} MB)" for name, each in sorted(sizes.items()))


def element(name: str, content: object) -> str:
    return f"<{name}>{content}</{name}>"


def error(status: int, code: str) -> Response:
    return status, {}, element("Error", element("Code", code)).encode()


class Bucket(http.server.ThreadingHTTPServer):
    request_queue_size = 1024

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.delay_seconds = 0.0
        self.requests: list[Request] = []
        self.lock = threading.Lock()
        self.objects: dict[str, Object] = {}
        self.sorted_keys: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def describe_requests(self, first: int = 0) -> str:
        return tally((f"{request.verb} {request.kind}", request.size) for request in self.requests[first:])

    def sizes(self) -> list[tuple[str, int]]:
        """Returns the kind and the size of each object."""
        with self.lock:
            return [(kind_of(key), len(stored.data)) for key, stored in self.objects.items()]

    def age(self) -> None:
        """Makes index files and skip indexes two hours older, so that the compactor need not wait."""
        with self.lock:
            for key, stored in list(self.objects.items()):
                if key.startswith("__logstore__/uploads/"):
                    self.delete(key)  # The notes of recent uploads would have expired.
                elif kind_of(key) in ("index", "skip"):
                    stored.modified -= 2 * HOUR

    def remove(self, prefix: str) -> None:
        with self.lock:
            for key in [key for key in self.objects if key.startswith(prefix)]:
                self.delete(key)

    def answer(self, verb: str, key: str, query: dict[str, str], headers: Headers, body: bytes) -> Response:
        if verb == "GET" and not key:
            verb, key = "LIST", query.get("prefix", "")
        if verb == "LIST" and key == CHUNKS and query.get("delimiter"):
            # A starting member looks for index tables among the chunks. That is no part of its first question.
            return 200, {}, element("ListBucketResult", element("IsTruncated", "false")).encode()

        time.sleep(self.delay_seconds)
        with self.lock:
            if verb == "LIST":
                response = self.list_keys(key, query)
            elif verb == "PUT":
                response = self.put(key, headers, body)
            elif verb == "DELETE":
                response = self.delete(key)
            else:
                response = self.get(key, headers)
        size = 0 if verb == "HEAD" else len(body) + len(response[2])
        self.requests.append(Request(verb, kind_of(key), size, time.monotonic()))
        return response

    def put(self, key: str, headers: Headers, body: bytes) -> Response:
        if key not in self.objects:
            bisect.insort(self.sorted_keys, key)
        elif headers.get("if-none-match") == "*":
            return error(412, "PreconditionFailed")
        metadata = {name: value for name, value in headers.items() if name.startswith("x-amz-meta")}
        self.objects[key] = Object(body, metadata, time.time())
        return 200, {"ETag": '"x"'}, b""

    def delete(self, key: str) -> Response:
        if key in self.objects:
            del self.objects[key]
            del self.sorted_keys[bisect.bisect_left(self.sorted_keys, key)]
        return 204, {}, b""

    def get(self, key: str, headers: Headers) -> Response:
        if key not in self.objects:
            return error(404, "NoSuchKey")
        stored = self.objects[key]
        reply = {**stored.metadata, "ETag": '"x"'}
        reply["Last-Modified"] = email.utils.formatdate(stored.modified, usegmt=True)
        if "range" not in headers:
            return 200, reply, stored.data

        size = len(stored.data)
        first, last = headers["range"].removeprefix("bytes=").split("-")
        start = int(first) if first else max(0, size - int(last))
        end = min(int(last) + 1, size) if first and last else size
        reply["Content-Range"] = f"bytes {start}-{end - 1}/{size}"
        return 206, reply, stored.data[start:end]

    def list_keys(self, prefix: str, query: dict[str, str]) -> Response:
        keys, delimiter = self.sorted_keys, query.get("delimiter")

        def quote(key: str) -> str:
            return urllib.parse.quote(key) if "encoding-type" in query else escape(key)

        def end_of(common: str) -> int:
            return bisect.bisect_left(keys, common + "\U0010ffff")

        resumed = bytes.fromhex(query.get("continuation-token", "")).decode()
        at = bisect.bisect_left(keys, max(prefix, resumed, query.get("start-after", "") + "\0"))
        end = end_of(prefix)
        items: list[str] = []
        while at < end and len(items) < int(query.get("max-keys", 1000)):
            key = keys[at]
            cut = key.find(delimiter, len(prefix)) if delimiter else -1
            if cut >= 0:
                items.append(element("CommonPrefixes", element("Prefix", quote(key[:cut + 1]))))
                at = end_of(key[:cut + 1])
                continue
            stored = self.objects[key]
            modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(stored.modified))
            fields = element("Key", quote(key)) + element("LastModified", modified) + element("Size", len(stored.data))
            items.append(element("Contents", fields))
            at += 1

        head = element("IsTruncated", "true" if at < end else "false") + element("KeyCount", len(items))
        if at < end:
            head += element("NextContinuationToken", keys[at].encode().hex())
        if "encoding-type" in query:
            head += element("EncodingType", "url")
        return 200, {}, element("ListBucketResult", head + "".join(items)).encode()


class Handler(http.server.BaseHTTPRequestHandler):
    server: Bucket
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # Members cancel requests, and are killed.
            super().handle()

    def serve(self) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        length = int(headers.get("content-length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            raise ConnectionResetError
        path, _, query = self.path.partition("?")
        key = urllib.parse.unquote(path[1:].partition("/")[2])
        status, reply, data = self.server.answer(self.command, key, dict(urllib.parse.parse_qsl(query)), headers, body)

        # One write has the whole response. A second packet would add to the CPU time of the member.
        reply |= {"Date": self.date_time_string(), "Content-Length": str(len(data))}
        head = f"HTTP/1.1 {status} {http.HTTPStatus(status).phrase}\r\n"
        head += "".join(f"{name}: {value}\r\n" for name, value in reply.items()) + "\r\n"
        self.wfile.write(head.encode() + (b"" if self.command == "HEAD" else data))

    do_GET = do_HEAD = do_PUT = do_DELETE = serve
