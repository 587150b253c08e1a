"""The requests that read lines or skip indexes when the web page opens, as a browser has recorded them."""
import json
import typing

ALL = '{service_name=~".+|"}'
NAMED = '{service_name=~".+|", service_name!=""}'
NO_ERRORS = "| drop __error__, __error_details__"
STATUS = '| label_format __status__=`{{request "status"}}`'
LEVEL = '| label_format __level__=`{{field "level"}}`'
MS = 10**6


class Request(typing.NamedTuple):
    name: str
    path: str
    params: dict[str, object]


def stage_of(search: str) -> str:
    return "" if search == "*" else "| __search__=~" + json.dumps("? " + search)


def services(start_ms: int, end_ms: int, step_ms: int) -> list[Request]:
    """Returns the requests of the first page. Both times are multiples of the step."""
    start, end, length = start_ms * MS, end_ms * MS, (end_ms - start_ms) * MS
    table = {"start": start, "end": end, "step": f"{step_ms}ms", "shift": f"{end_ms - start_ms}ms"}
    patterns = {"query": '{service_name=~".+"}', "start": start, "end": end, "other_start": start - length,
                "other_end": start, "limit": 100, "quick": "true"}
    return [Request("counts", "/logstore/api/v1/services", table | {"only": "counts"}),
            Request("latency", "/logstore/api/v1/services", table | {"only": "latency"}),
            Request("new patterns", "/logstore/api/v1/changed", patterns)]


def count(name: str, by: str, lines: str, start: int, end: int) -> Request:
    """Returns the count of the lines that a log query finds from one nanosecond to another."""
    query = f"sum by ({by}) (count_over_time({lines} {NO_ERRORS} [{end - start}ns] offset 1ns))"
    return Request(name, "/loki/api/v1/query", {"query": query, "time": end})


def histogram(search: str, start_ms: int, end_ms: int, step_ms: int) -> list[Request]:
    """Returns the first bar, the inner bars and the last bar."""
    by, lines, step = "__level__, __status__", f"{ALL} {stage_of(search)} {LEVEL} {STATUS}", step_ms * MS
    first, last = (start_ms // step_ms + 1) * step, (end_ms - 1) // step_ms * step
    inner = {"query": f"sum by ({by}) (count_over_time({lines} {NO_ERRORS} [{step_ms}ms]))",
             "start": first + step, "end": last, "step": step_ms / 1000}
    return [count("first bar", by, lines, start_ms * MS, first + 1),
            Request("inner bars", "/loki/api/v1/query_range", inner),
            count("last bar", by, lines, last + 1, end_ms * MS)]


def field_list(search: str, fields: list[str], start_ms: int, end_ms: int) -> list[Request]:
    """Returns the lines of each service and of each value of some fields, and the errors among them."""
    entries = [("service_name", NAMED, "")]
    entries += [(name, ALL, f'| label_format {name}=`{{{{field "{name}"}}}}` | {name}!=""') for name in fields]
    return [count(f"{kind} by {by}", by, f"{selector} {level} {stage_of(search)} {stages}", start_ms * MS, end_ms * MS)
            for by, selector, stages in entries for kind, level in [("lines", ""), ("errors", stage_of("level>=error"))]]


def explore(search: str, fields: list[str], start_ms: int, end_ms: int, step_ms: int) -> list[Request]:
    """Returns the requests for a search. The page chooses the fields by the lines, and opens up to three."""
    times, stage = {"start": start_ms * MS, "end": end_ms * MS}, stage_of(search)
    catalogue = times | {"arrays": "true", "as_search": "true"}
    requests = f'{ALL} {STATUS} | __status__!="" {stage}'
    return [Request("newest lines", "/loki/api/v1/query_range", times | {"query": f"{ALL} {stage}", "limit": 500}),
            *histogram(search, start_ms, end_ms, step_ms),
            Request("all fields", "/loki/api/v1/detected_fields", catalogue | {"query": ALL}),
            Request("fields", "/loki/api/v1/detected_fields", catalogue | {"query": f"{ALL} {stage}", "line_limit": 1000}),
            Request("newest requests", "/loki/api/v1/query_range", times | {"query": requests, "limit": 200}),
            *field_list(search, fields, start_ms, end_ms)]
