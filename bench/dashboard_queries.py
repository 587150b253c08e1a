"""The queries of dashboards.py, in LogQL and in LogsQL. They are written after the panels of public dashboards for
nginx, SSH, Nextcloud and Loki itself, after common alerts, and after the requests of Logs Drilldown."""
import dataclasses

from dashboard_lines import KNOWN_ID

TOO_MANY_SERIES = "maximum number of series"


@dataclasses.dataclass
class Shape:
    name: str
    # kind is "graph" for a range query with a step, "total" for an instant query, or "lines".
    kind: str
    logql: str
    logsql: str
    # compare is "all", "values" if ties decide about the labels, or "" if LogsQL has only a similar query.
    compare: str = "all"
    seconds: int = 3600
    step: int = 60
    # expected is "rows", "nothing", or "refusal" for a query with too many series.
    expected: str = "rows"


def graph(name, logql, rows, by="", value="count()", then="", **options):
    """rows selects the rows in LogsQL, value is their statistic, and then has further pipes."""
    groups = ", ".join(filter(None, ["_time:1m", by]))
    return Shape(name, "graph", logql, f"{rows} | stats by ({groups}) {value} v {then}", **options)


def total(name, logql, rows, by="", value="count()", then="", **options):
    return Shape(name, "total", logql, f"{rows} | stats by ({by}) {value} v {then}", **options)


def top(name, by, logql, rows, value="count()"):
    return total(name, f"topk(10, {logql})", rows, by, value, "| sort by (v desc) limit 10", compare="values")


def lines(name, logql, rows, **options):
    return Shape(name, "lines", logql, rows, **options)


def count(query, by="", window="1m"):
    return f"sum by ({by}) (count_over_time({query} [{window}]))"


NGINX, FILES, SHOP, AUTH = (f'{{service_name="{name}"}}' for name in ("nginx", "files", "shop", "auth"))
DOCKER, COLOURED = '{service_name="docker"}', '{service_name="coloured"}'
ALL = '{service_name=~".+"}'
OK = '| __error__=""'
DROP = "| drop __error__, __error_details__"


def nginx():
    # The variables of the dashboard are set to "All".
    selector = '{service_name="nginx", instance=~".*", job=~".*"}'
    parsed = f'{selector} | json | server_name=~".*" | uri=~".*"'
    valid, seconds = f"{parsed} {OK}", f"{parsed} | unwrap request_time {OK}"
    pages = f'{selector} !~ `\\.ico|\\.svg|\\.css|\\.png` | json | status = 200 and request_uri != "/" {OK}'
    their_pages = f'{NGINX} status:=200 -request_uri:~"[.](ico|svg|css|png)"'
    crawlers, people = (count(f"{selector} {operator} `Googlebot`", "", "1h") for operator in ("|=", "!="))

    def most(name, by, condition="", theirs=""):
        return top(name, by, count(f"{parsed} {condition} {OK}", by, "1h"), f"{NGINX} {theirs}")

    return [
        total("requests", count(valid, "", "1h"), NGINX),
        total("lines of each stream", f"count_over_time({selector} | drop detected_level [1h])", NGINX,
              "instance, service_name"),
        graph("requests by status", count(valid, "status"), NGINX, "status"),
        graph("requests by country", count(f'{parsed} | geoip_country_code != "" {OK}', "geoip_country_code"), NGINX,
              "geoip_country_code"),
        graph("requests by method and site", count(valid, "request_method, http_host"), NGINX,
              "request_method, http_host"),
        graph("5xx in per cent", f"100 * {count(f'{parsed} | status >= 500 {OK}')} / {count(valid)}", NGINX, "",
              "count() if (status:>=500) a, count()", "| filter a:>0 | math 100 * a / v as v | delete a"),
        total("4xx by a regular expression", count(f'{parsed} | status=~"4.+" {OK}', "instance", "1h"),
              f'{NGINX} status:~"^4.+"', "instance"),
        total("crawlers in per cent", f"{crawlers} / ({people} / 100)",
              NGINX, "", "count() if (http_user_agent:Googlebot) a, count()",
              "| math a / ((v - a) / 100) as v | delete a"),
        graph("bytes sent", f"sum by (instance) (sum_over_time({parsed} | status=200 | unwrap bytes_sent {OK} [1m]))",
              f"{NGINX} status:=200", "instance", "sum(bytes_sent)"),
        graph("95th percentile", f"quantile_over_time(0.95, {seconds} [1m]) by (instance)", NGINX, "instance",
              "quantile(0.95, request_time)", compare=""),
        graph("maximum of maxima", f"max by (instance) (max_over_time({seconds} [1m]))", NGINX, "instance",
              "max(request_time)"),
        graph("minimum of minima", f"min(min_over_time({seconds} [1m]))", NGINX, "", "min(request_time)"),
        graph("average", f"avg_over_time({seconds} [1m]) by (http_host)", NGINX, "http_host", "avg(request_time)"),
        # Each line has its own ID, and so is a series of its own.
        graph("average of averages", f"avg by (http_host) (avg_over_time({seconds} [1m]))", NGINX, "http_host",
              "avg(request_time)"),
        graph("visitors", f"count({count(valid, 'remote_addr')})", NGINX, "", "count_uniq(remote_addr)"),
        total("visitors, by a count of counts", f"count(count by (remote_addr) (count_over_time({valid} [1h])))", NGINX,
              "", "count_uniq(remote_addr)"),
        most("top countries", "geoip_country_code"),
        most("top cities", "geoip_country_code, geoip_city"),
        most("top browsers", "http_user_agent"),
        most("top referrers", "http_referer", '| http_referer != "" and http_referer !~ ".*?site1[.].*?"',
             'http_referer:* -http_referer:~"site1[.]"'),
        most("top addresses", "remote_addr, geoip_country_code"),
        top("top pages", "request_uri", count(pages, "request_uri", "1h"), their_pages),
        top("slowest pages", "uri", f"max by (uri) (max_over_time({pages} | unwrap request_time [1h]))", their_pages,
            "max(request_time)"),
        graph("one field by its path", count(f'{NGINX} |= `` | json cache="upstream_cache_status"', "cache"),
              f"{NGINX} | rename upstream_cache_status cache", "cache"),
        lines("recent requests", valid + ' | line_format "{{.request_method}} {{.request_uri}} {{.status}}"',
              NGINX + ' | format "<request_method> <request_uri> <status>"'),
        lines("slow requests", f"{NGINX} | json | request_time > 1", f"{NGINX} request_time:>1"),
    ]


def files():
    def events(name, condition, theirs):
        return graph(name, count(f"{FILES} | json | {condition} {OK}", "instance"), f"{FILES} {theirs}", "instance")

    return [
        graph("lines", count(f"{FILES} {OK}", "instance"), FILES, "instance"),
        events("warnings", 'level="warn"', "level:=warn"),
        events("deleted files", 'method=~"DELETE" | message=~"File deleted.*"',
               'method:=DELETE _msg:="File deleted"*'),
        events("written files", 'method=~"POST|PUT" | message=~".*written.*" | url!~".*static.*"',
               'method:in(POST, PUT) _msg:~"written" -url:~"static"'),
        total("failed logins by user",
              f'count by (user) (count_over_time({FILES} | json | message=~"Login failed.*" {OK} [1h]))',
              f'{FILES} _msg:="Login failed"*', "user"),
        graph("a nested field", count(f"{FILES} | json {OK}", "client_version"),
              f"{FILES} | rename client.version client_version", "client_version"),
        top("top users", "user", count(f"{FILES} | json {OK}", "user", "1h"), FILES),
        lines("lines of a user", f'{FILES} | json | user="user77" | line_format "{{{{.message}}}}"',
              f"{FILES} user:=user77"),
    ]


def shop():
    parsed, unpacked = f"{SHOP} | logfmt", f"{SHOP} | unpack_logfmt fields"
    return [
        graph("rate of errors", f'sum by (instance) (rate({SHOP} |= "level=error" [1m]))', f'{SHOP} "level=error"',
              "instance", then="| math v / 60 as v"),
        graph("lines by level", count(parsed, "level"), f"{unpacked} (level)", "level"),
        graph("errors by tenant", count(f'{SHOP} |= "level=error" | logfmt', "tenant"),
              f'{SHOP} "level=error" | unpack_logfmt fields (tenant)', "tenant"),
        graph("slow requests", count(f"{parsed} | duration > 200ms"),
              f"{unpacked} (duration) | filter duration:>200ms"),
        graph("99th percentile", f"quantile_over_time(0.99, {parsed} | unwrap duration(duration) [1m]) by (tenant)",
              f"{unpacked} (tenant, duration) | math duration / 1e9 as s", "tenant", "quantile(0.99, s)", compare=""),
        graph("bytes per second", f"sum by (tenant) (rate({parsed} | unwrap bytes [1m]))",
              f"{unpacked} (tenant, bytes)", "tenant", "sum(bytes)", "| math v / 60 as v"),
        graph("average of averages", f"avg(avg_over_time({parsed} | unwrap bytes [1m]))", f"{unpacked} (bytes)", "",
              "avg(bytes)"),
        graph("classes of status", count(parsed + ' | label_format class="{{ substr 0 1 .status }}xx"', "class"),
              f'{unpacked} (status) | math floor(status / 100) as c | format "<c>xx" as class', "class"),
        top("top routes", "route", count(parsed, "route", "1h"), f"{unpacked} (route)"),
        graph("a search box", count(f'{SHOP} |~ "(?i)timeout"'), f'{SHOP} ~"(?i)timeout"'),
        graph("an empty search box", count(f'{SHOP} |~ "(?i)"', "instance"), SHOP, "instance"),
        lines("lines with an empty search box", f'{SHOP} |~ "" | logfmt | tenant=~".*"', SHOP),
        lines("lines without noise", f'{SHOP} != "request completed" != "level=debug"',
              f'{SHOP} -"request completed" -"level=debug"'),
    ]


def auth():
    sshd, theirs = f'{AUTH} |= "sshd["', f'{AUTH} "sshd["'
    failed, their_failed = f'{sshd} |~ ": Failed|: Invalid"', f'{theirs} (": Failed" or ": Invalid")'
    origin = f"{failed} | pattern `<_> from <ip> port <_>` {OK}"
    their_origin = their_failed + ' | extract " from <ip> port"'
    return [
        graph("sessions", count(f'{sshd} |= ": session opened for" {OK}', "instance"),
              f'{theirs} ": session opened for"', "instance"),
        total("failures, or zero", f"{count(f'{failed} {OK}', '', '1h')} or vector(0)", their_failed),
        total("bytes of lines", f"sum(bytes_over_time({sshd} {OK} [1h]))", theirs, "", "sum_len(_msg)"),
        total("addresses that failed", f"count(count by (ip) (count_over_time({origin} [1h])))", their_origin, "",
              "count_uniq(ip)"),
        top("top addresses that failed", "ip", count(origin, "ip", "1h"), their_origin),
        graph("logins by user", count(f'{sshd} |= ": Accepted" | regexp `for (?P<user>\\w+) from`', "user"),
              f'{theirs} ": Accepted" | extract_regexp `for (?P<user>\\w+) from`', "user"),
        lines("accepted logins", f'{sshd} |= ": Accepted" | pattern `<_> for <user> from <ip> port <_>` {OK}',
              f'{theirs} ": Accepted" | extract " for <user> from <ip> port"'),
    ]


def drilldown():
    both = f"| json | logfmt {DROP}"
    return [
        graph("volume of services", count(f"{ALL} |= ``", "service_name"), "*", "service_name"),
        graph("volume by level", count(f"{FILES} | drop __error__", "detected_level"),
              f"{FILES} | rename level detected_level", "detected_level"),
        graph("volume with a field filter", count(f'{FILES} {both} | method="PUT"', "detected_level"),
              f"{FILES} method:=PUT | rename level detected_level", "detected_level"),
        graph("a label", count('{service_name="shop", instance != ""}', "instance"), SHOP, "instance"),
        graph("a field of JSON", count(f'{NGINX} | json status="[\\"status\\"]" {DROP} | status!=""', "status"), NGINX,
              "status"),
        graph("a field of either format", count(f'{NGINX} {both} | upstream!=""', "upstream"), NGINX, "upstream"),
        graph("a field of logfmt", count(f'{SHOP} | logfmt | method!=""', "method"),
              f"{SHOP} | unpack_logfmt fields (method)", "method"),
        graph("a numeric field",
              f'avg_over_time({NGINX} | json {DROP} | gzip_ratio!="" | unwrap gzip_ratio {OK} [1m]) by ()',
              NGINX, "", "avg(gzip_ratio)"),
        lines("lines of a service", f"{SHOP} {both}", SHOP),
        lines("lines of a level", f'{FILES} | detected_level="error" {both}', f"{FILES} level:=error"),
        lines("lines of a pattern", f'{AUTH} |> "<_> Invalid user <_> from <_>" {both}', f'{AUTH} " Invalid user "'),
    ]


def alerts():
    def rule(name, logql, rows, by, **options):
        return total(name, logql, rows, by, seconds=300, **options)

    return [
        rule("many failures", count(f'{ALL} |~ "(?i)(failed|timeout)"', "service_name", "5m") + " > 10",
             '~"(?i)(failed|timeout)"', "service_name", then="| filter v:>10"),
        rule("5xx of a site", count(f"{NGINX} | json | status >= 500", "http_host", "5m") + " > 0",
             f"{NGINX} status:>=500", "http_host"),
        rule("a silent service", f"absent_over_time({SHOP} [5m]) or vector(0)", SHOP, "",
             then="| math v * 0 as v"),
    ]


def formatted():
    message, log = FILES + ' | json | line_format "{{.message}}"', DOCKER + ' | json | line_format "{{.log}}"'
    three_fields = DOCKER + ' | json | line_format "{{.time}} {{.stream}} {{.log}}"'
    return [
        lines("an ID in Docker's log", f'{log} |= "{KNOWN_ID}"', f"{DOCKER} {KNOWN_ID}", seconds=7200),
        lines("an absent word", f'{message} |= "deadlock"', f"{FILES} deadlock", expected="nothing"),
        lines("an ID among three fields", f'{three_fields} |~ "{KNOWN_ID}"',
              f"{DOCKER} (time:{KNOWN_ID} or stream:{KNOWN_ID} or {KNOWN_ID})", seconds=7200),
        graph("a count without errors", count(f"{message} {OK}", "level"), FILES, "level"),
    ]


def coloured():
    plain = f"{COLOURED} | decolorize"
    return [
        lines("an ID", f'{plain} |= "{KNOWN_ID}"', f"{plain} | filter {KNOWN_ID}", seconds=7200),
        graph("a count by a pattern", count(f"{plain} | pattern `<_> <severity> <_>`", "severity"),
              f'{plain} | extract "<_> <severity> <_>"', "severity", seconds=7200),
    ]


def ungrouped():
    stream = "instance, service_name"
    return [
        graph("errors", f'count_over_time({FILES} | json level | level="error" [1m])',
              f"{FILES} level:=error", f"{stream}, level", then="| copy level detected_level"),
        graph("keep", f"count_over_time({FILES} | json | keep level [1m])", FILES, "level"),
        graph("a mean", f"avg_over_time({NGINX} | json request_time | unwrap request_time [1m])", NGINX, stream,
              "avg(request_time)", '| format "unknown" as detected_level'),
    ]


def own_pairs(load):
    """Returns the queries that LogsQL cannot express, each with a cheaper query to compare it with."""
    def quantile(window):
        logql = f"quantile_over_time(0.95, {NGINX} | json | unwrap request_time [{window}]) by (service_name)"
        return Shape(f"a quantile over {window}", "graph", logql, "", step=5)

    refused = Shape("too many series", "graph", f"count_over_time({FILES} | json [1m])", "", expected="refusal")
    # No skip index rules this text out. It differs in each load, so that it gets no column either.
    scan = Shape("one scan", "graph", count(f'{FILES} |= "~^~{load}"'), "", expected="nothing")
    return [(quantile("5m"), quantile("5s")), (refused, scan)]


def shapes():
    groups = nginx, files, shop, auth, drilldown, alerts, formatted, coloured, ungrouped
    return [dataclasses.replace(shape, name=f"{group.__name__}: {shape.name}")
            for group in groups for shape in group()]
