# SPDX-License-Identifier: Apache-2.0
"""Java libraries for tests, fetched by Maven on first use."""

import os
import pathlib
import subprocess

BUILD = pathlib.Path(__file__).resolve().parents[2] / "build"
POM = """<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>flexiconnect</groupId><artifactId>tests</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>{}</dependencies>
</project>
"""
DEPENDENCY = "<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version></dependency>"


def classpath(name: str, *artifacts: str) -> str:
    """Of artifacts written as GROUP:NAME:VERSION. It is cached under `name`."""
    cached, folder = BUILD / f"{name}.classpath", BUILD / f"{name}.pom"
    if not cached.exists():
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "pom.xml").write_text(
            POM.format("".join(DEPENDENCY.format(*artifact.split(":")) for artifact in artifacts))
        )
        goal = ["dependency:build-classpath", f"-Dmdep.outputFile={cached}.new"]
        # Or it prints escape codes, even in batch mode.
        options = os.environ.get("MAVEN_OPTS", "") + " -Djansi.noreset=true"
        subprocess.run(
            ["mvn", "--batch-mode", "--quiet", *goal],
            cwd=folder,
            env=os.environ | {"MAVEN_OPTS": options},
            check=True,
            stdin=subprocess.DEVNULL,
        )
        pathlib.Path(f"{cached}.new").rename(cached)
    return cached.read_text().strip()
