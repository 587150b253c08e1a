#!/usr/bin/env python3
"""Scores the patterns of logstore binaries by grouping accuracy, beside a trivial baseline.

    patterns.py loghub GITDIR BINARY...        a clone of logpai/loghub
    patterns.py sites DIRECTORY BINARY...      one log in each file, with "logger - [method,line] - " before messages
    patterns.py catalogues LOCALEDIR BINARY... lines made of the translations in /usr/share/locale
"""
import collections
import csv
import gettext
import io
import json
import os
import random
import re
import socket
import subprocess
import sys
import tempfile
import time
import urllib.parse
import urllib.request

MOST_LINES = 2000
LEAST_LINES = 200
HEADER = "2026-03-14 08:15:01.123 INFO "


def loghub(gitdir):
    def git(*args):
        return subprocess.check_output(["git", "-C", gitdir, *args]).decode(errors="replace")

    for path in git("ls-tree", "-r", "--name-only", "HEAD").split("\n"):
        if path.endswith("_2k.log_structured.csv"):
            labels = [row["EventId"] for row in csv.DictReader(io.StringIO(git("show", "HEAD:" + path)))]
            lines = git("show", "HEAD:" + path.removesuffix("_structured.csv")).replace("\r", "").split("\n")
            yield "Loghub", list(zip(labels, lines))


def sites(directory):
    """The call site is the true template, and is removed from the line."""
    form = re.compile(r"(?:INFO|WARN|ERROR) +(\S+ - \[[\w$<>]+,\d+\]) - (.*\S)")
    for name in sorted(os.listdir(directory)):
        with open(os.path.join(directory, name), errors="replace") as file:
            found = [m.groups() for m in map(form.search, file) if m and "\ufffd" not in m[2]]
        chinese = {site for site, text in found if re.search("[\u4e00-\u9fff]", text)}
        for language, wanted in (("Chinese", True), ("English", False)):
            lines = [(site, HEADER + text) for site, text in found if (site in chinese) == wanted]
            if len(lines) >= LEAST_LINES:
                yield language, lines[:MOST_LINES]


def catalogues(localedir):
    """A log has 40 messages of a program. Their strings are the names of countries, in the same language."""
    slot = re.compile(r"%(?:\d\$)?(s|l*[diu])")
    rnd = random.Random(1)
    for language in ("en", "zh_CN", "ja", "ko", "th"):
        def texts(domain):
            catalogue = gettext.translation(domain, localedir, ["ja" if language == "en" else language])._catalog
            return sorted({(k if language == "en" else v).strip() for k, v in catalogue.items() if isinstance(k, str)})

        names = [name for name in texts("iso_3166-1") if name.isprintable() and not re.search("[ ,(]", name) and name]
        for domain in ("apt", "libapt-pkg6.0", "dpkg", "glib20", "gdk-pixbuf"):
            usable = [t for t in texts(domain) if t.isprintable() and slot.search(t) and "%" not in slot.sub("", t)]
            messages = rnd.sample(usable, min(40, len(usable)))
            fill = lambda m: rnd.choice(names) if m[1] == "s" else str(rnd.randrange(1000))
            chosen = rnd.choices(messages, [1 / (rank + 3) for rank in range(len(messages))], k=MOST_LINES)
            yield language, [(message, HEADER + slot.sub(fill, message)) for message in chosen]


def accuracy(labels, groups):
    """Returns the share of lines whose group has exactly the lines of their label."""
    by_label, by_group = collections.Counter(labels), collections.Counter(groups)
    both = collections.Counter(zip(labels, groups))
    return sum(n for (label, group), n in both.items() if n == by_label[label] == by_group[group]) / len(labels)


def matches(literals, line):
    """Reports whether a line has the literals of a pattern, with at least one character between them."""
    if len(literals) == 1:
        return line == literals[0]
    if not line.startswith(literals[0]) or not line.endswith(literals[-1]):
        return False
    at = len(literals[0])
    for literal in literals[1:-1]:
        at = line.find(literal, at + 1)
        if at < 0:
            return False
        at += len(literal)
    return at < len(line) - len(literals[-1])


def free_port():
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


def group(url, name, lines):
    """Pushes lines, and returns the longest matching pattern of each."""
    start = time.time_ns() - 60 * 10**9
    stream = {"stream": {"app": name}, "values": [[str(start + i), line] for i, line in enumerate(lines)]}
    body = json.dumps({"streams": [stream]}).encode()
    headers = {"Content-Type": "application/json"}
    urllib.request.urlopen(urllib.request.Request(url + "/loki/api/v1/push", body, headers))
    query = urllib.parse.urlencode({"query": '{app="%s"}' % name, "since": "1h"})
    found = json.load(urllib.request.urlopen(url + "/loki/api/v1/patterns?" + query))["data"]
    patterns = sorted((p["pattern"].split("<_>") for p in found), key=lambda p: -len("".join(p)))
    return [next(i for i, p in enumerate(patterns) if matches(p, line)) for line in lines]


def groups_of(binary, logs):
    port = free_port()
    url = "http://127.0.0.1:%d" % port
    with tempfile.TemporaryDirectory() as directory:
        flags = ["-server.http-listen-address=127.0.0.1", "-server.http-listen-port=%d" % port]
        flags += ["-server.grpc-listen-address=127.0.0.1", "-server.grpc-listen-port=%d" % free_port()]
        store = subprocess.Popen([os.path.abspath(binary), *flags], cwd=directory, stderr=subprocess.DEVNULL)
        try:
            for _ in range(300):
                try:
                    urllib.request.urlopen(url + "/ready")
                    break
                except OSError:
                    time.sleep(0.1)
            return [group(url, "log%d" % i, [line for _, line in log]) for i, (_, log) in enumerate(logs)]
        finally:
            store.kill()
            store.wait()


def main():
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    logs = list({"loghub": loghub, "sites": sites, "catalogues": catalogues}[sys.argv[1]](sys.argv[2]))
    with_digit = re.compile(r"\b[\w.-]*\d[\w.-]*", re.ASCII)
    methods = {"words with digits masked": [[with_digit.sub("0", line) for _, line in log] for _, log in logs]}
    methods.update({binary: groups_of(binary, logs) for binary in sys.argv[3:]})
    for kind in dict(logs):
        own = [i for i, (k, _) in enumerate(logs) if k == kind]
        templates = sum(len(dict(logs[i][1])) for i in own)
        print("%s: %d logs, %d lines, %d templates" % (kind, len(own), sum(len(logs[i][1]) for i in own), templates))
        for method, groups in methods.items():
            mean = sum(accuracy([label for label, _ in logs[i][1]], groups[i]) for i in own) / len(own)
            print("  %.3f, %5d patterns: %s" % (mean, sum(len(set(groups[i])) for i in own), method))


if __name__ == "__main__":
    main()
