# SPDX-License-Identifier: Apache-2.0
"""Runs one command of the program, and returns its JSON result."""

import contextlib
import datetime
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import IO, Any

from ._addresses import Address, is_address, to_argument
from ._errors import Error, UsageError, error_from
from ._frames import is_frame, write_parquet
from ._records import write_json_lines

_BUNDLED_PROGRAM = pathlib.Path(__file__).parent / "program/bin/flexiconnect"
# `sync` recognises a source by its address, so a frame must not have a temporary file's name.
_FRAME_ADDRESS = "file:-?format=parquet"
# Without detect=no, a single row that has a list would be taken for the wrapper of that list.
_RECORDS_ADDRESS = "file:-?format=jsonl&detect=no"
_CTRL_C_SECONDS = 2
_STOP_SECONDS = 30
_USAGE_STATUS = 2


def find_program() -> str:
    if _BUNDLED_PROGRAM.parents[1].exists():
        return str(_BUNDLED_PROGRAM)
    if found := shutil.which("flexiconnect"):
        return found
    raise FileNotFoundError("the program flexiconnect was not found: install the wheel, or add its folder to PATH")


def run(command: str, source: Any, destination: Address | Sequence[Address] = (), **options: object) -> Any:
    """Each option becomes the flag of its name. Raises Error unless the program exits with 0."""
    secrets: dict[str, str] = {}
    destinations: Any = [destination] if is_address(destination) else destination  # SQLAlchemy's URL is a tuple
    arguments = [find_program(), command, "--json"]
    arguments += [flag for name, value in options.items() for flag in _flags(name, value)]
    arguments.append(_source_argument(source, secrets))
    arguments += [_positional(to_argument(each, secrets)) for each in destinations]
    with _open_input(source) as stdin, tempfile.TemporaryFile() as stdout:
        status = _wait(subprocess.Popen(arguments, stdin=stdin, stdout=stdout, env={**os.environ, **secrets}))
        stdout.seek(0)
        return _parse_result(stdout.read().decode(errors="replace"), status)


def _source_argument(source: Any, secrets: dict[str, str]) -> str:
    if is_address(source):
        return _positional(to_argument(source, secrets))
    if is_frame(source):
        return _FRAME_ADDRESS
    if isinstance(source, Iterable) and not isinstance(source, (Mapping, bytes)):
        return _RECORDS_ADDRESS
    kinds = "an address, a path, a data frame or an iterable of dictionaries"
    raise TypeError(f"the source must be {kinds}, not {type(source).__name__}")


def _positional(argument: str) -> str:
    return f"./{argument}" if argument.startswith("-") else argument


def _flags(name: str, value: object) -> list[str]:
    flag = "--" + name.replace("_", "-")
    if value is None or value is False:
        return []
    if value is True:
        return [flag]
    if isinstance(value, (str, list, tuple)) and not value and name in ("include", "key", "upsert"):
        raise UsageError(f"{name} is empty: name at least one, or pass None for the default", "usage")
    return [f"{flag}={text}" for text in _values(name, value)]


def _values(name: str, value: object) -> list[str]:
    if isinstance(value, Mapping):
        separator = "=" if name in ("cast", "mask", "partition") else ":"
        return [f"{subject}{separator}{text}" for subject, each in value.items() for text in _values(name, each)]
    if isinstance(value, (list, tuple)):
        texts = [text for each in value for text in _values(name, each)]
        return [",".join(texts)] if name in ("key", "upsert") else texts
    if isinstance(value, datetime.date):
        return [value.isoformat()]
    if isinstance(value, datetime.timedelta):
        value = value.total_seconds()
    if isinstance(value, (int, float)):
        return [f"{round(value * 1000)}ms" if name in ("timeout", "overlap", "quiet_period") else str(value)]
    if not isinstance(value, (str, os.PathLike)):
        raise TypeError(f"{name} cannot be a {type(value).__name__}: pass a string or a list")
    if value == "":  # the flag would take the next argument as its value
        raise UsageError(f"{name} is empty: pass None for the default", "usage")
    return [os.fspath(value)]


@contextlib.contextmanager
def _open_input(source: Any) -> Iterator[IO[bytes] | int]:
    """The rows are written completely first, so that the program never sees a part of them."""
    if is_address(source):
        yield subprocess.DEVNULL
        return
    with tempfile.TemporaryFile() as file:
        write = write_parquet if is_frame(source) else write_json_lines
        write(source, file)
        file.flush()
        os.lseek(file.fileno(), 0, os.SEEK_SET)
        yield file


def _wait(process: subprocess.Popen[bytes]) -> int:
    """The job ends before any exception leaves, whether it comes from Ctrl-C or from a scheduler's signal handler."""
    try:
        return process.wait()
    except KeyboardInterrupt:
        # A terminal has signalled the program too, and a second signal would cut its shutdown short.
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(_CTRL_C_SECONDS)
        raise
    finally:
        _stop(process)


def _stop(process: subprocess.Popen[bytes]) -> None:
    try:
        process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(_STOP_SECONDS)
    finally:
        process.kill()
        process.wait()


def _parse_result(output: str, status: int) -> dict[str, Any]:
    try:
        result = json.loads(output)
    except ValueError:
        if status == _USAGE_STATUS:
            raise UsageError("the arguments are wrong: see standard error", "usage") from None
        ending = f"was killed by signal {-status}" if status < 0 else f"exited with {status}"
        raise Error(f"flexiconnect {ending}, without a result: see standard error", "aborted") from None
    if status != 0:
        raise error_from(result)
    return result
