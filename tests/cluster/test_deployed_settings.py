# SPDX-License-Identifier: Apache-2.0
"""Brokers run with the variables of a new Compose or Swarm installation, and as its database role. Only paths and
addresses are replaced."""

import re
import subprocess

import postgresql
import pytest
import yaml

from cluster_support import database_url, own_cluster  # noqa: F401, isort: skip
from flow_support import action, expect_lines, make_webhook  # noqa: F401
from program import ROOT

TOKEN = "t" * 32


def create_database(cluster):
    """Runs the SQL of the service journal-setup, and returns the journal's URL."""
    [sql] = re.findall(
        r"<<'SQL'\n(.*?)^SQL", (ROOT / "deploy/shared-journal/create-database").read_text(), re.DOTALL | re.MULTILINE
    )
    (cluster.folder / "journal_password").write_text(postgresql.PASSWORD)
    (cluster.folder / "create.sql").write_text(sql.replace("/run/secrets/", ""))
    cluster.shell('psql --set ON_ERROR_STOP=on --file create.sql "$FLEXI_JOURNAL_URL"')
    return database_url(cluster.server.port, "flexi_journal").replace("//postgres:", "//flexi_journal:")


def broker_variables(files, folder):
    config = yaml.safe_load(
        subprocess.check_output(["docker-compose", *(f"--file={ROOT}/deploy/{file}" for file in files), "config"])
    )
    variables = {
        name: str(value)
        for name, value in config["services"]["broker-service"]["environment"].items()
        if value is not None
    }
    del variables["FLEXI_PROFILE"]  # it sets only default addresses
    return {
        name: str(folder / value.rpartition("/")[2]) if value.startswith("/") else value
        for name, value in variables.items()
    }


@pytest.mark.parametrize(
    "files",
    ["compose.yaml shared-journal/compose.yaml", "swarm.yml production/swarm.yml shared-journal/swarm.yml"],
    ids=["compose", "swarm"],
)
def test_flows_have_order_receipts_and_steps(own_cluster, vhost, make_webhook, tmp_path, files):
    own_cluster.url = create_database(own_cluster)
    no_flows = (ROOT / "deploy/shared-journal/no-flows.toml").read_text()
    for name, content in {
        "journal_url": own_cluster.url,
        "amqp_uri": vhost.url,
        "admin_token": TOKEN,
        "flows.toml": no_flows,
    }.items():
        (tmp_path / name).write_text(content)
    peer = "/".join(make_webhook().address.split("/")[:3])
    variables = {f"FLEXI_PEERS_{name}": peer for name in ("AUTHENTICATION", "LOGGER", "MAIL")} | broker_variables(
        files.split(), tmp_path
    )
    nodes = [own_cluster.add("", **variables) for _ in range(2)]
    for node in nodes:
        del node.settings["FLEXI_JOURNAL_URL"]
        node.command.append("broker")
        node.start()

    own_cluster.run_from_manual("pg_dump")
    for node in nodes:
        node.terminate()
    own_cluster.run_from_manual("pg_restore")

    (tmp_path / "flows.toml").write_text(action(to=[f"file:{tmp_path}/out"], steps=["set $.n = $.n + 1"]))
    for node in nodes:
        node.start().http.headers["Authorization"] = f"Bearer {TOKEN}"
    ids = [nodes[number % 2].send({"n": number}) for number in range(10)]
    expect_lines(tmp_path / "out", [f'{{"n":{number + 1}}}' for number in range(10)])
    nodes[1].expect_receipt(ids[0], "stored")
