"""Generates the lines that dashboards.py asks about. Values are drawn with a long tail, as in real logs."""
import itertools
import json
import random
import time

rng = random.Random(1)


def long_tail(values):
    """Returns a function that draws from some values, the first ones most often."""
    values = list(values)
    weights = list(itertools.accumulate(1 / rank for rank in range(1, len(values) + 1)))
    return lambda: rng.choices(values, cum_weights=weights)[0]


def hexadecimal(digits):
    return f"{rng.getrandbits(4 * digits):0{digits}x}"


def browser(n):
    if n % 15 == 7:
        return f"Mozilla/5.0 (compatible; Googlebot/2.{n}; +http://crawler.example/bot.html)"
    system = ["Windows NT 10.0; Win64; x64", "Macintosh; Intel Mac OS X 10_15_7", "X11; Linux x86_64"][n % 3]
    return f"Mozilla/5.0 ({system}) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/{90 + n // 3}.0.{n}.0 Safari/537.36"


country = long_tail(a + b for a in "ABCDEFGHIJ" for b in "KLMNOP")
agent = long_tail(map(browser, range(150)))
address = long_tail(f"10.{rng.randrange(256)}.{rng.randrange(256)}.{rng.randrange(1, 255)}" for _ in range(3000))
path = long_tail(["/items/{}", "/blog/{}", "/api/v1/orders/{}", "/static/{}.css"][n % 4].format(n) for n in range(400))
referer = long_tail([""] + [f"https://site{n}.example/articles/{hexadecimal(6)}" for n in range(80)])
site = long_tail(["shop.example", "www.example", "api.example"])
status = long_tail([200] * 12 + [304, 301, 404, 403, 500, 502])
method = long_tail(["GET"] * 4 + ["POST", "PUT", "DELETE"])
level = long_tail(["info"] * 6 + ["debug", "warn", "error"])
user = long_tail(["root", "admin", "deploy"] + [f"user{n}" for n in range(120)])

# The first lines of each console have this ID, so that a query can search for it.
KNOWN_ID = "7be1c04a92d35f68e0a4b7c19d2f8356"
docker_ids, coloured_ids = (itertools.repeat(KNOWN_ID, 10) for _ in range(2))


def clock(ts, layout):
    return time.strftime(layout, time.gmtime(ts // 10**9))


def access(ts):
    """An access log of nginx in JSON, with 40 fields."""
    uri, verb, host, sent, code = path(), method(), site(), int(rng.lognormvariate(8, 1.5)), country()
    args = f"page={rng.randrange(5)}" if rng.random() < 0.2 else ""
    target, seconds = f"{uri}?{args}" if args else uri, rng.lognormvariate(-3, 1)
    fields = {
        "msec": f"{ts / 1e9:.3f}", "connection": ts // 10**8 % 10**6, "connection_requests": rng.randrange(1, 20),
        "pid": rng.randrange(30, 34), "request_id": hexadecimal(32), "request_length": rng.randrange(300, 900),
        "remote_addr": address(), "remote_user": "", "remote_port": rng.randrange(1024, 65536),
        "time_local": clock(ts, "%d/%b/%Y:%H:%M:%S +0000"), "time_iso8601": clock(ts, "%Y-%m-%dT%H:%M:%S+00:00"),
        "request": f"{verb} {target} HTTP/1.1", "request_uri": target, "uri": uri, "args": args, "status": status(),
        "body_bytes_sent": sent, "bytes_sent": sent + 310, "http_referer": referer(), "http_user_agent": agent(),
        "http_x_forwarded_for": "", "http_host": host, "server_name": host, "request_time": f"{seconds:.3f}",
        "upstream": f"10.0.0.{rng.randrange(4)}:8080", "upstream_connect_time": f"{rng.randrange(3) / 1000:.3f}",
        "upstream_header_time": f"{seconds * 0.8:.3f}", "upstream_response_time": f"{seconds * 0.9:.3f}",
        "upstream_response_length": sent, "upstream_cache_status": rng.choice(["HIT", "MISS", "MISS", "EXPIRED"]),
        "ssl_protocol": "TLSv1.3", "ssl_cipher": "TLS_AES_128_GCM_SHA256", "scheme": "https", "request_method": verb,
        "server_protocol": "HTTP/1.1", "pipe": ".", "gzip_ratio": f"{rng.uniform(1, 6):.2f}",
        "http_cf_ray": hexadecimal(16), "geoip_country_code": code, "geoip_city": f"{code}-town-{rng.randrange(4)}",
    }
    return json.dumps({name: str(value) for name, value in fields.items()})


def files(ts):
    """The audit log of a file server, in JSON with a message."""
    action = rng.choice(["File accessed", "File accessed", "File written to", "File deleted", "Login failed"])
    return json.dumps({
        "reqId": hexadecimal(20), "level": level(), "time": clock(ts, "%Y-%m-%dT%H:%M:%S+00:00"),
        "remoteAddr": address(), "user": user(), "method": method(), "url": "/dav" + path(),
        "message": f"{action}: {path()}", "client": {"agent": agent(), "version": f"3.{rng.randrange(6)}"},
    })


def service(ts):
    """A service that writes logfmt."""
    message = rng.choice(["request completed"] * 6 + ["cache refreshed", "retrying after timeout"])
    return (f'level={level()} ts={clock(ts, "%Y-%m-%dT%H:%M:%S")}.{ts % 10**9:09d}Z caller=http.go:{rng.randrange(9)}1 '
            f'msg="{message}" tenant=team{rng.randrange(12)} method={method()} route={path()} status={status()} '
            f"duration={rng.lognormvariate(3, 1):.1f}ms bytes={rng.randrange(10**5)} trace_id={hexadecimal(32)}")


def auth(ts):
    """The plain lines of sshd and cron."""
    name, origin = user(), f"{address()} port {rng.randrange(1024, 65536)}"
    program, message = rng.choice([
        ("sshd", f"Accepted publickey for {name} from {origin} ssh2"),
        ("sshd", f"Failed password for {name} from {origin} ssh2"),
        ("sshd", f"Invalid user {name} from {origin}"),
        ("sshd", f"Received disconnect from {origin}:11: Bye Bye [preauth]"),
        ("sshd", f"pam_unix(sshd:session): session opened for user {name}(uid=1000) by (uid=0)"),
        ("CRON", f"({name}) CMD (run-parts /etc/cron.hourly)"),
    ])
    return f"{clock(ts, '%b %d %H:%M:%S')} bastion {program}[{rng.randrange(1000, 99999)}]: {message}"


def console(ts, known_ids):
    """Returns the time, the level, the logger and the message of a line that a Java service prints."""
    message = f"trace={next(known_ids, hexadecimal(32))} {method()} {path()} for {user()} with {agent()}"
    return clock(ts, "%H:%M:%S"), level().upper(), f"shop.web.Controller{rng.randrange(20)}", message


def docker(ts):
    """A console, wrapped in JSON by Docker."""
    line = " ".join(console(ts, docker_ids)) + "\n"
    return json.dumps({"log": line, "stream": "stdout", "time": clock(ts, "%Y-%m-%dT%H:%M:%SZ")})


def coloured(ts):
    """A console with the colours of a terminal."""
    return "\x1b[2m{}\x1b[0;39m \x1b[32m{}\x1b[0;39m \x1b[36m{}\x1b[0;39m {}".format(*console(ts, coloured_ids))


# The name of each service, the function that writes its lines, and its number of instances.
SERVICES = [("nginx", access, 4), ("files", files, 2), ("shop", service, 12), ("auth", auth, 6)]
CONSOLES = [("docker", docker, 4), ("coloured", coloured, 4)]


def pushes(end, seconds):
    """Returns the first second and the services of each push. The consoles write in the hour before the last, so that
    they do not weigh on the queries about all services."""
    hours = (end - 3600, SERVICES), (end - 7200, CONSOLES)
    return [(first, services) for start, services in hours for first in range(start, start + 3600, seconds)]
