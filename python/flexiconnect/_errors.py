# SPDX-License-Identifier: Apache-2.0
"""The exceptions for a job that did not exit with 0."""

from typing import Any


class Error(Exception):
    """A job has failed. `code` tells how it ended, and `result` has its counts and diagnostics."""

    def __init__(self, message: str, code: str = "failed", result: dict[str, Any] | None = None) -> None:
        super().__init__(message)
        self.code = code
        self.result = result or {}

    @property
    def warnings(self) -> list[str]:
        """The codes of the job's warnings, as `silence` takes them."""
        return [each["code"] for each in self.result.get("diagnostics", []) if each["severity"] == "warning"]


class UsageError(Error, ValueError):
    """The arguments are wrong."""


class TimedOutError(Error):
    """The job has reached its `timeout`."""


class MismatchError(Error):
    """`verify` has found tables that differ, a mirror that is still lagging, or with `strict` any finding."""


def error_from(result: dict[str, Any]) -> Error:
    code: str = result["end"] if "end" in result else result.get("result", "failed")
    if code in ("different", "lagging"):
        tables = [f"{table['name']} ({table['state']})" for table in result["tables"] if table["state"] != "equal"]
        return MismatchError(f"the databases are not equal: {', '.join(tables)}", code, result)
    if code == "incomplete":
        return MismatchError("; ".join(finding["problem"] for finding in result["findings"]), code, result)
    if code == "complete":  # the source was read to its end, but not everything was delivered
        code = "failed"
    error_type = {"usage": UsageError, "timed_out": TimedOutError}.get(code, Error)
    return error_type(_message_of(result, code), code, result)


def _message_of(result: dict[str, Any], code: str) -> str:
    if result.get("error"):
        return result["error"]
    if result.get("failed"):
        return (
            f"{result['failed']} of the messages failed, in this run or an earlier one: see standard error, "
            "and pass rejects=FILE to save them, or discard_failed=True"
        )
    return f"the job has ended with {code!r}: see standard error, or this exception's result"
