# SPDX-License-Identifier: Apache-2.0
"""Generates clients from schemas/openapi.yaml. Each entry of CLIENTS fills a folder, and returns the command that runs
its program from programs/."""

import functools
import json
import pathlib
import re
import shutil
import subprocess
import sys

import go_programs
import pypi
import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
DESCRIPTION = ROOT / "schemas/openapi.yaml"
PROGRAMS = pathlib.Path(__file__).parent / "programs"
PYTHON = sys.executable

OPENAPI_GENERATOR = "7.27.0"
OPENAPI_PYTHON_CLIENT = "openapi-python-client==0.29.1"
PYTHON_LIBRARIES = ("pydantic==2.14.4", "urllib3==2.8.1", "python-dateutil==4.0.0")
DENO = "deno==2.9.10"


def run(*command, **options):
    done = subprocess.run(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=900,
        **options,
    )
    assert done.returncode == 0, done.stdout[-6000:]
    return done.stdout


def installed(package, *options):
    return pypi.folder_of(package, *options) or pytest.fail(f"pip cannot install {package}")


def python_with(*folders):
    return ["env", "PYTHONPATH=" + ":".join(map(str, folders)), PYTHON]


@functools.cache
def generator_jar():
    jar = ROOT / f"build/openapi-generator-cli-{OPENAPI_GENERATOR}.jar"
    if not jar.exists():
        artifact = f"org.openapitools:openapi-generator-cli:{OPENAPI_GENERATOR}"
        run(
            "mvn",
            "--batch-mode",
            "--quiet",
            "dependency:copy",
            f"-Dartifact={artifact}",
            f"-DoutputDirectory={jar.parent}",
        )
    return jar


def openapi_generator(language, folder):
    java = ("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", generator_jar())
    only_code = "--global-property=apiDocs=false,modelDocs=false,apiTests=false,modelTests=false"
    output = run(*java, "generate", "-i", DESCRIPTION, "-g", language, "-o", folder, only_code)
    assert re.findall(r".*\bERROR\b.*", output) == []


def python(folder):
    openapi_generator("python", folder)
    return [*python_with(folder, *map(installed, PYTHON_LIBRARIES)), PROGRAMS / "urllib3_client.py"]


def python_httpx(folder):
    interpreter = python_with(folder, installed(OPENAPI_PYTHON_CLIENT))
    (folder / "config.yaml").write_text("post_hooks: []")  # they only format the code
    output = run(
        *interpreter,
        "-m",
        "openapi_python_client",
        "generate",
        "--path",
        DESCRIPTION,
        "--meta=none",
        "--config=config.yaml",
        cwd=folder,
    )
    # It supports neither YAML responses nor a body of any content type, but generates both calls.
    assert sorted(re.findall(r"^(?:WARNING|Unable|ERROR).*", output, re.M)) == [
        "WARNING parsing GET /openapi.yaml within process.",
        "WARNING parsing POST /hooks/{action} within webhooks.",
    ], output
    return [*interpreter, PROGRAMS / "httpx_client.py"]


def typescript(folder):
    openapi_generator("typescript-fetch", folder)
    options = {"strict": True, "noImplicitOverride": False, "lib": ["esnext", "dom", "deno.ns"]}
    (folder / "deno.json").write_text(json.dumps({"compilerOptions": options, "unstable": ["sloppy-imports"]}))
    deno = (
        "env",
        "DENO_NO_UPDATE_CHECK=1",
        "NO_COLOR=1",
        f"DENO_DIR={folder}/.deno",
        installed(DENO, "--no-deps") / "bin/deno",
    )
    return [
        *deno,
        "run",
        "--quiet",
        "--check",
        "--no-remote",
        "--allow-net=127.0.0.1",
        shutil.copy(PROGRAMS / "client.ts", folder),
    ]


def go(folder):
    compiler = go_programs.go() or pytest.skip("not run: no go")
    openapi_generator("go", folder)
    (folder / "main").mkdir()
    shutil.copy(PROGRAMS / "client.go", folder / "main")
    run(compiler, "build", "-mod=mod", "-o", "program", "./main", cwd=folder, env=go_programs.environment())
    return [folder / "program"]


CLIENTS = {"python": python, "python-httpx": python_httpx, "typescript": typescript, "go": go}
