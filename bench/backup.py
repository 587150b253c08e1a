#!/usr/bin/env python3
"""Backs up, verifies, restores and migrates a bucket of small chunks, beside a release or rclone. Linux only."""
import argparse
import json
import os
import pathlib
import subprocess
import sys
import time

from bucket import Bucket
from pods import encode_entry, encode_streams
from processes import new_run
from recent import HOUR, SECOND
from stores import Logstore, print_header, print_row, program

STREAMS_OF_PUSH = 500
DAYS = 60
PARALLEL = 16


def fill(store: Logstore, chunks: int) -> None:
    """Flushes one chunk for each stream and day."""
    store.start()
    for day in range(DAYS, 0, -1):
        at = (int(time.time()) - day * 24 * HOUR) * SECOND
        streams = (chunks + day - 1) // DAYS
        for first in range(0, streams, STREAMS_OF_PUSH):
            store.push(encode_streams(
                (f'{{pod="pod-{n}"}}', [encode_entry((at + k, os.urandom(40).hex())) for k in range(10)])
                for n in range(first, min(streams, first + STREAMS_OF_PUSH))
            ))
        store.flush()
    store.stop()


def measure(name: str, bucket: Bucket, command: list[str]) -> None:
    """Runs a command, and prints its costs. GNU time starts it, since a child of Python inherits its peak memory."""
    first, began = len(bucket.requests), time.monotonic()
    environment = {**os.environ, "AWS_EC2_METADATA_DISABLED": "true"}
    done = subprocess.run(["time", "-f", "%U %S %M", *command], env=environment, capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"{name} has failed: {done.stderr}")
    seconds, requests = time.monotonic() - began, bucket.requests[first:]
    user, system, peak_kb = map(float, done.stderr.splitlines()[-1].split())
    of_chunks = sum(request.kind == "chunk" and request.verb != "LIST" for request in requests)
    print_row(name, seconds, user + system, round(peak_kb / 1024), of_chunks, len(requests) - of_chunks)


def commands(binary: str, source: pathlib.Path, directory: pathlib.Path, other: Bucket) -> dict[str, list[str]]:
    """Returns the runs of a build. The restore and the migration write to the other bucket."""
    config = json.loads(source.read_text())
    config["common"]["storage"]["s3"]["endpoint"] = f"127.0.0.1:{other.server_port}"
    directory.mkdir()
    destination, backup = directory / "destination.yaml", str(directory / "backup")
    destination.write_text(json.dumps(config))
    migrate = [binary, "migrate", f"-config.file={source}", f"-to.config.file={destination}", "-write"]
    return {
        "backup": [binary, "backup", f"-config.file={source}", backup],
        "backup again": [binary, "backup", f"-config.file={source}", backup],
        "backup -verify": [binary, "backup", "-verify", backup],
        "restore": [binary, "restore", f"-config.file={destination}", backup],
        "migrate": migrate,
        "migrate again": migrate,
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("logstore", type=program)
    parser.add_argument("--release", type=program)
    parser.add_argument("--rclone", type=program)
    parser.add_argument("--chunks", type=int, nargs="+", default=[10_000, 100_000])
    parser.set_defaults(schema="v11", memory=0)
    args = parser.parse_args()
    print_header("run", "seconds", "CPU seconds", "peak MB", "requests for chunks", "other requests")
    for chunks in args.chunks:
        with new_run(keep=False) as run:
            # Skip indexes are off, because only rclone would copy them.
            store = Logstore(run, args, "logstore", [args.logstore], settings={
                "logstore": {"skip_index": {"enabled": False}, "merge_chunks_after": "0s"},
            })
            fill(store, chunks)
            config = store.members[0].directory / "config.yaml"
            other = Bucket()
            other.requests = store.bucket.requests
            for build, binary in ("this build", args.logstore), ("release", args.release):
                if not binary:
                    continue
                for name, command in commands(binary, config, pathlib.Path(run.directory) / build, other).items():
                    if name in ("restore", "migrate"):
                        other.remove("")
                    measure(f"{chunks:,} chunks, {name}, {build}", store.bucket, [*command, f"-parallel={PARALLEL}"])
            source = (f":s3,provider=Other,endpoint='http://127.0.0.1:{store.bucket.server_port}',list_version=2,"
                      "access_key_id=key,secret_access_key=secret:logs")
            # The last three flags spare rclone a listing of each directory and a HEAD request for each object.
            rclone = [args.rclone, "copy", "--config=", f"--transfers={PARALLEL}", source, f"{run.directory}/rclone",
                      "--fast-list", "--use-server-modtime", "--s3-no-head-object"]
            for name in ("rclone copy", "rclone copy again") if args.rclone else ():
                measure(f"{chunks:,} chunks, {name}", store.bucket, rclone)


if __name__ == "__main__":
    main()
