"""Readers of public data sets with labelled faults. Each takes a git directory, and yields cases."""
import calendar
import collections
import contextlib
import csv
import io
import itertools
import json
import random
import re
import subprocess
import time

SECOND = 10**9
csv.field_size_limit(1 << 30)

# A recording has the lines of a time range as (time, service, text). Times are nanoseconds.
Recording = collections.namedtuple("Recording", "start end lines")
# A case compares the recording now with the recording other. The name of a faulty service matches the regular
# expression cause, which is None if there is no fault.
Case = collections.namedtuple("Case", "name cause now other")


class Repository:
    """The files of the newest commit of a git directory."""

    def __init__(self, path):
        git = ["git", "-C", path]
        listing = subprocess.run(git + ["ls-tree", "-r", "-z", "--name-only", "HEAD"], capture_output=True, check=True)
        self.folders = collections.defaultdict(list)
        for name in listing.stdout.decode(errors="replace").split("\0"):
            parts = name.split("/")
            for depth in range(1, len(parts)):
                self.folders["/".join(parts[:depth])].append(name)
        self.cat = subprocess.Popen(git + ["cat-file", "--batch"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def text(self, name):
        """Returns the text of a file, which is empty if the file is missing."""
        self.cat.stdin.write(f"HEAD:{name}\n".encode())
        self.cat.stdin.flush()
        size = self.cat.stdout.readline().split()[-1]
        return self.cat.stdout.read(int(size) + 1)[:-1].decode(errors="replace") if size.isdigit() else ""


def utc(text):
    """Reads a time such as 2023-01-29 08:43:04."""
    return calendar.timegm(time.strptime(text[:19], "%Y-%m-%d %H:%M:%S")) * SECOND


def joined(*pieces):
    """Puts lists of lines end to end."""
    lines, at = [], 0
    for piece in filter(None, pieces):
        lines += [(at + t - piece[0][0], service, text) for t, service, text in piece]
        at = lines[-1][0] + 1
    return Recording(0, max(at, SECOND), lines)


def trainticket(repo, day):
    """IntelligentDDS/Nezha. The two minutes after a fault are compared with half of the day's minutes without a fault.

    The other half are the cases without a fault. A minute has no fault if it precedes an injection, the last injection
    is seven minutes ago, and that was no fault in the code of the same pod, whose errors go on.
    """

    def read(minutes):
        lines = set()
        for minute in minutes:
            name = time.strftime(f"rca_data/{day}/log/%H_%M_log.csv", time.gmtime(minute // SECOND))
            for row in csv.DictReader(io.StringIO(repo.text(name), newline="")):
                try:
                    at, text = int(row["TimeUnixNano"]), json.loads(row["Log"])["log"].rstrip("\n")
                except ValueError:
                    continue
                if at < 0:  # Docker has cut the line. Its text has the time, eight hours ahead.
                    at = utc(f"{day} {text[:8]}") + int(text[9:12]) * 10**6 - 8 * 3600 * SECOND
                lines.add((at, row["PodName"].rsplit("-", 2)[0], text))
        return sorted(lines)

    hours = json.loads(repo.text(f"rca_data/{day}/{day}-fault_list.json"))
    faults = sorted((fault for hour in hours.values() for fault in hour), key=lambda fault: fault["inject_time"])
    calm, last_time, broken_pod = [], 0, None
    for fault in faults:
        at = utc(fault["inject_time"])
        if at - last_time > 420 * SECOND and broken_pod != fault["inject_pod"]:
            calm.append([line for line in read([at]) if at - 60 * SECOND <= line[0] < at])
        last_time, broken_pod = at, fault["inject_type"] in ("return", "exception") and fault["inject_pod"]
    calm = [minute for minute in calm if len(minute) >= 500]
    other = joined(*calm[0::2])
    for fault in faults:
        at = utc(fault["inject_time"])
        now = joined([line for line in read(at + i * 60 * SECOND for i in range(3)) if line[0] >= at])
        yield Case(f"{fault['inject_time']} {fault['inject_type']}", fault["inject_pod"].rsplit("-", 2)[0], now, other)
    for i, minute in enumerate(calm[1::2]):
        yield Case(f"minute {i}", None, joined(minute), other)


def openstack(repo):
    """dessertlab/Fault-Injection-Dataset. The faulty round of a test is compared with its round without the fault.

    The tests are those in which the faulty round alone failed, in a fixed random order. Each daemon is a service, and
    all daemons of the faulty subsystem count as the cause. Cases without a fault compare two tests that never failed.
    """
    stamp, seconds = re.compile(r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d)\.(\d+)"), {}

    def time_of(line):
        match = stamp.match(line)
        if not match:
            return None
        if match[1] not in seconds:
            seconds[match[1]] = utc(match[1])
        return seconds[match[1]] + int(match[2].ljust(9, "0"))

    def read(test, round_number):
        folder, lines, workload = f"{test}/logs/round_{round_number}", [], []
        for name in repo.folders[folder]:
            if ".out.log" in name:
                workload = list(filter(None, map(time_of, repo.text(name).split("\n"))))
            elif name.endswith(".out") and "foreground" not in name:
                service, at = name[len(folder) + 1 :].replace("/", "-").removesuffix(".log.bzip2.out"), None
                for line in repo.text(name).split("\n"):
                    at = time_of(line) or at
                    if at and line.strip():
                        lines.append((at, service, line))
        if not workload:
            return None
        start, end = min(workload), max(workload) + 5 * SECOND
        return Recording(start, end, sorted((l for l in lines if start <= l[0] < end), key=lambda l: l[0]))

    failing, clean = [], []
    for subsystem in ("nova", "cinder", "neutron"):
        for row in csv.DictReader(io.StringIO(repo.text(subsystem + ".tsv")), delimiter="\t", quoting=csv.QUOTE_NONE):
            if row["ROUND_2"] == "NO_FAILURE" and row["ROUND_1"] in ("FAILURE", "NO_FAILURE"):
                (failing if row["ROUND_1"] == "FAILURE" else clean).append(f"{subsystem.title()}/{row['TEST']}")
    order = random.Random(1)
    order.shuffle(failing)
    order.shuffle(clean)
    for test in failing[:120]:
        if repo.text(f"{test}/logs/round_1/trigger_log"):  # The faulty code has run.
            yield Case(test, test.split("/")[0].lower() + "-.*", read(test, 1), read(test, 2))
    for a, b in list(zip(clean[0::2], clean[1::2]))[:20]:
        yield Case(f"{a} and {b}", None, read(a, 2), read(b, 2))


# The loggers that tell which daemon a process is. The first match counts.
DAEMONS = {
    "nova-compute": r"nova\.(compute\.(manager|resource_tracker)|virt\.libvirt)",
    "nova-api": r"nova\.(api|osapi_compute|metadata)",
    "nova-conductor": r"nova\.conductor",
    "nova-scheduler": r"nova\.(scheduler|filters)",
    "neutron-dhcp-agent": r"neutron\.agent\.dhcp",
    "neutron-l3-agent": r"neutron\.agent\.l3",
    "neutron-server": r"neutron\.(wsgi|db|pecan_wsgi|plugins\.ml2\.(plugin|managers))",
    "neutron-linuxbridge-agent": r"neutron\.(agent\.securitygroups_rpc|plugins\.ml2\.drivers\.(agent|linuxbridge))",
    "cinder": r"cinder\.",
    "glance": r"glance\.",
    "keystone": r"keystone\.",
}


def logkg(repo):
    """SycIsDD/LogKG. The failures of a daemon or a compute node are compared with requests for a wrong flavor.

    No daemon is at fault in these, and the data have no recordings without a failure.
    """

    def read(case):
        rows = list(csv.DictReader(io.StringIO(repo.text(f"data/CMCC_case/{case}.csv"), newline="")))
        loggers = collections.defaultdict(set)
        for row in rows:
            loggers[row["Pid"]].add(row["Component"])
        daemons = {
            pid: next((name for name, logger in DAEMONS.items() if any(re.match(logger, n) for n in names)), "other")
            for pid, names in loggers.items()
        }
        form = "{Date} {Time} {Pid} {Level} {Component} [{ADDR}] {Content}"
        texts = [form.format(**row) for row in rows]
        lines = [(utc(text) + int(text[20:23]) * 10**6, daemons[row["Pid"]], text) for row, text in zip(rows, texts)]
        return joined(sorted(lines)) if lines else None

    labels = json.loads(repo.text("data/config.json"))
    others = itertools.cycle(labels["CreateErrorFlavor"])
    for label, cause in (
        ("Down", "nova-compute"),
        ("CreateErrorLinuxbridgeAgent", "neutron-linuxbridge-agent"),
        ("CreateErrorNovaConductor", "nova-conductor"),
    ):
        for case in labels[label]:
            yield Case(f"{label} {case}", cause, read(case), read(next(others)))


def eadro(repo):
    """ExitoAceptar/EADRO. The ten minutes of a fault are compared with the pauses between the faults."""
    run = "2022-04-19T001753D2022-04-19T020534"
    lines = sorted(
        (utc(text) + int(text[20:23]) * 10**6 - 8 * 3600 * SECOND, service, text)
        for service, texts in json.loads(repo.text(f"data_demo/TT.{run}/logs.json")).items()
        for text in texts
    )

    def between(start, end):
        return [line for line in lines if start * SECOND <= line[0] < end * SECOND]

    faults = json.loads(repo.text(f"data_demo/TT.fault-{run}.json"))["faults"]
    other = joined(*(between(a["start"] + a["duration"], b["start"]) for a, b in itertools.pairwise(faults)))
    for fault in faults:
        service = fault["name"].split("_")[1]
        now = joined(between(fault["start"], fault["start"] + fault["duration"]))
        yield Case(f"{service} {fault['fault']}", service, now, other)


# What the caller of each service of Online Boutique writes if it cannot reach the service.
BOUTIQUE_FAILURES = {
    "productcatalogservice": ("error", "could not retrieve products"),
    "currencyservice": ("error", "could not retrieve currencies"),
    "cartservice": ("error", "could not retrieve cart"),
    "shippingservice": ("error", "failed to get shipping quote"),
    "checkoutservice": ("error", "failed to complete the order"),
    "paymentservice": ("error", "failed to complete the order: could not charge the card"),
    "recommendationservice": ("warning", "failed to get product recommendations"),
    "adservice": ("warning", "failed to retrieve ads"),
    "emailservice": ("warning", "failed to send order confirmation"),
}
REFUSED = "rpc error: code = Unavailable desc = dial tcp 10.96.1.7:7000: connect: connection refused"


def outages(repo):
    """Simulated outages in two minutes of Online Boutique, of IntelligentDDS/Nezha.

    Each service in turn is taken out of the traces of the second minute. After an error the rest of the trace is gone,
    too. The caller logs the failure or does not. There are all traces, a quarter of them, or each service's last lines.
    """

    def read(minute):
        traces = collections.defaultdict(list)
        for row in csv.DictReader(io.StringIO(repo.text(f"rca_data/2022-08-22/log/{minute}_log.csv"), newline="")):
            with contextlib.suppress(ValueError):
                text = json.loads(row["Log"])["log"].rstrip("\n")
                traces[row["TraceID"]].append((int(row["TimeUnixNano"]), row["PodName"].split("-")[0], text))
        return [sorted(trace) for trace in traces.values()]

    def without(trace, service, logged):
        level, message = BOUTIQUE_FAILURES[service]
        first = next((i for i, line in enumerate(trace) if line[1] == service), None)
        if first is None:
            return trace
        text = json.dumps({"error": f"{message}: {REFUSED}", "message": message, "severity": level})
        failure = [(trace[first][0], "checkoutservice" if service == "emailservice" else "frontend", text)]
        rest = [line for line in trace[first:] if line[1] != service]
        return trace[:first] + failure * logged + [x for x in rest if level != "error" or "Request complete" in x[2]]

    def recording(traces, last):
        services = collections.defaultdict(list)
        for line in sorted(itertools.chain(*traces)):
            services[line[1]].append(line)
        lines = sorted(line for own in services.values() for line in own[-last:])
        return Recording(lines[0][0], lines[-1][0] + 1, lines)

    minutes = read("05_19"), read("05_20")
    for share, last in (1, 0), (0.25, 0), (1, 20), (1, 150):
        draw = random.Random(1)
        before, traces = ([trace for trace in minute if draw.random() < share] for minute in minutes)
        other = recording(before, last)
        yield Case(f"no outage {share} {last}", None, recording(traces, last), other)
        for logged, service in itertools.product((True, False), BOUTIQUE_FAILURES):
            now = recording([without(trace, service, logged) for trace in traces], last)
            yield Case(f"{service} {share} {last} {logged}", service, now, other)


READERS = {
    "outages": outages,
    "trainticket": lambda repo: trainticket(repo, "2023-01-29"),
    "trainticket-2": lambda repo: trainticket(repo, "2023-01-30"),
    "openstack": openstack,
    "logkg": logkg,
    "eadro": eadro,
}
