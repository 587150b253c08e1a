"""A training job with loguru in its default format."""

import ctypes
import json
import subprocess
import sys
import time
import warnings
from concurrent.futures import ProcessPoolExecutor
from typing import Any

from loguru import logger

from notes import crash_follows, level_of, note, say


def sink(message: Any) -> None:
    note(sys.stderr, level_of(message.record["level"].no), message)
    sys.stderr.write(message)


def mean(values: list[float]) -> float:
    return sum(values) / len(values)


def train(epoch: int, level: str) -> None:
    logger.info("Epoch {}/4", epoch)
    for step in range(1, 13):
        say(f"{step:3}/12 - loss: {1 / (epoch + step):.4f}", file=sys.stderr)
        if step % 4 == 0:
            say(json.dumps({"epoch": epoch, "step": step, "rate": 0.001}))
            logger.debug("Saved a checkpoint")
            time.sleep(0.1)
    try:
        mean([])
    except ZeroDivisionError:
        logger.opt(exception=True).log(level, "Validation skipped")
    if epoch == 2:
        time.sleep(0.8)


def crash(kind: str) -> None:
    match kind:
        case "pool":
            with ProcessPoolExecutor(1) as pool:
                pool.submit(mean, []).result()
        case "command":
            subprocess.run(["test", "-d", "samples"], check=True)
        case "encoding":
            try:
                b"caf\xe9,3".decode()
            except UnicodeError as error:
                error.add_note("while reading labels.csv")
                raise
        case "exit":
            sys.exit("error: no training data found")
        case "native":
            ctypes.string_at(0)


logger.remove()
logger.add(sink)
logger.info("Model:\nNetwork(\n  hidden: 64\n  output: 10\n)")
if sys.argv[1:]:
    crash(crash_follows())
warnings.warn("The default optimizer will change", FutureWarning)
for epoch, level in enumerate(["DEBUG", "INFO", "WARNING", "ERROR"], 1):
    train(epoch, level)
say("ERROR: the metrics were not uploaded", "error", sys.stderr)
say("       precision  recall\n  cat       0.91    0.88\n  dog       0.87    0.93")
logger.success("Training finished")
