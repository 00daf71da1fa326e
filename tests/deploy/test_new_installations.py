# SPDX-License-Identifier: Apache-2.0
"""New installations use production and the shared journal, and existing ones keep what they have. test_systemd.py
covers the Debian package."""

import os
import pathlib
import shutil

import pytest
import yaml
from kubernetes import FOLDER, ROOT, cannot, cannot_render, complaints, rendered, resources
from test_shared_journal_files import output, run

SERVICES = {"broker-service", "authentication-service", "logger-service", "mail-service", "listener-service"}
# A swarm whose objects are files in $SWARM. The broker's file has its environment.
DOCKER = """#!/bin/sh
cd "$SWARM"
case "$1 $2" in
  "$FAILING") exit 1 ;;
  *" ls") ls "$1" ;;
  *" create") touch "$1/$3" ;;
  "config rm") rm "config/$3" ;;
  "secret inspect") test -e "secret/$3" ;;
  "service inspect") case $4 in *Labels*) cat label ;; *) cat "service/$5" ;; esac ;;
  "stack deploy")
    [ -z "$ROLLS_BACK" ] || exit 0
    for stack; do :; done
    case "$*" in *" --compose-file deploy/production/swarm.yml "*) echo FLEXI_PRODUCTION=true ;;
      *" --compose-file deploy/development/swarm.yml "*) echo FLEXI_PRODUCTION=false ;;
    esac > "service/${stack}_broker-service"
    rm -f flows "service/${stack}_journal-setup"
    case "$*" in *" --compose-file deploy/shared-journal/swarm.yml "*)
      test -e "secret/${stack}_journal_url" || exit 1
      echo FLEXI_JOURNAL_URL_FILE=/run/secrets/journal_url >> "service/${stack}_broker-service"
      touch "service/${stack}_journal-setup"
      basename "$FLOWS_FILE" > flows
      echo "$FLOWS_KIND" > label ;;
    esac ;;
esac
"""


class Swarm:
    def __init__(self, folder):
        self.folder, self.broker = folder, folder / "service/flexiconnect_broker-service"
        for kind in ("config", "secret", "service"):
            (folder / kind).mkdir()
        (folder / "docker").write_text(DOCKER)
        (folder / "docker").chmod(0o755)
        self.variables = {
            "PATH": f"{folder}:{os.environ['PATH']}",
            "SWARM": str(folder),
            "SECRETS": str(folder / "files"),
        }

    def deploy_as_released(self):
        output("deploy/swarm-secrets", "flexiconnect", self.folder / "files", **self.variables)
        self.broker.touch()

    def make(self, *words):
        return run("make", *words, **self.variables)

    def deploy(self, *settings):
        printed = output("make", "swarm-deploy", *settings, **self.variables)
        assert f"production is {self.state()}" in printed
        return self.state()

    def state(self):
        return "on" if "PRODUCTION=true" in self.broker.read_text().replace("True", "true") else "off"

    def flows_after(self, *settings):
        """Deploys, and returns the name of the flows' file; None without the shared journal."""
        self.deploy(*settings)
        file = self.folder / "flows"
        return file.read_text().strip() if file.exists() else None


@pytest.fixture
def swarm(tmp_path):
    return Swarm(tmp_path)


def test_a_new_stack_uses_production_and_keeps_it(swarm):
    assert [swarm.deploy(), swarm.deploy(), swarm.deploy(f"SECRETS={swarm.folder}/other-checkout")] == ["on"] * 3
    swarm.broker.unlink()  # make swarm-rm
    assert swarm.deploy() == "on"


@pytest.mark.parametrize(
    "first",
    [
        ["swarm-secrets"],
        ["swarm-deploy", "FAILING=stack deploy"],
        ["swarm-deploy", "STACK=my_flexiconnect", "PRODUCTION=no"],
    ],
)
def test_a_stack_is_still_new_after(swarm, first):
    swarm.make(*first)
    assert list((swarm.folder / "secret").iterdir())
    assert swarm.deploy() == "on"


def test_an_existing_stack_does_not_get_production(swarm):
    swarm.deploy_as_released()
    assert swarm.deploy() == "off"
    swarm.broker.unlink()
    assert swarm.deploy() == "off"


def test_a_choice_is_remembered(swarm):
    for choice, state in (("no", "off"), ("yes", "on"), ("no", "off")):
        assert [swarm.deploy(f"PRODUCTION={choice}"), swarm.deploy()] == [state] * 2


def test_only_production_no_opens_a_stack(swarm: Swarm) -> None:
    swarm.deploy_as_released()
    for settings, is_open in (([], False), (["PRODUCTION=no"], True), ([], True), (["PRODUCTION=yes"], False)):
        swarm.deploy(*settings)
        assert ("FLEXI_PRODUCTION=false" in swarm.broker.read_text()) == is_open, settings
    services = environments("deploy/swarm.yml", "deploy/development/swarm.yml")
    assert {name for name, variables in services.items() if variables.get("FLEXI_PRODUCTION") == "false"} == SERVICES


def test_production_that_was_set_on_the_service_is_kept(swarm):
    swarm.deploy_as_released()
    swarm.broker.write_text("FLEXI_PROFILE=container\nFLEXI_PRODUCTION=True\n")
    assert swarm.deploy() == "on"


@pytest.mark.parametrize(
    "fault",
    ["PRODUCTION=true", "FAILING=config ls", "FAILING=secret ls", "FAILING=service ls", "FAILING=service inspect"],
)
@pytest.mark.parametrize("choice", ["yes", "no"])
def test_an_error_changes_nothing(swarm, choice, fault):
    before = swarm.deploy(f"PRODUCTION={choice}")
    assert swarm.make("swarm-deploy", fault).returncode != 0
    assert swarm.state() == swarm.deploy() == before


def test_a_switch_that_is_rolled_back_fails(swarm):
    swarm.deploy_as_released()
    done = swarm.make("swarm-deploy", "PRODUCTION=yes", "ROLLS_BACK=1")
    assert done.returncode != 0
    assert "production is NOT on" in done.stderr


def test_a_new_stack_uses_the_shared_journal_and_never_drops_its_flows(swarm):
    assert [swarm.flows_after(), swarm.flows_after()] == ["no-flows.toml"] * 2
    assert swarm.flows_after("FLOWS=deploy/shared-journal/flows.toml") == "flows.toml"
    assert "name their file with FLOWS" in swarm.make("swarm-deploy").stderr
    assert (swarm.folder / "flows").read_text() == "flows.toml\n"
    assert [swarm.flows_after("SHARED_JOURNAL=no"), swarm.flows_after()] == [None] * 2


def test_an_existing_stack_gets_the_shared_journal_on_request(swarm):
    swarm.deploy_as_released()
    swarm.broker.write_text("FLEXI_JOURNAL_URL_FILE=/run/secrets/its_own\n")
    assert swarm.flows_after() is None
    assert swarm.flows_after("SHARED_JOURNAL=yes") == "flows.toml"
    (swarm.folder / "config/flexiconnect_option_shared-journal").unlink()  # 0.2.0 recorded nothing
    assert swarm.flows_after("FLOWS=deploy/shared-journal/flows.toml") == "flows.toml"


@pytest.mark.parametrize("is_new", [True, False])
def test_only_a_new_compose_installation_gets_the_shared_journal_and_a_choice_is_remembered(tmp_path, is_new):
    def flows_after(*settings):
        output("make", "secrets", f"SECRETS={tmp_path}", *settings)  # the first step of `up`
        words = output("make", "ps", f"SECRETS={tmp_path}", "COMPOSE=echo $$FLOWS_FILE").split()
        return os.path.basename(words[0]) if "deploy/shared-journal/compose.yaml" in words else None

    if not is_new:
        output("deploy/make-secrets", tmp_path)
    assert [flows_after(), flows_after()] == ["no-flows.toml" if is_new else None] * 2
    assert (tmp_path / "journal_url").exists() == is_new
    (tmp_path / "mine.toml").touch()
    assert [flows_after("SHARED_JOURNAL=yes", f"FLOWS={tmp_path}/mine.toml"), flows_after()] == ["mine.toml"] * 2
    assert (tmp_path / "journal_url").exists()
    assert [flows_after("SHARED_JOURNAL=no"), flows_after()] == [None] * 2


def environments(*files, **variables):
    config = yaml.safe_load(output("docker-compose", *(f"--file={file}" for file in files), "config", **variables))
    return {name: service.get("environment", {}) for name, service in config["services"].items()}


def in_production(services):
    found = {name for name, variables in services.items() if variables.get("FLEXI_PRODUCTION") is not None}
    for name in found:
        assert services[name]["FLEXI_PRODUCTION"] == "true"
        assert services[name]["FLEXI_ADMIN_TOKEN_FILE"]
    assert services["broker-service"].get("FLEXI_EXAMPLE_USER") != "yes"
    return found


def test_only_the_swarm_overlay_sets_production():
    output("yamllint", "--strict", "-c", "deploy/.yamllint", "deploy/production")
    assert in_production(environments("deploy/swarm.yml")) == set()
    assert (
        in_production(
            environments("deploy/swarm.yml", "deploy/production/swarm.yml", "deploy/shared-journal/swarm.yml")
        )
        == SERVICES
    )


def test_compose_takes_production_from_its_env_file(tmp_path):
    file = shutil.copy(ROOT / "deploy/compose.yaml", tmp_path)
    assert in_production(environments(file)) == set()
    (tmp_path / ".env").write_text("FLEXI_PRODUCTION=true\n")
    assert in_production(environments(file)) == SERVICES
    assert "deploy/.env" in run("make", "-n", "up", "COMPOSE=docker-compose", "PRODUCTION=yes").stderr


def test_compose_is_on_loopback_or_in_production(tmp_path: pathlib.Path) -> None:
    def exposure(*settings: str, env_file: str = "") -> tuple[str, str, bool]:
        """FLEXI_PRODUCTION, FLEXI_EXAMPLE_USER, and whether other machines reach the proxy."""
        (tmp_path / "env").write_text(env_file)
        own = [f"SECRETS={tmp_path}/secrets", f"ENV_FILE={tmp_path}/env", "SHARED_JOURNAL=no", *settings]
        output("make", "secrets", *own)  # the first step of `up`
        render = "COMPOSE=docker-compose -f deploy/compose.yaml config; true"
        services = yaml.safe_load(output("make", "-s", "ps", render, *own))["services"]
        variables = services["authentication-service"]["environment"]
        is_public = any("127.0.0.1" not in str(port) for port in services["caddy"]["ports"])
        return variables["FLEXI_PRODUCTION"], variables["FLEXI_EXAMPLE_USER"], is_public

    development, production = ("false", "yes", False), ("true", "no", True)
    assert exposure("SITE=https://localhost:8443") == development
    assert exposure("SITE=flexi.example") == exposure() == production
    assert exposure("SITE=flexi.example", "FLEXI_PRODUCTION=false") == development
    assert exposure(env_file='FLEXI_PRODUCTION="true" # keys\n# FLEXI_PRODUCTION=false\n') == production


@pytest.mark.parametrize("file", ["deploy/compose.yaml", "deploy/swarm.yml"])
def test_the_proxy_gets_its_body_limit(file):
    assert environments(file, MAX_BODY_BYTES="26214400")["caddy"]["MAX_BODY_BYTES"] == "26214400"


@pytest.fixture
def template(tmp_path):
    """The rendered copy of the template, tmp_path/kubernetes/overlays/mine."""
    if why := cannot_render() + cannot():
        pytest.skip(why[0])
    return rendered(tmp_path, "mine")


def test_a_copy_of_the_kubernetes_template_uses_production_and_the_shared_journal(template):
    assert complaints(template) == []
    objects, services = resources(template), {}
    for (kind, name), workload in objects.items():
        if kind in ("Deployment", "StatefulSet"):
            [container] = workload["spec"]["template"]["spec"]["containers"]
            shared = objects["ConfigMap", container["envFrom"][0]["configMapRef"]["name"]]["data"]
            services[name] = shared | {variable["name"]: variable.get("value") for variable in container["env"]}
    assert in_production(services) >= SERVICES
    assert {name for name, variables in services.items() if "FLEXI_JOURNAL_URL_FILE" in variables} == {
        "broker-service",
        "listener-service",
    }
    volumes = {
        volume["name"]: volume
        for volume in objects["StatefulSet", "broker-service"]["spec"]["template"]["spec"]["volumes"]
    }
    assert list(objects["Secret", volumes["journal"]["secret"]["secretName"]]["data"]) == ["journal_url"]
    assert list(objects["ConfigMap", volumes["flows"]["configMap"]["name"]]["data"]) == ["flows.toml"]
    for patch in ("broker.yaml", "listener.yaml"):
        assert (FOLDER / "template" / patch).read_text() == (FOLDER / "overlays/shared-journal" / patch).read_text()


@pytest.mark.usefixtures("template")
def test_the_kubernetes_template_sets_the_body_limit(tmp_path):
    file = tmp_path / "kubernetes/overlays/mine/kustomization.yaml"
    file.write_text(file.read_text().replace(": 2m", ": 25m"))
    ingress = resources(output("kubectl", "kustomize", file.parent))["Ingress", "flexiconnect"]
    assert ingress["metadata"]["annotations"]["nginx.ingress.kubernetes.io/proxy-body-size"] == "25m"


@pytest.mark.usefixtures("template")
@pytest.mark.parametrize("name", ["example", "shared-journal"])
def test_the_kubernetes_examples_have_production_and_a_users_own_overlay_does_not_get_it(name, tmp_path):
    overlay = tmp_path / "kubernetes/overlays" / name
    assert 'FLEXI_PRODUCTION: "true"' in output("kubectl", "kustomize", overlay)
    assert ("FLEXI_JOURNAL" in output("kubectl", "kustomize", overlay)) == (name == "shared-journal")
    output("tar", "-xf", "tests/deploy/data/eb534be1.tar.xz", "-C", tmp_path, "kubernetes")
    assert "FLEXI_PRODUCTION" not in output("kubectl", "kustomize", overlay)
