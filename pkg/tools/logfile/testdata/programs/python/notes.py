"""Notes each event of a program for the recorder. Importing it covers the logging and warnings modules."""

import logging
import os
import sys
import threading
import time
import warnings
from typing import Any, TextIO

_file = open(os.environ["NOTES"], "ab", buffering=0)
_lock = threading.RLock()  # Keeps the notes in the order of the output.
_emit = logging.StreamHandler.emit


def note(stream: TextIO, level: str, text: str, extent: str = "whole") -> None:
    name = "stdout" if stream is sys.stdout else "stderr"
    _file.write(f"{name}\t{level}\t{extent}\t{text}\0".encode())


def say(text: str = "", level: str = "none", file: TextIO = sys.stdout) -> None:
    with _lock:
        note(file, level, text + "\n")
        print(text, file=file)


def follows(level: str) -> None:
    """Notes that the runtime writes the next event to stderr."""
    note(sys.stderr, level, "", "start")


def crash_follows() -> str:
    """Returns the name of the crash that the command line asks for."""
    if "pause" in sys.argv:
        time.sleep(1.2)
    follows("crash")
    return sys.argv[1]


def level_of(number: int) -> str:
    return {0: "debug", 1: "debug", 2: "info", 3: "warn"}.get(number // 10, "error")


def _locked_emit(handler: logging.StreamHandler, record: logging.LogRecord) -> None:
    with _lock:
        _emit(handler, record)


def _noted_format(handler: logging.StreamHandler, record: logging.LogRecord) -> str:
    text = logging.Handler.format(handler, record)
    note(handler.stream, level_of(record.levelno), text + handler.terminator)
    return text


def _show_warning(message: Warning, category: type[Warning], filename: str, lineno: int, *_: Any) -> None:
    say(warnings.formatwarning(message, category, filename, lineno).removesuffix("\n"), "warn", sys.stderr)


logging.StreamHandler.emit = _locked_emit
logging.StreamHandler.format = _noted_format
warnings.showwarning = _show_warning
