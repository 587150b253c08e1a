#!/usr/bin/env python3
"""record.py DIRECTORY [MEGABYTES]: runs real programs under load and keeps their logs as a corpus (default 1000 MB).

The programs run in a network namespace with loopback alone, so the script needs root. Their logs are cut into rounds of
about 100 MB. Each log of each round is a stream: NAME-ROUND.log has the lines, and NAME-ROUND.ns has their times.
Rounds that the directory has already are kept and count.
"""
import calendar
import functools
import glob
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

import programs

ISO_TIME = re.compile(rb"(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:\.(\d+))?")


@functools.lru_cache(maxsize=4096)
def seconds(text, layout):
    return calendar.timegm(time.strptime(text.decode(), layout))


def nanoseconds(whole, fraction):
    return whole * 10**9 + int((fraction or b"").ljust(9, b"0"))


def iso_time(line, start=0):
    m = ISO_TIME.search(line, start, start + 80)
    return m and nanoseconds(seconds(m[1] + m[2], "%Y-%m-%d%H:%M:%S"), m[3])


def audit_time(line):
    return iso_time(line, max(0, line.rfind(b'"stageTimestamp"')))


def timed_by(pattern, layout, prefix=b""):
    """Returns a parser for times that the pattern captures as whole seconds and a fraction."""
    search = re.compile(pattern).search

    def parse(line):
        m = search(line, 0, 120)
        return m and nanoseconds(seconds(prefix + m[1], layout) if layout else int(m[1]), m[2])

    return parse


TIME_PARSERS = {
    "iso": iso_time,
    "audit": audit_time,
    "unix": timed_by(rb'^(?:\{"ts":)?(\d{10})\.(\d+)', None),
    "klog": timed_by(rb"^[IWEF](\d{4} \d\d:\d\d:\d\d)\.(\d+)", "%Y%m%d %H:%M:%S", b"%d" % time.gmtime().tm_year),
    "access": timed_by(rb"\[(\d\d/\w{3}/\d{4}:\d\d:\d\d:\d\d)()", "%d/%b/%Y:%H:%M:%S"),
    "nginx": timed_by(rb"^(\d{4}/\d\d/\d\d \d\d:\d\d:\d\d)()", "%Y/%m/%d %H:%M:%S"),
    "redis": timed_by(rb" (\d+ \w{3} \d{4} \d\d:\d\d:\d\d)\.(\d+)", "%d %b %Y %H:%M:%S"),
}


def cut(log, path):
    """Copies the complete lines that were added to the log to PATH.log, their times to PATH.ns, and returns their size."""
    with open(log.path, "rb") as f:
        f.seek(log.offset)
        text = f.read()
    text = text[: text.rfind(b"\n") + 1]
    if not text:
        return 0
    log.offset += len(text)
    parse = TIME_PARSERS[log.time_format]
    times = []
    for line in text.split(b"\n")[:-1]:
        # A line without a time of its own, or with the time of the line before, comes a nanosecond after that line.
        log.last_time = max(parse(line) or 0, log.last_time + 1)
        times.append(b"%d\n" % log.last_time)
    with open(path + ".log", "wb") as f:
        f.write(text)
    with open(path + ".ns", "wb") as f:
        f.writelines(times)
    return len(text)


def record(directory, size, work):
    running = []
    try:
        for kind in programs.ALL:
            running.append(kind(work))
            running[-1].start()
        earlier = glob.glob(os.path.join(glob.escape(directory), "*-[0-9]*.log"))
        total = sum(map(os.path.getsize, earlier))
        number = max((int(re.findall(r"-(\d+)", name)[-1]) for name in earlier), default=0)
        while total < size:
            number += 1
            for program in running:
                program.load_until(program.megabytes * 10**6)
            for log in (log for program in running for log in program.logs):
                total += cut(log, os.path.join(directory, "%s-%02d" % (log.name, number)))
            print("round %d: %d MB" % (number, total / 1e6), flush=True)
    finally:
        for program in running:
            program.stop()


def main():
    if len(sys.argv) not in (2, 3) or not all(arg.isdigit() for arg in sys.argv[2:]) or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    missing = [name for name in programs.COMMANDS if not shutil.which(name)]
    if missing:
        sys.exit("not in PATH: %s; bench/README.md names the packages" % ", ".join(missing))
    if os.geteuid() != 0:
        sys.exit("record.py needs root to make a network namespace and to run PostgreSQL as the user nobody")
    if not os.environ.get("RECORD_IN_NAMESPACE"):
        os.environ.update(RECORD_IN_NAMESPACE="1", TZ="UTC", LC_ALL="C")
        os.execvp("unshare", ["unshare", "--net", sys.executable, "-B"] + sys.argv)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    os.makedirs(sys.argv[1], exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="record") as work:
        os.chmod(work, 0o755)
        record(sys.argv[1], int(sys.argv[2] if len(sys.argv) == 3 else 1000) * 10**6, work)


if __name__ == "__main__":
    main()
