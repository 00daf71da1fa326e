# SPDX-License-Identifier: Apache-2.0
"""JSON Lines to and from SeaweedFS. The bare client is rclone, which moves the same bytes without looking at
records."""

import os
import subprocess
import sys
import time

from copy_data import verify_file, write_input
from copy_runs import Row, Runner


def time_rclone(endpoint: str, *arguments: str) -> float:
    from s3_server import KEY_ID, SECRET

    settings = {
        "PROVIDER": "SeaweedFS",
        "ENDPOINT": endpoint,
        "ACCESS_KEY_ID": KEY_ID,
        "SECRET_ACCESS_KEY": SECRET,
        "NO_CHECK_BUCKET": "true",
    }
    variables = {"PATH": os.environ["PATH"], "AWS_EC2_METADATA_DISABLED": "true"} | {
        f"RCLONE_S3_{name}": value for name, value in settings.items()
    }
    os.sync()
    start = time.monotonic()
    subprocess.run(["rclone", "--config", os.devnull, "--quiet", "copyto", *arguments], env=variables, check=True)
    return time.monotonic() - start


def measure(runner: Runner, count: int, rounds: int) -> list[Row]:
    from s3_server import BUCKET, SeaweedFs

    folder = runner.folder / "s3"
    folder.mkdir()
    given, server = write_input(folder / "in.jsonl", count), SeaweedFs(folder)
    writing, reading = Row("file → S3", count, bare_name="rclone"), Row("S3 → file", count, bare_name="rclone")
    server.start()
    try:
        time_rclone(server.endpoint, str(given), f":s3:{BUCKET}/warm-up")
        for number in range(rounds):
            prefix, remote, output = (
                f"ours{number}/",
                f":s3:{BUCKET}/rclone{number}.jsonl",
                folder / f"out{number}.jsonl",
            )
            writing.bare_seconds.append(time_rclone(server.endpoint, str(given), remote))
            writing.ours.append(runner.ours([f"file:{given}", server.url(prefix)], None))
            if server.read(prefix) != given.read_bytes():
                sys.exit(f"the objects differ from {given}")
            reading.bare_seconds.append(time_rclone(server.endpoint, remote, str(output)))
            output.unlink()
            reading.ours.append(runner.ours([server.url(prefix), f"file:{output}"], None))
            verify_file(output, given)
            output.unlink()
    finally:
        server.kill()
    return [writing, reading]
