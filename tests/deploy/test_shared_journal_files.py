# SPDX-License-Identifier: Apache-2.0
"""The files for flows with a shared journal, without an engine. tests/containers runs those of Compose and Swarm."""

import os
import subprocess

import pytest
import yaml
from edge import BINARY
from kubernetes import FOLDER, ROOT, cannot, cannot_render, complaints, rendered, resources
from test_swarm_files import swarm_secrets  # noqa: F401

SHARED = ROOT / "deploy/shared-journal"
READERS = ("broker-service", "listener-service")
FLOWS = "/etc/flexiconnect/flows.toml"


def run(*words, text=None, **variables):
    environment = {name: os.environ[name] for name in ("PATH", "HOME") if name in os.environ} | variables
    return subprocess.run(
        list(map(str, words)), input=text, capture_output=True, text=True, timeout=60, cwd=ROOT, env=environment
    )


def output(*words, **how):
    done = run(*words, **how)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_yamllint():
    output("yamllint", "--strict", "-c", "deploy/.yamllint", SHARED)


@pytest.mark.parametrize("name", ["compose.yaml", "swarm.yml"])
def test_brokers_get_the_journal_but_not_the_superuser(name):
    services = yaml.safe_load(output("docker-compose", "-f", f"deploy/{name}", "-f", SHARED / name, "config"))[
        "services"
    ]
    secrets = {service: {secret["source"] for secret in each.get("secrets", [])} for service, each in services.items()}
    networks = {service: set(each["networks"]) for service, each in services.items()}
    for service in READERS:
        assert (
            services[service]["environment"].items()
            >= {"FLEXI_CONFIG": FLOWS, "FLEXI_JOURNAL_URL_FILE": "/run/secrets/journal_url"}.items()
        )
        assert FLOWS in str(services[service].get("configs") or services[service]["volumes"])
        assert secrets[service] == {"amqp_uri", "admin_token", "journal_url"}
    setup = services["journal-setup"]
    assert secrets["journal-setup"] == {"postgres_password", "journal_password"}
    assert (setup["image"], setup["user"], setup["read_only"], setup["cap_drop"]) == (
        services["postgres"]["image"],
        "10001:10001",
        True,
        ["ALL"],
    )
    assert networks["postgres"] & networks["broker-service"] & networks["journal-setup"]
    if name == "swarm.yml":
        assert not networks["broker-service"] & networks["mail-service"]


@pytest.mark.parametrize("role", ["broker", "listener"])
def test_the_example_flow_is_valid(role, tmp_path):
    output("deploy/make-secrets", tmp_path, "journal")
    settings = {
        "FLEXI_PROFILE": "container",
        "FLEXI_PRODUCTION": "false",
        "FLEXI_CONFIG": str(SHARED / "flows.toml"),
        "FLEXI_JOURNAL_URL_FILE": str(tmp_path / "journal_url"),
    }
    done = run(BINARY, "check-config", "--role", role, **settings)
    notice = "open to other machines without a credential: heartbeat, log, mail (to require keys, set production = true: docs/deployment/production.md)\n"
    assert (done.returncode, done.stdout, done.stderr) == (
        0,
        "the settings are valid\n" + (notice if role == "broker" else ""),
        "",
    )


@pytest.mark.parametrize("target", ["up", "swarm-deploy"])
def test_make_checks_its_variables(target):
    command = ("make", "-n", target, "COMPOSE=docker-compose")
    assert "must be yes or no" in run(*command, "SHARED_JOURNAL=1").stderr
    assert "no file missing.toml" in run(*command, "SHARED_JOURNAL=yes", "FLOWS=missing.toml").stderr


@pytest.mark.parametrize(("target", "first"), [("up", "secrets"), ("swarm-deploy", "swarm-secrets")])
def test_changed_flows_get_another_digest(target, first, tmp_path):
    # `show` fails, so nothing is started.
    makefile = f"{first}: show\ninclude Makefile\nshow:\n\t@echo $$FLOWS_FILE $$FLOWS_DIGEST; exit 1\n"
    flows, digests = tmp_path / "flows.toml", []
    for content in ("# one", "# two", "# one"):
        flows.write_text(content)
        file, digest = run(
            "make", "-s", "-f", "-", target, "SHARED_JOURNAL=yes", f"FLOWS={flows}", text=makefile
        ).stdout.split()
        assert file == str(flows)
        digests.append(digest)
    assert digests[0] == digests[2] != digests[1]


def test_its_secrets_are_added_to_a_running_swarm(swarm_secrets, tmp_path):  # noqa: F811
    def known():
        return {file.name.removeprefix("s_"): file.read_text() for file in swarm_secrets.known.iterdir()}

    swarm_secrets()
    before = known()
    # This folder lacks the stack's other secrets, and must not get new ones that the databases do not know.
    folder = tmp_path / "other"
    for _ in range(2):
        said = output(
            "deploy/swarm-secrets",
            "s",
            folder,
            "journal",
            PATH=f"{tmp_path}/bin:{os.environ['PATH']}",
            KNOWN=str(swarm_secrets.known),
        )
        added = {file.name: file.read_text() for file in folder.iterdir()}
        assert set(added) == set(yaml.safe_load((SHARED / "swarm.yml").read_text())["secrets"])
        assert known() == before | added
        password = added["journal_password"].strip()
        assert added["journal_url"].startswith(f"postgres://flexi_journal:{password}@postgres/flexi_journal")
        assert password not in said


def test_the_kubernetes_overlay(tmp_path):
    if why := cannot_render() + cannot():
        pytest.skip(why[0])
    text = rendered(tmp_path / "with", "shared-journal")
    assert complaints(text) == []
    before, after = resources(rendered(tmp_path / "without")), resources(text)
    changed = {key for key in before if before[key] != after[key]}
    assert changed == {("StatefulSet", "broker-service"), ("Deployment", "listener-service")}
    for key in changed:
        pod = after[key]["spec"]["template"]["spec"]
        [container] = pod["containers"]
        variables = {each["name"]: each.get("value") for each in container["env"]}
        mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
        volumes = {volume["name"]: volume for volume in pod["volumes"]}
        assert {"AMQP_URI_FILE", "FLEXI_ADMIN_TOKEN_FILE"} <= set(variables)
        [secret] = after["Secret", volumes["journal"]["secret"]["secretName"]]["data"]
        assert variables["FLEXI_JOURNAL_URL_FILE"] == f"{mounts['journal']}/{secret}"
        [(file, flows)] = after["ConfigMap", volumes["flows"]["configMap"]["name"]]["data"].items()
        assert variables["FLEXI_CONFIG"] == f"{mounts['flows']}/{file}"
        assert flows == (SHARED / "flows.toml").read_text(), f"the copy in {FOLDER} differs"
