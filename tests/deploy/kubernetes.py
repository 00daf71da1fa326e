# SPDX-License-Identifier: Apache-2.0
"""What deploy/kubernetes becomes, and whether the API would take it. `kubernetes.py` prints what can't be looked at here, if so."""

import os
import pathlib
import shutil
import subprocess
import sys

import yaml

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))

import pypi  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
FOLDER = ROOT / "deploy/kubernetes"
VALIDATOR = "kubernetes-validate==1.37.0"  # has the API's schemas in it
SECRETS = ("admin_token", "token_key", "dsn", "mongo_uri", "amqp_uri")


def validator():
    """The folder of the validator's package; None: it can't be had."""
    return pypi.folder_of(VALIDATOR)


def cannot():
    """In words for the last lines of a run. Slow the first time."""
    return [] if validator() else [f"not run: deploy/kubernetes against the API's schemas ({VALIDATOR} can't be installed from PyPI)"]


def cannot_render():
    return [] if shutil.which("kubectl") else ["not run: deploy/kubernetes as kustomize renders it (no kubectl on PATH; its files were looked at one by one)"]


def complaints(text):
    """Of a file with one or more resources; unknown fields count."""
    code = ("import sys, yaml, kubernetes_validate as k\nfor d in yaml.safe_load_all(sys.stdin):\n  try: k.validate(d, '1.37', strict=True)\n"
            "  except Exception as e: print(d.get('kind'), getattr(e, 'path', ''), str(e).splitlines()[0])")
    done = subprocess.run([sys.executable, "-c", code], input=text, env=os.environ | {"PYTHONPATH": str(validator())}, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def rendered(folder, name="example"):
    """An overlay, as kustomize renders it with secrets made for it; without kubectl, the base's files as they are."""
    shutil.copytree(FOLDER, folder / "kubernetes", ignore=shutil.ignore_patterns("secrets"))
    overlays = folder / "kubernetes/overlays"
    shutil.copytree(FOLDER / "template", overlays / "mine")
    for overlay, secrets in (("mine", (*SECRETS, "journal_url")), ("example", SECRETS), ("shared-journal", ("journal_url",))):
        (overlays / overlay / "secrets").mkdir()
        for secret in secrets:
            (overlays / overlay / "secrets" / secret).write_text("x" * 32)
    if cannot_render():
        return "---\n".join(path.read_text() for path in sorted((FOLDER / "base").glob("*.yaml")) if path.name != "kustomization.yaml")
    done = subprocess.run(["kubectl", "kustomize", str(overlays / name)], capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr
    return done.stdout


def resources(text):
    return {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(text)}


if __name__ == "__main__":
    for why in cannot_render() + cannot():
        print(why)
