#!/usr/bin/python3
"""Builds and runs the programs of a set, and records their output with the events that they noted."""

import argparse
import itertools
import os
import selectors
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timezone
from pathlib import Path

HERE = Path(__file__).resolve().parent
LEVELS = {"debug", "info", "warn", "error", "crash", "none"}
SILENCE_LIMIT_SECONDS = 120
JARS = """
    slf4j-api logback-core logback-classic log4j-api log4j-core
    servlet-api jetty9-server jetty9-http jetty9-io jetty9-util
""".split()


@dataclass(eq=False)
class Note:
    stream: str
    level: str
    whole: bool  # Otherwise the text is only the start of an event that the runtime writes.
    text: str


@dataclass
class Line:
    micros: int
    stream: str
    text: str


def class_path(root: Path) -> str:
    places = dict.fromkeys([root, Path("/")])
    return ":".join([".", *(f"{place}/usr/share/java/{jar}.jar" for jar in JARS for place in places)])


def build(language: str, app: Path, root: Path) -> None:
    shutil.copytree(HERE / language, app, dirs_exist_ok=True)
    commands = {
        "node": ["npm", "install", "--prefer-offline", "--no-audit", "--no-fund"],
        "java": ["javac", "-g", "-proc:none", "-cp", class_path(root), "-d", ".", *map(str, app.glob("*.java"))],
        "go": ["go", "build", "-trimpath", "-o", "bin/", "./..."],
        "rust": [
            "cargo", "build", "--offline", "--quiet",
            "--config", "source.crates-io.replace-with='debian'",
            "--config", f"source.debian.directory='{root}/usr/share/cargo/registry'",
        ],
    }
    if language in commands:
        subprocess.run(commands[language], cwd=app, check=True)


def capture(command: list[str], app: Path, env: dict[str, str]) -> list[Line]:
    """Reads both pipes of a process, and stamps each line when its end has been read."""
    lines = []
    pending = {"stdout": b"", "stderr": b""}
    start = time.monotonic_ns()
    pipe = subprocess.PIPE
    process = subprocess.Popen(command, cwd=app, env=env, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe)
    with process, selectors.DefaultSelector() as selector:
        for stream in pending:
            selector.register(getattr(process, stream), selectors.EVENT_READ, stream)
        while selector.get_map():
            ready = selector.select(SILENCE_LIMIT_SECONDS)
            if not ready:
                process.kill()
                sys.exit(f"{command} hangs")
            for key, _ in ready:
                data = os.read(key.fd, 65536)
                if not data:
                    selector.unregister(key.fileobj)
                *complete, pending[key.data] = (pending[key.data] + data).split(b"\n")
                for text in complete:
                    lines.append(Line((time.monotonic_ns() - start) // 1000, key.data, text.decode()))
    if any(pending.values()):
        sys.exit(f"{command} did not end its last line: {pending}")
    return lines


def read_notes(path: Path) -> Iterator[Note]:
    for record in path.read_bytes().decode().split("\0")[:-1]:
        stream, level, extent, text = record.split("\t", 3)
        if level not in LEVELS:
            sys.exit(f"unknown level in {record!r}")
        yield Note(stream, level, extent == "whole", text)


def align(stream: str, lines: list[Line], notes: list[Note]) -> Iterator[Note]:
    """Returns the note of each line of a stream. The notes must account for every byte, in order."""
    rest = "".join(line.text + "\n" for line in lines if line.stream == stream)
    notes = [note for note in notes if note.stream == stream]
    owners = []
    for note, following in itertools.zip_longest(notes, notes[1:]):
        if note.whole:
            end = len(note.text)
        elif following is None:
            end = len(rest)
        elif following.text:
            end = rest.find("\n" + following.text) + 1
        else:
            sys.exit(f"the end of {note} is unknown")
        if not rest.startswith(note.text) or not rest[:end].endswith("\n"):
            sys.exit(f"{note} does not match {rest[:1000]!r}")
        owners += [note] * rest.count("\n", 0, end)
        rest = rest[end:]
    if rest:
        sys.exit(f"{stream} has output without a note: {rest[:1000]!r}")
    return iter(owners)


def record(commands: list[str], app: Path, root: Path) -> Iterator[str]:
    """Runs the commands of one program, and returns the rows of its recording."""
    notes_path = app / "events.notes"
    env = {
        "PATH": "/usr/bin:" + os.environ["PATH"],  # Only Debian's Python finds Debian's libraries.
        "TZ": "UTC",
        "LANG": "C.UTF-8",
        "NOTES": str(notes_path),
        "PYTHONPATH": str(root / "usr/lib/python3/dist-packages"),
        "CLASSPATH": class_path(root),
    }
    events: dict[Note, int] = {}
    for run, command in enumerate(commands, 1):
        notes_path.write_bytes(b"")
        yield f"# run {run} {datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%S.%fZ} {command} load={os.getloadavg()[0]:.1f}"
        lines = capture(["env", *shlex.split(command)], app, env)
        notes = list(read_notes(notes_path))
        owners = {stream: align(stream, lines, notes) for stream in ("stdout", "stderr")}
        for line in lines:
            note = next(owners[line.stream])
            event = events.setdefault(note, len(events) + 1)
            text = line.text.replace(str(app), "/app").replace(str(root / "usr"), "/usr")
            yield f"{run}\t{line.micros}\t{line.stream}\t{event}\t{note.level}\t{text}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("set", help="the runs are listed in SET.toml")
    parser.add_argument("prefixes", nargs="*", default=[""], help="record only programs whose names begin like this")
    parser.add_argument("--root", type=Path, default=Path("/"), help="where Debian's libraries are unpacked")
    parser.add_argument("--build", type=Path, help="build in this directory, and keep it")
    parser.add_argument("--out", type=Path, default=HERE / "recordings", help="write to OUT/SET/NAME.tsv")
    args = parser.parse_args()
    root = args.root.resolve()
    out = args.out / args.set
    out.mkdir(parents=True, exist_ok=True)
    built = set()
    with tempfile.TemporaryDirectory() as scratch:
        for name, program in tomllib.loads((HERE / f"{args.set}.toml").read_text()).items():
            if not name.startswith(tuple(args.prefixes)):
                continue
            language = name.partition("-")[0]
            app = Path(args.build or scratch, language).resolve()
            if language not in built:
                build(language, app, root)
                built.add(language)
            rows = list(record([run.format(program["command"]) for run in program["runs"]], app, root))
            (out / f"{name}.tsv").write_text("\n".join(rows) + "\n")
            print(f"{name}: {len(rows)} rows", flush=True)


if __name__ == "__main__":
    main()
