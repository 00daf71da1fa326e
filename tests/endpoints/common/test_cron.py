# SPDX-License-Identifier: Apache-2.0
"""A schedule has no server, and nobody puts messages there: what it promises is tested on a clock of its own
(cron_test). This is the machine's."""

import datetime
import json

import running  # noqa: F401, I001  where the next ones are
from copying import copying
from program import run_cli
from waiting import eventually


def test_comes_every_minute(tmp_path):
    out = tmp_path / "out"
    with copying(tmp_path, "cron:* * * * *?zone=Asia/Kolkata", f"file://{out}") as copy:
        eventually(lambda: out.exists() and out.read_text(), "the next minute has come", seconds=75)
        came = datetime.datetime.now(datetime.UTC)
        assert copy.stop() == 0, copy.said()
    planned = datetime.datetime.fromisoformat(json.loads(out.read_text())["planned"])
    assert planned.utcoffset() == datetime.timedelta(hours=5, minutes=30)
    assert planned.second == 0
    assert datetime.timedelta(0) <= came - planned < datetime.timedelta(seconds=10)


def test_the_default_zone_is_that_of_tz(tmp_path):
    (tmp_path / "flexi.toml").write_text('[actions.report]\nfrom = ["cron:0 7 * * *"]\nto = ["file:out"]\n')
    for zone, offset in {
        "CST-8": "+08:00",
        "<-0330>3:30": "-03:30",
        ":Asia/Tokyo": "+09:00",
        "Europe/Berln": "+00:00",
    }.items():
        checked = run_cli("--config", "flexi.toml", "check-config", "--connect", cwd=tmp_path, settings={"TZ": zone})
        assert f"T07:00:00{offset}" in checked.stdout
        assert (f"TZ={zone} is unknown" in checked.stderr) == (offset == "+00:00")
